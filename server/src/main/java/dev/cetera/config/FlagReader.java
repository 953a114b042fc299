package dev.cetera.config;

import dev.cetera.config.FlagValues.BadLiteral;
import dev.cetera.config.Note.Moment;
import dev.cetera.config.Note.Weight;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Product;
import dev.cetera.version.Releases;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Reads flags from the arguments and from either the environment or a configuration file, and validates them.
///
/// Arguments override variables, and variables override defaults. A configuration file replaces both arguments and
/// variables. The checks run in etcd's order, so that the first error is the same. Confined to one thread.
final class FlagReader {
    private static final int EXIT_FATAL = 1;
    private static final int EXIT_PANIC = 2;
    private static final String PEM_BLOCK = "-----BEGIN ";
    private static final String NEW = "new";
    static final String EXISTING = "existing";
    private static final String PERIODIC = "periodic";
    private static final String REVISION = "revision";
    private static final long MAX_ELECTION_MILLIS = 50_000;
    /// The longest duration that fits in nanoseconds: 292 years.
    private static final long MAX_HOURS = TimeUnit.NANOSECONDS.toHours(Long.MAX_VALUE);
    /// Well below protobuf's limit of 2 GiB, leaving space for the messages that wrap a request.
    private static final long MAX_REQUEST_BYTES = 1_000_000_000;

    /// A failed validation, which etcd reports as `error verifying flags`.
    static final class ConflictException extends Exception {
        private static final long serialVersionUID = 1;
        final @Nullable String hint;

        ConflictException(String message, @Nullable String hint) {
            super(message);
            this.hint = hint;
        }
    }

    /// Any other error that prevents a start, with its log source and exit code.
    static final class FatalConfigException extends Exception {
        private static final long serialVersionUID = 1;
        final String source;
        final int code;

        FatalConfigException(String message) {
            this("etcdmain", message, EXIT_FATAL);
        }

        FatalConfigException(String source, String message, int code) {
            super(message);
            this.source = source;
            this.code = code;
        }
    }

    private Flags flags = new Flags(ServerFlags.all());
    private final List<Note> notes = new ArrayList<>();
    private boolean fromFile;

    /// `--version` was among the arguments.
    static final class VersionRequested extends Exception {
        private static final long serialVersionUID = 1;
        /// The version to print, such as `3.6.18`.
        final String release;

        VersionRequested(String release) {
            this.release = release;
        }
    }

    /// Returns the validated flags, with the defaults that depend on other flags filled in.
    Flags read(List<String> args, Map<String, String> environment)
            throws Flags.BadFlag, Flags.HelpRequested, VersionRequested, ConflictException, FatalConfigException {
        flags.parse(args);
        if (!flags.rest().isEmpty()) {
            throw conflict("'" + flags.rest().getFirst() + "' is not a valid flag");
        }
        if (flags.get(MemberSetting.VERSION)) {
            throw new VersionRequested(requestedRelease(environment));
        }
        var file = flags.get(MemberSetting.CONFIG_FILE);
        if (file.isEmpty() && isInvokedAsEtcd(environment)) {
            file = environment.getOrDefault(
                    flags.spec(MemberSetting.CONFIG_FILE.name()).variable(), "");
        }
        if (file.isEmpty()) {
            readEnvironment(environment);
        } else {
            readFile(file);
        }
        if (isInvokedAsEtcd(environment) && !flags.isSet(MemberSetting.INITIAL_CLUSTER_RELEASE)) {
            flags.putDefault(MemberSetting.INITIAL_CLUSTER_RELEASE.name(), "latest");
        }
        OldNames.resolve(flags, notes);
        FeatureGate.check(flags, notes);
        checkLogging();
        checkEtcdRules();
        checkAutopilot();
        checkClusterCa();
        rejectUnsupported();
        noteIgnored();

        if (flags.get(MemberSetting.DATA_DIR).isEmpty()) {
            var dataDir = dataDir();
            var text = "no data-dir provided, using default data-dir ./" + dataDir;
            notes.add(new Note(Weight.WARNING, "etcdmain", text, Moment.STARTING));
            flags.putDefault(MemberSetting.DATA_DIR.name(), dataDir);
        }
        checkLogOutput(flags.get(MemberSetting.LOG_OUTPUT));
        var _ = retention(flags);
        if (!retentionWithoutMode(flags).equals(Retention.ALL)) {
            notes.add(
                    new Note(
                            Weight.WARNING,
                            "etcdmain",
                            "auto-compaction-retention is set without auto-compaction-mode: nothing will be"
                                    + " compacted unless the cluster's release is 3.6 or later; add auto-compaction-mode: periodic"));
        }
        DefaultHost.fillIn(flags, notes);
        return flags;
    }

    /// Returns the release set by the argument or its environment variable. An invalid variable is ignored, because
    /// `--version` must succeed in any environment.
    private String requestedRelease(Map<String, String> environment) {
        var spec = flags.spec(MemberSetting.INITIAL_CLUSTER_RELEASE.name());
        var name = flags.isSet(spec.name()) ? flags.text(spec.name()) : environment.getOrDefault(spec.variable(), "");
        var fallback = isInvokedAsEtcd(environment) ? Releases.NEWEST : Releases.DEFAULT;
        return Objects.requireNonNullElse(Releases.named(name), fallback).text();
    }

    /// Returns whether a package's launcher was invoked as `etcd`, in which case the default release is etcd's newest.
    private static boolean isInvokedAsEtcd(Map<String, String> environment) {
        return "etcd".equals(environment.get(Product.PROGRAM_VARIABLE));
    }

    /// Returns the lines to log. Valid even after [#read] has failed.
    List<Note> notes() {
        return List.copyOf(notes);
    }

    private static String message(Exception thrown) {
        return String.valueOf(thrown.getMessage());
    }

    // Configuration file

    /// Reads the configuration file, discarding all other arguments.
    private void readFile(String path) throws ConflictException, FatalConfigException {
        notes.add(new Note(Weight.INFO, "etcdmain", "Loading server configuration from " + GoStrconv.quote(path)));
        flags = new Flags(ServerFlags.all());
        // The mode has a default on the command line, but not in a file.
        flags.putDefault(MemberSetting.AUTO_COMPACTION_MODE.name(), "");
        try {
            var text = YamlDocument.decode(Files.readAllBytes(Path.of(path)));
            if (ConfigFile.isEnvironmentFile(text)) {
                throw conflict(path + " is a file of environment variables, not YAML: load it into the environment"
                        + " (EnvironmentFile= in a systemd unit) and omit --config-file");
            }
            var warnings = ConfigFile.read(text, flags);
            if (warnings.unquotedRetention()) {
                notes.add(new Note(
                        Weight.WARNING,
                        "etcdmain",
                        "auto-compaction-retention in " + path + " is a number, which etcd 3.3 and later refuse;"
                                + " quote it and set auto-compaction-mode, so that a rollback can start"));
            }
            for (var unknownKey : warnings.unknownKeys()) {
                notes.add(new Note(
                        Weight.WARNING,
                        "etcdmain",
                        "unknown key " + GoStrconv.quote(unknownKey) + " in " + path + ", ignoring it"));
            }
        } catch (NoSuchFileException _) {
            throw conflict("open " + path + ": no such file or directory");
        } catch (AccessDeniedException _) {
            throw conflict("open " + path + ": permission denied");
        } catch (CharacterCodingException _) {
            throw conflict("error converting YAML to JSON: yaml: " + path
                    + " is neither UTF-8 nor UTF-16 with a byte order mark");
        } catch (InvalidPathException _) {
            throw conflict("open " + path + ": invalid argument");
        } catch (IOException bad) {
            boolean directory = Files.isDirectory(Path.of(path));
            throw conflict("read " + path + ": " + (directory ? "is a directory" : message(bad)));
        } catch (YamlDocument.BadFile bad) {
            throw conflict(message(bad));
        } catch (ConfigFile.BadValue bad) {
            throw new FatalConfigException(bad.source, message(bad), bad.panics ? EXIT_PANIC : EXIT_FATAL);
        }
        fromFile = true;
    }

    // Environment

    private void readEnvironment(Map<String, String> environment) throws FatalConfigException {
        var used = new HashSet<String>();
        var shadowed = new HashSet<String>();
        for (var spec : flags.known()) {
            var variable = spec.variable();
            if (flags.isSet(spec.name())) {
                shadowed.add(variable);
                continue;
            }
            var value = environment.getOrDefault(variable, "");
            // Container images often set ETCD_VERSION to the version that they downloaded.
            if (value.isEmpty() || spec.name().equals(MemberSetting.VERSION.name())) {
                continue;
            }
            used.add(variable);
            try {
                flags.set(spec.name(), value);
            } catch (BadLiteral bad) {
                throw new FatalConfigException(
                        "invalid value " + GoStrconv.quote(value) + " for " + variable + ": " + message(bad));
            }
            note(Weight.INFO, "recognized and used environment variable " + assignment(variable, value));
            if (spec.name().equals(MemberSetting.CONFIG_FILE.name())) {
                note(Weight.WARNING, variable + " is ignored, use --config-file to load a configuration file");
            }
        }
        new TreeMap<>(environment).forEach((variable, value) -> {
            if (used.contains(variable)) {
                return;
            }
            if (shadowed.contains(variable)) {
                note(
                        Weight.WARNING,
                        "recognized environment variable " + variable + ", but unused: shadowed by corresponding flag");
            } else if (variable.startsWith(FlagSpec.VARIABLE_PREFIX)) {
                note(Weight.WARNING, "unrecognized environment variable " + assignment(variable, value));
            }
        });
        try {
            var _ = flags.get(MemberSetting.LISTEN_METRICS_URLS).isEmpty()
                    ? List.of()
                    : Url.list(flags.get(MemberSetting.LISTEN_METRICS_URLS));
        } catch (BadLiteral bad) {
            throw new FatalConfigException("unexpected error setting up listen-metrics-urls: " + message(bad));
        }
        for (var spec : flags.known()) {
            if (spec.kind() == FlagSpec.Kind.RETIRED && flags.isSet(spec.name())) {
                note(Weight.WARNING, "flag \"-" + spec.name() + "\" is no longer supported - ignoring.");
            }
        }
    }

    /// Formats a variable for the log. Masks passwords, which charts and images also pass in their own `ETCD_`
    /// variables, and a PEM file that was given instead of its path.
    private static String assignment(String variable, String value) {
        return variable + "=" + (variable.contains("PASSWORD") || value.contains(PEM_BLOCK) ? "[hidden]" : value);
    }

    private void note(Weight weight, String text) {
        notes.add(new Note(weight, "pkg/flags", text));
    }

    // Validation, in etcd's order

    private void checkEtcdRules() throws ConflictException, FatalConfigException {
        for (var setting : List.<Setting<?>>of(
                MemberSetting.LISTEN_PEER_URLS,
                MemberSetting.LISTEN_CLIENT_URLS,
                MemberSetting.LISTEN_CLIENT_HTTP_URLS,
                MemberSetting.LISTEN_METRICS_URLS)) {
            for (var url : flags.urls(setting)) {
                if (!url.isSocketFile() && !url.host().equals("localhost") && !isAddressLiteral(url.host())) {
                    throw conflict("expected IP in URL for binding (" + url + ")");
                }
            }
        }
        for (var setting : List.of(MemberSetting.INITIAL_ADVERTISE_PEER_URLS, MemberSetting.ADVERTISE_CLIENT_URLS)) {
            for (var url : flags.urls(setting)) {
                if (url.host().isEmpty() && !url.isSocketFile()) {
                    var shown = setting.name().replace("initial-", ""); // matches etcd's message
                    var text = shown + " \"" + Url.join(flags.urls(setting))
                            + "\" is deprecated (unexpected empty host (" + url + "))";
                    notes.add(new Note(Weight.WARNING, "embed", text));
                }
            }
        }
        boolean discovery = !flags.get(MemberSetting.DISCOVERY).isEmpty();
        boolean srv = !flags.get(MemberSetting.DISCOVERY_SRV).isEmpty();
        var state = flags.get(MemberSetting.INITIAL_CLUSTER_STATE);
        if (!List.of(NEW, EXISTING).contains(state)) {
            throw conflict("unexpected clusterState " + GoStrconv.quote(state));
        }
        boolean given = flags.isSet(MemberSetting.INITIAL_CLUSTER)
                && !flags.get(MemberSetting.INITIAL_CLUSTER).isEmpty();
        if ((discovery && srv) || ((discovery || srv) && given)) {
            throw conflict("multiple discovery or bootstrap flags are set. "
                    + "Choose one of \"initial-cluster\", \"discovery\" or \"discovery-srv\"");
        }
        checkV3Discovery(discovery || srv || given);
        checkTiming(flags.get(MemberSetting.HEARTBEAT_INTERVAL), flags.get(MemberSetting.ELECTION_TIMEOUT));
        boolean mayBeProxy = flags.isChanged(MemberSetting.PROXY)
                || (discovery && !flags.isChanged(MemberSetting.DISCOVERY_FALLBACK));
        if (!fromFile
                && !mayBeProxy
                && flags.isSet(MemberSetting.LISTEN_CLIENT_URLS)
                && !flags.isSet(MemberSetting.ADVERTISE_CLIENT_URLS)) {
            throw new ConflictException(
                    "--advertise-client-urls is required when --listen-client-urls is set explicitly",
                    "When listening on specific address(es), this etcd process must advertise accessible url(s) "
                            + "to each connected client.");
        }
        checkMode();
        if (!flags.get(MemberSetting.COMPACT_HASH_CHECK_TIME).isPositive()) {
            throw conflict("--" + OldNames.given(flags, MemberSetting.COMPACT_HASH_CHECK_TIME.name())
                    + " must be >0 (set to " + flags.text(MemberSetting.COMPACT_HASH_CHECK_TIME) + ")");
        }
    }

    private void checkClusterCa() throws ConflictException {
        if (flags.get(MemberSetting.CLUSTER_CA).contains(PEM_BLOCK)) {
            throw conflict("--cluster-ca takes the path of a file, not its contents");
        }
        for (var setting : List.<Setting<?>>of(MemberSetting.CLUSTER_CA_SAN, MemberSetting.CLUSTER_CA_CERT_VALIDITY)) {
            if (flags.isChanged(setting) && !flags.isChanged(MemberSetting.CLUSTER_CA)) {
                throw conflict("--" + setting.name() + " requires --cluster-ca");
            }
        }
    }

    private void checkAutopilot() throws ConflictException {
        if (!flags.get(MemberSetting.AUTOPILOT)) {
            for (var setting : List.<Setting<?>>of(MemberSetting.JOIN, MemberSetting.JOIN_USER)) {
                if (flags.isChanged(setting)) {
                    throw conflict("--" + setting.name() + " requires --autopilot");
                }
            }
        } else if (flags.isChanged(MemberSetting.DISCOVERY) || flags.isChanged(MemberSetting.DISCOVERY_ENDPOINTS)) {
            throw conflict("--autopilot cannot be used with a discovery service; set --initial-cluster or --join");
        } else if (flags.isChanged(MemberSetting.JOIN) && !flags.isSet(MemberSetting.INITIAL_CLUSTER)) {
            // The default initial cluster consists of this member alone, which must not bootstrap it.
            flags.put(MemberSetting.INITIAL_CLUSTER_STATE.name(), EXISTING);
        }
    }

    private void checkV3Discovery(boolean otherBootstrap) throws ConflictException {
        boolean endpoints = flags.isChanged(MemberSetting.DISCOVERY_ENDPOINTS);
        if (endpoints && otherBootstrap) {
            throw conflict("multiple discovery or bootstrap flags are set. Choose one of "
                    + "\"initial-cluster\", \"discovery\", \"discovery-endpoints\" or \"discovery-srv\"");
        }
        if (endpoints != flags.isChanged(MemberSetting.DISCOVERY_TOKEN)) {
            throw conflict("both --discovery-token and --discovery-endpoints must be set");
        }
    }

    private static void checkTiming(long heartbeat, long election) throws ConflictException {
        if (heartbeat == 0) {
            throw conflict("--heartbeat-interval must be >0 (set to 0ms)");
        }
        if (election == 0) {
            throw conflict("--election-timeout must be >0 (set to 0ms)");
        }
        if (Long.compareUnsigned(heartbeat, MAX_ELECTION_MILLIS) > 0
                || Long.compareUnsigned(5 * heartbeat, election) > 0) {
            throw conflict("--election-timeout[" + Long.toUnsignedString(election)
                    + "ms] should be at least as 5 times as --heartbeat-interval[" + Long.toUnsignedString(heartbeat)
                    + "ms]");
        }
        if (Long.compareUnsigned(election, MAX_ELECTION_MILLIS) > 0) {
            throw conflict("--election-timeout[" + Long.toUnsignedString(election)
                    + "ms] is too long, and should be set less than 50000ms");
        }
    }

    private void checkLogging() throws ConflictException {
        // With zap, etcd 3.4 also accepts files and lists under the old flag name.
        if (flags.get(MemberSetting.LOGGER).equals("zap")
                && flags.isChanged(MemberSetting.LOG_OUTPUT)
                && !flags.isChanged(MemberSetting.LOG_OUTPUTS)) {
            flags.put(MemberSetting.LOG_OUTPUTS.name(), flags.get(MemberSetting.LOG_OUTPUT));
            flags.put(MemberSetting.LOG_OUTPUT.name(), "default");
        }
        try {
            var _ = LogOptions.of(Settings.of(flags));
        } catch (IllegalArgumentException invalid) {
            throw conflict(message(invalid));
        }
    }

    private static void checkLogOutput(String text) throws FatalConfigException {
        if (!List.of("default", "stdout", "stderr").contains(text)) {
            throw new FatalConfigException(
                    "embed",
                    "unknown log-output " + GoStrconv.quote(text)
                            + " (only supports \"default\", \"stdout\", \"stderr\")",
                    EXIT_PANIC);
        }
    }

    private void checkMode() throws ConflictException {
        var mode = flags.get(MemberSetting.AUTO_COMPACTION_MODE);
        if (!List.of("", PERIODIC, REVISION).contains(mode)) {
            throw conflict("unknown auto-compaction-mode " + GoStrconv.quote(mode));
        }
    }

    /// A plain number counts hours or revisions. Anything else is a duration, whose nanoseconds count revisions in
    /// revision mode. A configuration file can leave the mode empty: a duration is then a period, and for a plain
    /// number see [#retentionWithoutMode].
    static Retention retention(Flags flags) throws FatalConfigException {
        var mode = flags.get(MemberSetting.AUTO_COMPACTION_MODE);
        var text = flags.get(MemberSetting.AUTO_COMPACTION_RETENTION);
        var number = FlagValues.decimal(text);
        long value;
        if (text.isEmpty() || (number.isPresent() && number.getAsLong() >= 0)) {
            value = text.isEmpty() || mode.isEmpty() ? 0 : number.orElse(0);
            if (mode.equals(PERIODIC)) {
                if (value > MAX_HOURS) {
                    throw new FatalConfigException("--auto-compaction-retention=" + text
                            + " is too long, expected at most " + MAX_HOURS + " hours");
                }
                value = TimeUnit.HOURS.toNanos(value);
            }
        } else {
            try {
                value = FlagValues.durationNanos(text);
            } catch (BadLiteral bad) {
                throw new FatalConfigException("error parsing CompactionRetention: " + message(bad));
            }
        }
        if (value < 0) {
            throw new FatalConfigException(
                    "--auto-compaction-retention=" + text + " is negative, expected 0 (keep all) or more");
        }
        if (value == 0) {
            return Retention.ALL;
        }
        return mode.equals(REVISION) ? new Retention.Revisions(value) : new Retention.Period(value);
    }

    /// Returns the retention that etcd 3.6 and later use for a plain number without a mode. Earlier releases ignore
    /// that number.
    static Retention retentionWithoutMode(Flags flags) {
        long hours = FlagValues.decimal(flags.get(MemberSetting.AUTO_COMPACTION_RETENTION))
                .orElse(0);
        return hours > 0 && flags.get(MemberSetting.AUTO_COMPACTION_MODE).isEmpty()
                ? new Retention.Period(TimeUnit.HOURS.toNanos(Math.min(hours, MAX_HOURS)))
                : Retention.ALL;
    }

    private void rejectUnsupported() throws FatalConfigException {
        for (var spec : flags.known()) {
            if (flags.isChanged(spec.name()) && !spec.isSupported()) {
                throw new FatalConfigException("--" + spec.name() + "=" + flags.text(spec.name())
                        + " is not supported by this version, leave it at its default "
                        + GoStrconv.quote(spec.fallback()));
            }
        }
        var interval = MemberSetting.CORRUPT_CHECK_TIME;
        if (flags.get(interval).isNegative()) {
            throw new FatalConfigException("--" + OldNames.given(flags, interval.name()) + "=" + flags.text(interval)
                    + " is negative, expected 0s (never) or more");
        }
        for (var tuning : List.<Setting<?>>of(
                MemberSetting.BACKEND_BATCH_INTERVAL,
                MemberSetting.BACKEND_BATCH_LIMIT,
                MemberSetting.COMPACTION_BATCH_LIMIT,
                MemberSetting.COMPACTION_SLEEP_INTERVAL)) {
            if (flags.text(tuning).matches("-.*[1-9].*")) {
                throw new FatalConfigException("--" + OldNames.given(flags, tuning.name()) + "=" + flags.text(tuning)
                        + " is negative, expected 0 (the default) or more");
            }
        }
        checkAtMost(MemberSetting.MAX_TXN_OPS, Integer.MAX_VALUE);
        checkAtMost(MemberSetting.MAX_REQUEST_BYTES, MAX_REQUEST_BYTES);
    }

    private void noteIgnored() {
        for (var spec : flags.known()) {
            if (spec.serving() == FlagSpec.Support.IGNORED && flags.isChanged(spec.name())) {
                var text = "--" + OldNames.given(flags, spec.name()) + " has no effect in this version, ignoring it";
                notes.add(new Note(Weight.WARNING, "etcdmain", text));
            }
        }
    }

    private String dataDir() {
        var given = flags.get(MemberSetting.DATA_DIR);
        return given.isEmpty() ? flags.get(MemberSetting.NAME) + ".etcd" : given;
    }

    private void checkAtMost(Setting<Long> setting, long max) throws FatalConfigException {
        if (Long.compareUnsigned(flags.get(setting), max) > 0) {
            throw new FatalConfigException(
                    "--" + setting.name() + "=" + flags.text(setting) + " is too large, expected at most " + max);
        }
    }

    private static ConflictException conflict(String message) {
        return new ConflictException(message, null);
    }

    private static boolean isAddressLiteral(String host) {
        try {
            return !host.isEmpty() && java.net.InetAddress.ofLiteral(host) != null;
        } catch (IllegalArgumentException name) {
            return false;
        }
    }
}
