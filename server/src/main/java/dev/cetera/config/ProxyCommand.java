package dev.cetera.config;

import dev.cetera.config.CommandLine.Outcome;
import dev.cetera.config.FlagValues.BadLiteral;
import dev.cetera.golang.GoStrconv;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The subcommands that run a proxy. As in etcd, they read neither environment variables nor a configuration file,
/// flags may appear before and after `start`, and a repeated list flag accumulates. Immutable.
public enum ProxyCommand {
    GATEWAY("gateway", "Forward TCP connections to the members of a cluster."),
    GRPC_PROXY("grpc-proxy", "Serve the gRPC API of a cluster, with shared watches and a range cache.");

    private static final int MAX_PORT = 65_535;

    private final String commandName;
    private final String description;

    ProxyCommand(String commandName, String description) {
        this.commandName = commandName;
        this.description = description;
    }

    /// Returns the command that the first argument names, or null.
    static @Nullable ProxyCommand of(List<String> args) {
        for (var command : values()) {
            if (!args.isEmpty() && args.getFirst().equals(command.commandName)) {
                return command;
            }
        }
        return null;
    }

    List<FlagSpec> flags() {
        return (this == GATEWAY ? ProxySetting.GATEWAY : ProxySetting.GRPC_PROXY).flags();
    }

    /// Parses the command's arguments.
    ///
    /// @param args the arguments after the command's name
    Outcome read(List<String> args) {
        var flags = new Flags(flags()).withRepeatableLists();
        try {
            flags.parse(args);
            if (flags.remainingArgs().isEmpty()) {
                return help();
            }
            var positionalArgs = List.copyOf(flags.remainingArgs());
            flags.remainingArgs().clear();
            if (!positionalArgs.getFirst().equals("start")) {
                throw unknownCommand(positionalArgs.getFirst());
            }
            flags.parse(positionalArgs.subList(1, positionalArgs.size()));
            if (!flags.remainingArgs().isEmpty()) {
                throw unknownCommand(flags.remainingArgs().getFirst());
            }
            check(flags);
            return new Outcome.Proxy(this, listenAddress(flags.get(ProxySetting.LISTEN_ADDR)), Settings.of(flags));
        } catch (Flags.HelpRequested _) {
            return help();
        } catch (Flags.BadFlag error) {
            var message = error.getMessage() + ". See 'cetera " + commandName + " --help'.";
            return new Outcome.Fatal("etcdmain", message, 1, List.of());
        }
    }

    private Flags.BadFlag unknownCommand(String argument) {
        return new Flags.BadFlag(
                "unknown command " + GoStrconv.quote(argument) + " for \"cetera " + commandName + "\"");
    }

    private Outcome help() {
        var out = new StringBuilder("usage: cetera " + commandName + " start [flags]\n       " + description + "\n\n");
        flags().forEach(flag -> ServerFlags.help(flag, out));
        return new Outcome.Print(out.toString(), "");
    }

    private void check(Flags flags) throws Flags.BadFlag {
        for (var spec : flags.specs()) {
            var argument = "--" + spec.name() + "=" + flags.text(spec.name());
            if (!spec.isSupported() && flags.isChanged(spec.name())) {
                throw new Flags.BadFlag(argument + " is not supported by this version");
            }
            if (spec.kind() == FlagSpec.Kind.DURATION && flags.durationNanos(spec.name()) < 0) {
                throw new Flags.BadFlag(argument + " is negative, expected 0s or more");
            }
        }
        if (this == GRPC_PROXY) {
            checkRegistration(flags);
            checkTls(flags);
            for (var limit : List.of(ProxySetting.MAX_SEND_BYTES, ProxySetting.MAX_RECV_BYTES)) {
                if (flags.get(limit) < 0 || flags.get(limit) > Integer.MAX_VALUE) {
                    throw new Flags.BadFlag("--" + limit.name() + "=" + flags.text(limit)
                            + " is out of range, expected 0 to " + Integer.MAX_VALUE);
                }
            }
        }
    }

    private static void checkRegistration(Flags flags) throws Flags.BadFlag {
        boolean registers = flags.isChanged(ProxySetting.RESOLVER_PREFIX);
        long ttl = flags.get(ProxySetting.RESOLVER_TTL);
        if (registers && ttl < 1) {
            throw new Flags.BadFlag("invalid resolver-ttl " + ttl);
        }
        if (!registers && ttl > 0) {
            throw new Flags.BadFlag("invalid resolver-prefix \"\"");
        }
        if (registers && flags.get(ProxySetting.ADVERTISE_CLIENT_URL).isEmpty()) {
            throw new Flags.BadFlag("invalid advertise-client-url \"\"");
        }
        boolean hasUser = !flags.get(ProxySetting.RESOLVER_USER).isEmpty();
        if (hasUser == flags.get(ProxySetting.RESOLVER_PASSWORD_FILE).isEmpty() || (hasUser && !registers)) {
            throw new Flags.BadFlag(
                    "--resolver-user and --resolver-password-file need each other and --resolver-prefix");
        }
    }

    /// Rejects incomplete TLS settings, so that a flag that restricts clients is never silently ignored.
    private static void checkTls(Flags flags) throws Flags.BadFlag {
        for (var pair : List.of(
                List.of(ProxySetting.CERT, ProxySetting.KEY), List.of(ProxySetting.CERT_FILE, ProxySetting.KEY_FILE))) {
            if (flags.isChanged(pair.getFirst()) != flags.isChanged(pair.getLast())) {
                throw new Flags.BadFlag("--" + pair.getFirst().name() + " and --"
                        + pair.getLast().name() + " must be set together");
            }
        }
        if (flags.isChanged(ProxySetting.TRUSTED_CA_FILE) && !flags.isChanged(ProxySetting.CERT_FILE)) {
            throw new Flags.BadFlag("--trusted-ca-file requires --cert-file and --key-file");
        }
        if (flags.isChanged(ProxySetting.CLIENT_CRL_FILE) && !flags.isChanged(ProxySetting.TRUSTED_CA_FILE)) {
            throw new Flags.BadFlag("--client-crl-file requires --trusted-ca-file");
        }
    }

    private static Url listenAddress(String text) throws Flags.BadFlag {
        var error = new Flags.BadFlag("invalid --listen-addr " + GoStrconv.quote(text) + ", expected host:port");
        try {
            var url = Url.parse("http://" + text);
            // An empty port is any, and a name is looked up at the start.
            long port = FlagValues.parseDecimal(url.port()).orElse(0);
            if (port < 0 || port > MAX_PORT) {
                throw error;
            }
            return url;
        } catch (BadLiteral _) {
            throw error;
        }
    }
}
