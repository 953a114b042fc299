package dev.cetera.config;

import dev.cetera.config.FlagReader.ConflictException;
import dev.cetera.config.FlagReader.FatalConfigException;
import dev.cetera.config.FlagValues.BadLiteral;
import dev.cetera.config.Note.Level;
import dev.cetera.config.Note.Phase;
import dev.cetera.endpoint.Hosts;
import dev.cetera.golang.GoStrconv;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Checks the member's flags against each other and their ranges, and sets the values that follow from other flags. The
/// checks run in etcd's order, so that the first error is the same. Confined to one thread.
final class FlagValidator {
    private static final String NEW = "new";
    static final String EXISTING = "existing";
    private static final String PERIODIC = "periodic";
    static final String REVISION = "revision";
    private static final long MAX_ELECTION_MILLIS = 50_000;
    /// The longest duration that fits in nanoseconds: 292 years.
    private static final long MAX_HOURS = Long.MAX_VALUE / TimeUnit.HOURS.toNanos(1);
    /// Well below protobuf's limit of 2 GiB, leaving space for the messages that wrap a request.
    private static final long MAX_REQUEST_BYTES = 1_000_000_000;

    private static final long MAX_LEADER_PRIORITY = 100;

    private final Flags flags;
    /// Receives the warnings.
    private final List<Note> notes;
    private final boolean fromFile;

    FlagValidator(Flags flags, List<Note> notes, boolean fromFile) {
        this.flags = flags;
        this.notes = notes;
        this.fromFile = fromFile;
    }

    void validate() throws ConflictException, FatalConfigException {
        FeatureGate.check(flags, notes);
        checkLogging();
        checkEtcdRules();
        checkAutopilot();
        checkLeaderPriority();
        checkClusterCa();
        rejectUnsupported();
        warnAboutIgnoredFlags();

        if (flags.get(MemberSetting.DATA_DIR).isEmpty()) {
            var dataDir = defaultDataDir(flags.get(MemberSetting.NAME));
            var text = "no data-dir provided, using default data-dir ./" + dataDir;
            notes.add(new Note(Level.WARNING, "etcdmain", text, Phase.AFTER_BANNER));
            flags.putDefault(MemberSetting.DATA_DIR.name(), dataDir);
        }
        checkLogOutput(flags.get(MemberSetting.LOG_OUTPUT));
        var _ = retention(flags);
        RetentionCheck.warning(Settings.of(flags))
                .ifPresent(text -> notes.add(new Note(Level.WARNING, "etcdmain", text)));
    }

    static String defaultDataDir(String name) {
        return name + ".etcd";
    }

    private void checkEtcdRules() throws ConflictException, FatalConfigException {
        for (var setting : List.<Setting<?>>of(
                MemberSetting.LISTEN_PEER_URLS,
                MemberSetting.LISTEN_CLIENT_URLS,
                MemberSetting.LISTEN_CLIENT_HTTP_URLS,
                MemberSetting.LISTEN_METRICS_URLS)) {
            for (var url : flags.urls(setting)) {
                if (!url.isSocketFile() && !url.host().equals("localhost") && Hosts.parseAddress(url.host()) == null) {
                    throw conflict("expected IP in URL for binding (" + url + ")");
                }
            }
        }
        for (var setting : List.of(MemberSetting.INITIAL_ADVERTISE_PEER_URLS, MemberSetting.ADVERTISE_CLIENT_URLS)) {
            for (var url : flags.urls(setting)) {
                if (url.host().isEmpty() && !url.isSocketFile()) {
                    var displayName = setting.name().replace("initial-", ""); // matches etcd's message
                    var text = displayName + " \"" + Url.join(flags.urls(setting))
                            + "\" is deprecated (unexpected empty host (" + url + "))";
                    notes.add(new Note(Level.WARNING, "embed", text));
                }
            }
        }
        boolean hasDiscoveryUrl = !flags.get(MemberSetting.DISCOVERY).isEmpty();
        boolean hasDiscoverySrv = !flags.get(MemberSetting.DISCOVERY_SRV).isEmpty();
        var state = flags.get(MemberSetting.INITIAL_CLUSTER_STATE);
        if (!List.of(NEW, EXISTING).contains(state)) {
            throw conflict("unexpected clusterState " + GoStrconv.quote(state) + ", expected new or existing");
        }
        boolean hasInitialCluster = flags.isSet(MemberSetting.INITIAL_CLUSTER)
                && !flags.get(MemberSetting.INITIAL_CLUSTER).isEmpty();
        if ((hasDiscoveryUrl && hasDiscoverySrv) || ((hasDiscoveryUrl || hasDiscoverySrv) && hasInitialCluster)) {
            throw conflict("multiple discovery or bootstrap flags are set. "
                    + "Choose one of \"initial-cluster\", \"discovery\" or \"discovery-srv\"");
        }
        checkV3Discovery(hasDiscoveryUrl || hasDiscoverySrv || hasInitialCluster);
        checkTiming(flags.get(MemberSetting.HEARTBEAT_INTERVAL), flags.get(MemberSetting.ELECTION_TIMEOUT));
        boolean mayBeProxy = flags.isChanged(MemberSetting.PROXY)
                || (hasDiscoveryUrl && !flags.isChanged(MemberSetting.DISCOVERY_FALLBACK));
        if (!fromFile
                && !mayBeProxy
                && flags.isSet(MemberSetting.LISTEN_CLIENT_URLS)
                && !flags.isSet(MemberSetting.ADVERTISE_CLIENT_URLS)) {
            throw new ConflictException(
                    "--advertise-client-urls is required when --listen-client-urls is set explicitly",
                    "When listening on specific address(es), this etcd process must advertise accessible url(s) "
                            + "to each connected client.");
        }
        checkCompactionMode();
        if (!flags.get(MemberSetting.COMPACT_HASH_CHECK_TIME).isPositive()) {
            throw conflict("--" + OldNames.nameAsGiven(flags, MemberSetting.COMPACT_HASH_CHECK_TIME.name())
                    + " must be >0 (set to " + flags.text(MemberSetting.COMPACT_HASH_CHECK_TIME) + ")");
        }
    }

    private void checkClusterCa() throws ConflictException {
        if (flags.get(MemberSetting.CLUSTER_CA).contains(FlagReader.PEM_BLOCK)) {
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

    private void checkLeaderPriority() throws ConflictException {
        long priority = flags.get(MemberSetting.LEADER_PRIORITY);
        try {
            requireValidLeaderPriority(priority);
        } catch (IllegalArgumentException e) {
            throw conflict(String.valueOf(e.getMessage()));
        }
        if (priority != 0 && !FeatureGate.FAST_FAILOVER.isEnabled(Settings.of(flags))) {
            var text = "--leader-priority has no effect with the feature gate FastFailover off, ignoring it";
            notes.add(new Note(Level.WARNING, "etcdmain", text));
        }
    }

    /// Throws [IllegalArgumentException] for a value out of range.
    static void requireValidLeaderPriority(long priority) {
        if (priority < -MAX_LEADER_PRIORITY || priority > MAX_LEADER_PRIORITY) {
            throw new IllegalArgumentException("--leader-priority=" + priority + " is out of range, expected "
                    + -MAX_LEADER_PRIORITY + " to " + MAX_LEADER_PRIORITY);
        }
    }

    private void checkV3Discovery(boolean hasOtherBootstrap) throws ConflictException {
        boolean hasEndpoints = flags.isChanged(MemberSetting.DISCOVERY_ENDPOINTS);
        if (hasEndpoints && hasOtherBootstrap) {
            throw conflict("multiple discovery or bootstrap flags are set. Choose one of "
                    + "\"initial-cluster\", \"discovery\", \"discovery-endpoints\" or \"discovery-srv\"");
        }
        if (hasEndpoints != flags.isChanged(MemberSetting.DISCOVERY_TOKEN)) {
            throw conflict("both --discovery-token and --discovery-endpoints must be set");
        }
    }

    private static void checkTiming(long heartbeatMillis, long electionMillis) throws ConflictException {
        if (heartbeatMillis == 0) {
            throw conflict("--heartbeat-interval must be >0 (set to 0ms)");
        }
        if (electionMillis == 0) {
            throw conflict("--election-timeout must be >0 (set to 0ms)");
        }
        if (Long.compareUnsigned(heartbeatMillis, MAX_ELECTION_MILLIS) > 0
                || Long.compareUnsigned(5 * heartbeatMillis, electionMillis) > 0) {
            throw conflict("--election-timeout[" + Long.toUnsignedString(electionMillis)
                    + "ms] should be at least as 5 times as --heartbeat-interval["
                    + Long.toUnsignedString(heartbeatMillis)
                    + "ms]");
        }
        if (Long.compareUnsigned(electionMillis, MAX_ELECTION_MILLIS) > 0) {
            throw conflict("--election-timeout[" + Long.toUnsignedString(electionMillis)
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
        } catch (IllegalArgumentException e) {
            throw conflict(String.valueOf(e.getMessage()));
        }
    }

    private static void checkLogOutput(String text) throws FatalConfigException {
        if (!List.of("default", "stdout", "stderr").contains(text)) {
            throw new FatalConfigException(
                    "embed",
                    "unknown log-output " + GoStrconv.quote(text)
                            + " (only supports \"default\", \"stdout\", \"stderr\")",
                    FlagReader.EXIT_PANIC);
        }
    }

    private void checkCompactionMode() throws ConflictException {
        var mode = flags.get(MemberSetting.AUTO_COMPACTION_MODE);
        if (!List.of("", PERIODIC, REVISION).contains(mode)) {
            throw conflict("unknown auto-compaction-mode " + GoStrconv.quote(mode) + ", expected periodic or revision");
        }
    }

    /// A plain number counts hours or revisions. Anything else is a duration, whose nanoseconds count revisions in
    /// revision mode. A configuration file can leave the mode empty, which means periodic. etcd before 3.6 then
    /// ignores a plain number, and its store grows to the quota.
    static Retention retention(Flags flags) throws FatalConfigException {
        var mode = flags.get(MemberSetting.AUTO_COMPACTION_MODE);
        var text = flags.get(MemberSetting.AUTO_COMPACTION_RETENTION);
        var number = FlagValues.parseDecimal(text);
        long value;
        if (text.isEmpty() || (number.isPresent() && number.getAsLong() >= 0)) {
            value = number.orElse(0);
            if (!mode.equals(REVISION)) {
                if (value > MAX_HOURS && mode.equals(PERIODIC)) {
                    throw new FatalConfigException("--auto-compaction-retention=" + text
                            + " is too long, expected at most " + MAX_HOURS + " hours");
                }
                value = TimeUnit.HOURS.toNanos(Math.min(value, MAX_HOURS));
            }
        } else {
            try {
                value = FlagValues.parseDurationNanos(text);
            } catch (BadLiteral e) {
                throw new FatalConfigException("error parsing CompactionRetention: " + e.getMessage());
            }
        }
        // With a negative period, etcd compacts in a busy loop. With a negative count, it never compacts.
        if (value < 0 && !mode.equals(REVISION)) {
            throw new FatalConfigException(
                    "--auto-compaction-retention=" + text + " is negative, expected 0 (keep all) or more");
        }
        if (value <= 0) {
            return Retention.ALL;
        }
        return mode.equals(REVISION) ? new Retention.Revisions(value) : new Retention.Period(value);
    }

    private void rejectUnsupported() throws FatalConfigException {
        for (var spec : flags.specs()) {
            if (flags.isChanged(spec.name()) && !spec.isSupported()) {
                throw new FatalConfigException("--" + spec.name() + "=" + flags.text(spec.name())
                        + " is not supported by this version, leave it at its default "
                        + GoStrconv.quote(spec.defaultValue()));
            }
        }
        var interval = MemberSetting.CORRUPT_CHECK_TIME;
        if (flags.get(interval).isNegative()) {
            throw new FatalConfigException("--" + OldNames.nameAsGiven(flags, interval.name()) + "="
                    + flags.text(interval) + " is negative, expected 0s (never) or more");
        }
        for (var setting : List.<Setting<?>>of(
                MemberSetting.BACKEND_BATCH_INTERVAL,
                MemberSetting.BACKEND_BATCH_LIMIT,
                MemberSetting.COMPACTION_BATCH_LIMIT,
                MemberSetting.COMPACTION_SLEEP_INTERVAL)) {
            if (flags.text(setting).matches("-.*[1-9].*")) {
                throw new FatalConfigException("--" + OldNames.nameAsGiven(flags, setting.name()) + "="
                        + flags.text(setting) + " is negative, expected 0 (the default) or more");
            }
        }
        checkAtMost(MemberSetting.MAX_TXN_OPS, Integer.MAX_VALUE);
        checkAtMost(MemberSetting.MAX_REQUEST_BYTES, MAX_REQUEST_BYTES);
    }

    private void warnAboutIgnoredFlags() {
        for (var spec : flags.specs()) {
            if (spec.support() == FlagSpec.Support.IGNORED && flags.isChanged(spec.name())) {
                var text =
                        "--" + OldNames.nameAsGiven(flags, spec.name()) + " has no effect in this version, ignoring it";
                notes.add(new Note(Level.WARNING, "etcdmain", text));
            }
        }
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
}
