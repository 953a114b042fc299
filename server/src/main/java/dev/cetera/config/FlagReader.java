package dev.cetera.config;

import dev.cetera.config.FlagValues.BadLiteral;
import dev.cetera.config.Note.Level;
import dev.cetera.golang.GoStrconv;
import dev.cetera.text.TextFiles;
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
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Reads flags from the arguments and from either the environment or a configuration file.
///
/// Arguments override variables, and variables override defaults. A configuration file replaces both arguments and
/// variables. [FlagValidator] then checks the result. Confined to one thread.
final class FlagReader {
    private static final int EXIT_FATAL = 1;
    static final int EXIT_PANIC = 2;
    static final String PEM_BLOCK = "-----BEGIN ";

    private static final Set<String> APPLY_BESIDE_FILE =
            Set.of(MemberSetting.CONFIG_FILE.name(), MemberSetting.INITIAL_CLUSTER_RELEASE.name());

    private static final Set<String> SECRETS = Set.of(
            MemberSetting.JOIN_PASSWORD.name(),
            MemberSetting.DISCOVERY_PASSWORD.name(),
            MemberSetting.DISCOVERY.name(),
            MemberSetting.DISCOVERY_TOKEN.name(),
            MemberSetting.INITIAL_CLUSTER_TOKEN.name());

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
        final int exitCode;

        FatalConfigException(String message) {
            this("etcdmain", message, EXIT_FATAL);
        }

        FatalConfigException(String source, String message, int exitCode) {
            super(message);
            this.source = source;
            this.exitCode = exitCode;
        }
    }

    private Flags flags = new Flags(ServerFlags.all());
    private final List<Note> notes = new ArrayList<>();
    private final IgnoredDemands ignoredDemands = new IgnoredDemands();
    private final IgnoredDirectories ignoredDirectories = new IgnoredDirectories();
    private boolean fromFile;
    private boolean isCheckOnly;
    private List<IgnoredDirectory> suspectDirectories = List.of();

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
        if (!flags.remainingArgs().isEmpty()) {
            throw conflict("'" + flags.remainingArgs().getFirst() + "' is not a valid flag");
        }
        var file = flags.get(MemberSetting.CONFIG_FILE);
        if (file.isEmpty()) {
            file = variable(MemberSetting.CONFIG_FILE, environment);
        }
        if (flags.get(MemberSetting.VERSION)) {
            throw new VersionRequested(versionToPrint(file, environment));
        }
        isCheckOnly = flags.get(MemberSetting.CHECK_CONFIG);
        boolean isFileOfVariable =
                !file.isEmpty() && flags.get(MemberSetting.CONFIG_FILE).isEmpty();
        if (file.isEmpty()) {
            readEnvironment(environment);
        } else {
            var replaced = replacedBy(file, environment);
            ignoredDirectories.addReplaced(file, flags, environment, isFileOfVariable);
            readFileAndRelease(file, environment);
            if (!replaced.isEmpty()) {
                var text = file + " replaces all flags and variables, ignoring " + String.join(", ", replaced);
                notes.add(new Note(Level.WARNING, "etcdmain", text));
            }
        }
        unknownVariables(environment).forEach(ignoredDirectories::addUnknownVariable);
        suspectDirectories = selectSuspectDirectories(file, isFileOfVariable);
        if (!flags.isSet(MemberSetting.INITIAL_CLUSTER_RELEASE) && isUnderDropIn(environment)) {
            flags.putDefault(MemberSetting.INITIAL_CLUSTER_RELEASE.name(), Releases.OLDEST.shortText());
        }
        OldNames.resolve(flags, notes);
        new FlagValidator(flags, notes, fromFile).validate();
        DefaultHost.fillIn(flags, notes);
        checkCertificateDemands(environment);
        return flags;
    }

    /// An explicit data directory is the operator's choice, unless it comes from `ETCD_CONFIG_FILE`: that variable may
    /// be left from another installation.
    private List<IgnoredDirectory> selectSuspectDirectories(String file, boolean isFileOfVariable) {
        if (isFileOfVariable) {
            return ignoredDirectories.withRemedy("unset ETCD_CONFIG_FILE or correct its file, or for a new cluster set"
                    + " data-dir in the file and pass it as --config-file");
        }
        return flags.get(MemberSetting.DATA_DIR).isEmpty()
                ? ignoredDirectories.withRemedy("set " + (file.isEmpty() ? "--data-dir" : "data-dir in " + file)
                        + " to that member's data directory, or for a new cluster to another")
                : List.of();
    }

    private Map<String, String> unknownVariables(Map<String, String> environment) {
        var unknownVariables = new TreeMap<>(environment);
        unknownVariables.keySet().removeIf(variable -> !variable.startsWith(FlagSpec.VARIABLE_PREFIX));
        flags.specs().forEach(spec -> unknownVariables.remove(spec.environmentVariable()));
        return unknownVariables;
    }

    private void checkCertificateDemands(Map<String, String> environment) throws ConflictException {
        unknownVariables(environment).forEach(ignoredDemands::addUnknownVariable);
        var settings = Settings.of(flags);
        UnaryOperator<String> spelling = fromFile ? ConfigFile::keyOf : name -> "--" + name;
        ignoredDemands.check(settings, spelling);
        for (var side : List.of(TlsSide.CLIENT, TlsSide.PEER)) {
            var demand = new CertificateDemand(settings, side);
            demand.check(spelling, environment);
            demand.warning(spelling).ifPresent(text -> notes.add(new Note(Level.WARNING, "etcdmain", text)));
        }
    }

    /// Returns whether `--check-config` was among the arguments.
    boolean isCheckOnly() {
        return isCheckOnly;
    }

    /// Returns the value of a flag or else of its variable; empty if there is none.
    private String requested(Setting<String> setting, Map<String, String> environment) {
        return flags.isSet(setting) ? flags.get(setting) : variable(setting, environment);
    }

    private String variable(Setting<String> setting, Map<String, String> environment) {
        return environment.getOrDefault(flags.spec(setting.name()).environmentVariable(), "");
    }

    /// Returns the release that a new cluster would have.
    private String versionToPrint(String file, Map<String, String> environment) {
        var name = requested(MemberSetting.INITIAL_CLUSTER_RELEASE, environment);
        try {
            if (!file.isEmpty()) {
                readFileAndRelease(file, environment);
                name = requested(MemberSetting.INITIAL_CLUSTER_RELEASE, environment);
            }
        } catch (ConflictException | FatalConfigException _) {
            // --version must succeed in any environment.
        }
        var defaultRelease = isUnderDropIn(environment) ? Releases.OLDEST : Releases.NEWEST;
        return Objects.requireNonNullElse(Releases.byName(name), defaultRelease).text();
    }

    /// Under the drop-in, the default must be a release that the covered etcd can take back.
    private static boolean isUnderDropIn(Map<String, String> environment) {
        return "true".equals(environment.get(Product.DROP_IN_VARIABLE));
    }

    /// Returns the lines to log. Valid even after [#read] has failed.
    List<Note> notes() {
        return List.copyOf(notes);
    }

    /// Returns the ignored directories in which a member would prevent a bootstrap.
    List<IgnoredDirectory> suspectDirectories() {
        return suspectDirectories;
    }

    private static String message(Exception e) {
        return String.valueOf(e.getMessage());
    }

    // Configuration file

    /// Returns the names of the flags and variables that a file replaces, and records the demands among them.
    private List<String> replacedBy(String path, Map<String, String> environment) {
        var replaced = new ArrayList<String>();
        for (var spec : flags.specs()) {
            boolean isFlag = flags.isSet(spec.name());
            var value = isFlag ? flags.text(spec.name()) : environment.getOrDefault(spec.environmentVariable(), "");
            if (!value.isEmpty() && !isCommand(spec) && !APPLY_BESIDE_FILE.contains(spec.name())) {
                replaced.add(isFlag ? "--" + spec.name() : spec.environmentVariable());
                ignoredDemands.addReplaced(path, spec, replaced.getLast(), value);
            }
        }
        return replaced;
    }

    /// A requested release applies unless the file has one, because installers write the file.
    private void readFileAndRelease(String path, Map<String, String> environment)
            throws ConflictException, FatalConfigException {
        var key = MemberSetting.INITIAL_CLUSTER_RELEASE.name();
        var requested = requested(MemberSetting.INITIAL_CLUSTER_RELEASE, environment);
        readFile(path);
        if (requested.isEmpty() || flags.isSet(key)) {
            return;
        }
        try {
            flags.set(key, requested);
        } catch (BadLiteral e) {
            throw new FatalConfigException(
                    "invalid value " + GoStrconv.quote(requested) + " for " + key + ": " + message(e));
        }
    }

    /// Reads the configuration file, discarding all other arguments.
    private void readFile(String path) throws ConflictException, FatalConfigException {
        notes.add(new Note(Level.INFO, "etcdmain", "Loading server configuration from " + GoStrconv.quote(path)));
        flags = new Flags(ServerFlags.all());
        // The mode has a default on the command line, but not in a file.
        flags.putDefault(MemberSetting.AUTO_COMPACTION_MODE.name(), "");
        try {
            var text = TextFiles.decode(Files.readAllBytes(Path.of(path)));
            if (ConfigFile.isEnvironmentFile(text)) {
                throw conflict(path + " is a file of environment variables, not YAML: load it into the environment"
                        + " (EnvironmentFile= in a systemd unit) and omit --config-file");
            }
            var warnings = ConfigFile.read(text, flags);
            YamlDocument.forEachScalar(text, (keys, value) -> {
                ignoredDemands.addKey(path, keys, value);
                ignoredDirectories.addKey(path, keys, value);
            });
            if (warnings.unquotedRetention()) {
                notes.add(new Note(
                        Level.WARNING,
                        "etcdmain",
                        "auto-compaction-retention in " + path + " is a number, which etcd 3.3 and later refuse;"
                                + " quote it and set auto-compaction-mode, so that a rollback can start"));
            }
            for (var unknownKey : warnings.unknownKeys()) {
                notes.add(new Note(
                        Level.WARNING,
                        "etcdmain",
                        "unknown key " + GoStrconv.quote(unknownKey) + " in " + path + ", ignoring it"));
            }
        } catch (NoSuchFileException _) {
            throw conflict("open " + path + ": no such file or directory");
        } catch (AccessDeniedException _) {
            throw conflict("open " + path + ": permission denied");
        } catch (CharacterCodingException _) {
            throw conflict("error converting YAML to JSON: yaml: " + path + " " + TextFiles.NOT_TEXT);
        } catch (InvalidPathException _) {
            throw conflict("open " + path + ": invalid argument");
        } catch (IOException e) {
            boolean directory = Files.isDirectory(Path.of(path));
            throw conflict("read " + path + ": " + (directory ? "is a directory" : message(e)));
        } catch (YamlDocument.BadFile e) {
            throw conflict(message(e));
        } catch (ConfigFile.BadValue e) {
            throw new FatalConfigException(e.source, message(e), e.panics ? EXIT_PANIC : EXIT_FATAL);
        }
        fromFile = true;
    }

    // Environment

    private void readEnvironment(Map<String, String> environment) throws FatalConfigException {
        var usedVariables = new HashSet<String>();
        var shadowedVariables = new HashSet<String>();
        for (var spec : flags.specs()) {
            var variable = spec.environmentVariable();
            if (flags.isSet(spec.name())) {
                shadowedVariables.add(variable);
                continue;
            }
            var value = environment.getOrDefault(variable, "");
            if (value.isEmpty() || isCommand(spec)) {
                continue;
            }
            usedVariables.add(variable);
            try {
                flags.set(spec.name(), value);
            } catch (BadLiteral e) {
                throw new FatalConfigException(
                        "invalid value " + GoStrconv.quote(value) + " for " + variable + ": " + message(e));
            }
            addNote(Level.INFO, "recognized and used environment variable " + variable + "=" + shown(spec, value));
        }
        new TreeSet<>(environment.keySet()).forEach(variable -> {
            if (usedVariables.contains(variable)) {
                return;
            }
            if (shadowedVariables.contains(variable)) {
                addNote(
                        Level.WARNING,
                        "recognized environment variable " + variable + ", but unused: shadowed by corresponding flag");
            } else if (variable.startsWith(FlagSpec.VARIABLE_PREFIX)) {
                // Without its value: images and backup scripts keep secrets in their own variables.
                addNote(Level.WARNING, "unrecognized environment variable " + variable);
            }
        });
        try {
            var _ = flags.get(MemberSetting.LISTEN_METRICS_URLS).isEmpty()
                    ? List.of()
                    : Url.parseList(flags.get(MemberSetting.LISTEN_METRICS_URLS));
        } catch (BadLiteral e) {
            throw new FatalConfigException("unexpected error setting up listen-metrics-urls: " + message(e));
        }
        for (var spec : flags.specs()) {
            if (spec.kind() == FlagSpec.Kind.RETIRED && flags.isSet(spec.name())) {
                addNote(Level.WARNING, "flag \"-" + spec.name() + "\" is no longer supported - ignoring.");
            }
        }
    }

    /// Returns whether a flag replaces the start. Those have no variable, which would keep a service from starting:
    /// container images often set `ETCD_VERSION` to the version that they downloaded.
    private static boolean isCommand(FlagSpec spec) {
        return spec.name().equals(MemberSetting.VERSION.name())
                || spec.name().equals(MemberSetting.CHECK_CONFIG.name());
    }

    /// Returns a variable's value for the log, unless it is a secret, `USER:PASSWORD` or a PEM file in place of its
    /// path. The log itself hides the password of a URL.
    private static String shown(FlagSpec spec, String value) {
        boolean hasLogin = value.contains(":")
                && !value.contains("://")
                && (value.contains("@") || spec.name().endsWith("-user"));
        return SECRETS.contains(spec.name()) || hasLogin || value.contains(PEM_BLOCK) ? "[hidden]" : value;
    }

    private void addNote(Level level, String text) {
        notes.add(new Note(level, "pkg/flags", text));
    }

    private static ConflictException conflict(String message) {
        return new ConflictException(message, null);
    }
}
