package dev.cetera.ctl.session;

import dev.cetera.client.Client;
import dev.cetera.client.ClientConfig;
import dev.cetera.client.call.TransportConfig;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.line.Flags;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.golang.GoCsv;
import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The flags that every command accepts.
public final class GlobalFlags {
    public static final String OUTPUT_RELEASE = "output-release";
    private static final String CLUSTER_CA = "cluster-ca";

    public static final List<Flag> ALL = List.of(
            Flag.list("endpoints", "127.0.0.1:2379", "addresses of the members, separated by commas"),
            Flag.bool("debug", false, "log debug information"),
            Flag.text("write-out", "simple", "output format: fields, json, protobuf, simple or table")
                    .withShorthand("w"),
            Flag.bool("hex", false, "print keys and values in hexadecimal"),
            Flag.duration("dial-timeout", "2s", "time limit for establishing a connection"),
            Flag.duration("command-timeout", "5s", "time limit for a short command, not counting --dial-timeout"),
            Flag.duration("keepalive-time", "2s", "idle time before a keepalive ping is sent"),
            Flag.duration("keepalive-timeout", "6s", "time to wait for the response to a keepalive ping"),
            Flag.bool("insecure-transport", true, "allow connections without TLS"),
            Flag.bool("insecure-discovery", true, "accept endpoints without TLS from SRV discovery"),
            Flag.bool(
                    "insecure-skip-tls-verify",
                    false,
                    "do not verify the server's certificate (insecure; for testing only)"),
            Flag.text("cert", "", "client certificate file for TLS"),
            Flag.text("key", "", "private key file for --cert"),
            Flag.text("cacert", "", "CA bundle for verifying server certificates"),
            Flag.text(CLUSTER_CA, "", "cluster CA file, instead of --cacert, --cert and --key; acts as root"),
            Flag.text("user", "", "authenticate as name[:password]; prompts if the password is omitted"),
            Flag.text("password", "", "password for --user, which is then only the name"),
            Flag.text("auth-jwt-token", "", "authenticate with this token instead of --user"),
            Flag.number("max-request-bytes", 0, "size limit for a request; 0 for 2 MiB"),
            Flag.number("max-recv-bytes", 0, "size limit for a response; 0 for no limit"),
            Flag.text(
                    OUTPUT_RELEASE,
                    "latest",
                    "print the columns and texts of this etcdctl release: 3.3 to 3.7, or latest"),
            Flag.text("discovery-srv-name", "", "suffix of the service name in SRV discovery"),
            Flag.text("discovery-srv", "", "discover the endpoints from this domain's SRV records")
                    .withShorthand("d"));

    private static final String PREFIX = "ETCDCTL_";

    private GlobalFlags() {}

    /// Applies environment variables to the flags that the command line does not set.
    public static void fromEnvironment(Flags flags, Map<String, String> environment, Warnings warnings) {
        if (!flags.accepts("endpoints")) {
            // etcdutl reads none of etcdctl's variables.
            for (var flag : ALL) {
                var value = environment.getOrDefault(variable(flag), "");
                if (flag.name().equals(OUTPUT_RELEASE) && !value.isEmpty()) {
                    var _ = flags.setFromEnvironment(flag, value);
                }
            }
            return;
        }
        var unusedVariables = new TreeMap<>(environment);
        for (var flag : ALL) {
            var variable = variable(flag);
            var value = unusedVariables.remove(variable);
            if (value == null && flag.name().equals(CLUSTER_CA)) {
                variable = flag.environmentVariable(PREFIX);
                value = unusedVariables.remove(variable);
            }
            if (value == null || value.isEmpty()) {
                continue;
            }
            if (flags.isSet(flag.name())) {
                warnings.warn("recognized environment variable " + variable + ", but unused: shadowed by"
                        + " corresponding flag");
            } else {
                // An invalid value is ignored, as in etcdctl.
                var _ = flags.setFromEnvironment(flag, value);
            }
        }
        unusedVariables.keySet().forEach(name -> {
            if (name.startsWith(PREFIX) && !NON_FLAG_VARIABLES.contains(name)) {
                warnings.warn("unrecognized environment variable " + name); // its value may be a secret
            }
        });
    }

    /// Returns a flag's environment variable. Cetera's flags have their own prefix, because etcdctl warns about
    /// unknown `ETCDCTL_*` variables.
    private static String variable(Flag flag) {
        return flag.environmentVariable(
                List.of(OUTPUT_RELEASE, CLUSTER_CA).contains(flag.name()) ? "CETERACTL_" : PREFIX);
    }

    /// Returns the etcdctl release whose output is selected.
    static Version outputRelease(Flags flags) throws CommandException {
        var name = flags.text(OUTPUT_RELEASE);
        var release = name.isEmpty() ? Releases.NEWEST : Releases.byName(name);
        if (release == null) {
            throw new CommandException(
                    ExitCode.BAD_FEATURE,
                    "unsupported output release " + GoStrconv.quote(name) + ": expected " + Releases.OLDEST.shortText()
                            + " to " + Releases.NEWEST.shortText() + ", or latest");
        }
        return release;
    }

    private static final List<String> NON_FLAG_VARIABLES =
            List.of("ETCDCTL_API", "ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END");

    /// Receives warnings about environment variables.
    public interface Warnings {
        void warn(String text);
    }

    /// Returns all flag values as environment variable assignments, with passwords and tokens omitted.
    static List<String> debugLines(Flags flags) {
        return ALL.stream()
                .sorted(Comparator.comparing(Flag::name))
                .map(flag -> variable(flag) + "=" + debugValue(flag, flags))
                .toList();
    }

    private static String debugValue(Flag flag, Flags flags) {
        return switch (flag.kind()) {
            case LIST -> "[" + flags.text(flag.name()) + "]";
            case DURATION -> GoDuration.format(flags.duration(flag.name()));
            case BOOL -> String.valueOf(flags.isTrue(flag.name()));
            case TEXT, INT ->
                switch (flag.name()) {
                    case "user" -> flags.text("user").replaceFirst(":.*", "");
                    case "password", "auth-jwt-token" -> "";
                    default -> flags.text(flag.name());
                };
        };
    }

    /// Returns the connection settings. Prompts for the password if `--user` has only a name.
    static Target target(Flags flags, PasswordPrompt passwordPrompt) throws IOException, CommandException {
        var token = flags.text("auth-jwt-token");
        return new Target(
                endpoints(flags),
                flags.duration("dial-timeout"),
                flags.duration("keepalive-time"),
                flags.duration("keepalive-timeout"),
                encryption(flags),
                token.isEmpty() ? login(flags.text("user"), flags.text("password"), passwordPrompt) : null,
                token,
                limits(flags));
    }

    private static ClientConfig.Limits limits(Flags flags) throws CommandException {
        long send = flags.number("max-request-bytes");
        long receive = flags.number("max-recv-bytes");
        int receiveBytes = receive == 0 ? Integer.MAX_VALUE : Math.clamp(receive, -1, Integer.MAX_VALUE);
        int sendBytes = send == 0
                ? Math.min(ClientConfig.Limits.DEFAULT_SEND_BYTES, receiveBytes)
                : Math.clamp(send, -1, Integer.MAX_VALUE);
        try {
            return new ClientConfig.Limits(sendBytes, receiveBytes);
        } catch (IllegalArgumentException e) {
            throw new CommandException(ExitCode.BAD_CONNECTION, e.getMessage());
        }
    }

    /// Returns whether `--endpoints` has an empty element before another, as an unset variable leaves it.
    static boolean hasEmptyEndpoint(Flags flags) {
        return flags.text("discovery-srv").isEmpty()
                && GoCsv.split(flags.text("endpoints")).reversed().stream()
                        .dropWhile(String::isEmpty)
                        .anyMatch(String::isEmpty);
    }

    /// Returns whether a line break ends the list of `--endpoints` before its last element.
    static boolean hasIgnoredLine(Flags flags) {
        return flags.text("discovery-srv").isEmpty()
                && flags.text("endpoints").matches("(?s).*[^,\\s]\\s*\\n\\s*[^,\\s].*");
    }

    static List<String> endpoints(Flags flags) throws CommandException {
        var domain = flags.text("discovery-srv");
        if (domain.isEmpty()) {
            return EndpointAddress.split(GoCsv.split(flags.text("endpoints")));
        }
        try {
            var discovered = Client.builder()
                    .endpointsOf(domain, flags.text("discovery-srv-name"))
                    .config()
                    .endpoints();
            return flags.isTrue("insecure-discovery")
                    ? discovered
                    : discovered.stream()
                            .filter(endpoint -> endpoint.startsWith("https://"))
                            .toList();
        } catch (IllegalArgumentException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
    }

    private static Target.TlsSettings encryption(Flags flags) throws CommandException {
        if (flags.text("cert").isEmpty() != flags.text("key").isEmpty()) {
            throw CommandException.badArguments("KeyFile and CertFile must both be present[key: " + flags.text("key")
                    + ", cert: " + flags.text("cert") + "]");
        }
        var certificate = file(flags, "cert");
        var key = file(flags, "key");
        var caFile = file(flags, "cacert");
        var domain = flags.isTrue("insecure-discovery") ? "" : flags.text("discovery-srv");
        // A flag takes precedence over a variable. Among variables, the certificate files do.
        boolean usesClusterCa = flags.isSet(CLUSTER_CA) || (certificate == null && caFile == null);
        if (flags.isSet(CLUSTER_CA) && (flags.isSet("cert") || flags.isSet("cacert"))) {
            throw CommandException.badArguments("--cluster-ca cannot be used with --cacert, --cert or --key");
        }
        if (flags.text(CLUSTER_CA).contains("-----BEGIN")) {
            throw CommandException.badArguments("--cluster-ca takes the path of the file, not its contents");
        }
        var clusterCa = usesClusterCa ? file(flags, CLUSTER_CA) : null;
        var useTls = clusterCa != null
                || certificate != null
                || key != null
                || caFile != null
                || !domain.isEmpty()
                || !flags.isTrue("insecure-transport");
        return new Target.TlsSettings(
                caFile,
                certificate,
                key,
                domain.isEmpty() ? null : domain,
                useTls ? Target.TlsMode.UNLESS_HTTP : Target.TlsMode.FOR_HTTPS,
                flags.isTrue("insecure-skip-tls-verify") ? Target.CertVerification.NONE : Target.CertVerification.ALL,
                clusterCa);
    }

    private static @Nullable Path file(Flags flags, String name) throws CommandException {
        var path = flags.text(name);
        if (path.isEmpty()) {
            if (flags.isSet(name)) {
                throw CommandException.badArguments("empty string is passed to --" + name + " option");
            }
            return null;
        }
        if (!Files.exists(Path.of(path))) {
            throw CommandException.badArguments("open " + path + ": no such file or directory");
        }
        return Path.of(path);
    }

    /// Returns the credentials for a user flag and a password flag, or null if there is no user. If `password` is
    /// set, all of `user` is the name.
    public static TransportConfig.@Nullable Login login(String user, String password, PasswordPrompt passwordPrompt)
            throws IOException {
        if (user.isEmpty()) {
            return null;
        }
        if (!password.isEmpty()) {
            return new TransportConfig.Login(user, password);
        }
        int colon = user.indexOf(':');
        return colon < 0
                ? new TransportConfig.Login(user, passwordPrompt.readPassword("Password: "))
                : new TransportConfig.Login(user.substring(0, colon), user.substring(colon + 1));
    }
}
