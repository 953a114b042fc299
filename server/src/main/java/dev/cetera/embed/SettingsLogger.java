package dev.cetera.embed;

import dev.cetera.config.Clustering;
import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.ReleaseDefaults;
import dev.cetera.config.Retention;
import dev.cetera.config.Settings;
import dev.cetera.config.Url;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.version.Feature;
import dev.cetera.version.Product;
import dev.cetera.version.Version;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/// Logs the settings in effect as etcd does: the warnings about deprecated flags, and `starting an etcd server`.
/// Tokens and credentials are left out. Stateless.
final class SettingsLogger {
    private static final Log LOG = Log.of("embed");
    private static final Log MEMBER_LOG = Log.of("etcdserver");

    private SettingsLogger() {}

    /// Logs the main settings one to a line, before the data directory is opened.
    static void logSummary(Config config, Version release) {
        var raft = config.raft();
        MEMBER_LOG.info("name = " + config.name());
        MEMBER_LOG.info("data dir = " + config.dataDir());
        MEMBER_LOG.info("member dir = " + Path.of(config.dataDir(), "member"));
        if (config.walDir() != null) {
            MEMBER_LOG.info("dedicated WAL dir = " + config.walDir());
        }
        MEMBER_LOG.info("heartbeat = " + raft.heartbeatMillis() + "ms");
        MEMBER_LOG.info("election = " + raft.electionMillis() + "ms");
        MEMBER_LOG.info("snapshot count = "
                + Long.toUnsignedString(
                        new ReleaseDefaults(config.settings(), release).snapshotCount(raft.snapshotCount())));
        MEMBER_LOG.info("advertise client URLs = " + join(config.addresses().advertiseClient()));
        if (DiskMember.isNew(config) && config.clustering().beginning() == Clustering.Beginning.FOUND) {
            MEMBER_LOG.info(
                    "initial advertise peer URLs = " + join(config.addresses().advertisePeer()));
            MEMBER_LOG.info("initial cluster = " + config.bootstrap().initialCluster());
        }
    }

    private static String join(List<Url> urls) {
        return String.join(",", urls.stream().map(Url::toString).toList());
    }

    /// @param initialized whether the member had a WAL before this start
    static void log(Config config, Version release, boolean initialized) {
        if (Feature.DEPRECATED_FLAG_WARNINGS.in(release)) {
            warnAboutDeprecatedFlags(config.settings(), release);
        }
        LOG.info("starting an etcd server", event(config, release).with("member-initialized", initialized));
    }

    private static void warnAboutDeprecatedFlags(Settings settings, Version release) {
        if (settings.isSet(MemberSetting.MAX_SNAPSHOTS)) {
            LOG.warning("--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.");
        }
        if (!settings.isSet(MemberSetting.V2_DEPRECATION)) {
            return;
        }
        LOG.warning("--v2-deprecation is deprecated and scheduled for removal in v3.8."
                + " The default value is enforced, ignoring user input.");
        if (settings.get(MemberSetting.V2_DEPRECATION).equals("not-yet")) {
            LOG.warning("etcd " + release.shortText() + " would not start with this flag (invalid value \"not-yet\""
                    + " for flag -v2-deprecation: invalid value \"not-yet\"); remove it before a rollback");
        }
    }

    private static LogEvent event(Config config, Version release) {
        var settings = config.settings();
        var defaults = new ReleaseDefaults(settings, release);
        var clustering = config.clustering();
        var retention = config.retention();
        var raft = config.raft();
        var addresses = config.addresses();
        var web = config.web();
        var walDir = Objects.requireNonNullElse(config.walDir(), "");
        return LogEvent.of("starting an etcd server")
                .with("etcd-version", release.text())
                .with("git-sha", Product.commit())
                .with("name", config.name())
                .with("data-dir", config.dataDir())
                .with("wal-dir", walDir)
                .with("wal-dir-dedicated", walDir)
                .with("member-dir", Path.of(config.dataDir(), "member").toString())
                .with("force-new-cluster", clustering.restart() == Clustering.Restart.ALONE)
                .withDuration("heartbeat-interval", TimeUnit.MILLISECONDS.toNanos(raft.heartbeatMillis()))
                .withDuration("election-timeout", TimeUnit.MILLISECONDS.toNanos(raft.electionMillis()))
                .with("initial-election-tick-advance", raft.tickAdvance() == Config.TickAdvance.FAST_FORWARD)
                .with("snapshot-count", defaults.snapshotCount(raft.snapshotCount()))
                .with("max-wals", raft.maxWalFiles())
                .with("max-snapshots", raft.maxSnapshotFiles())
                .with("snapshot-catchup-entries", settings.get(MemberSetting.SNAPSHOT_CATCHUP_ENTRIES))
                .with("initial-advertise-peer-urls", addresses.advertisePeer())
                .with("listen-peer-urls", addresses.listenPeer())
                .with("advertise-client-urls", addresses.advertiseClient())
                .with("listen-client-urls", addresses.listenClient())
                .with("listen-metrics-urls", addresses.listenMetrics())
                .with("cors", web.origins())
                .with("host-whitelist", web.hosts())
                .with("initial-cluster", config.bootstrap().initialCluster())
                .with("initial-cluster-state", clustering.beginning() == Clustering.Beginning.JOIN ? "existing" : "new")
                .with("quota-backend-bytes", DiskMember.memberConfig(config).reportedQuotaBytes())
                .with("max-request-bytes", config.limits().maxRequestBytes())
                .with("max-concurrent-streams", settings.get(MemberSetting.MAX_CONCURRENT_STREAMS))
                .with("pre-vote", defaults.preVote(clustering.preVote()))
                .with("auto-compaction-mode", retention instanceof Retention.Revisions ? "revision" : "periodic")
                .withDuration(
                        "auto-compaction-retention",
                        switch (retention) {
                            case Retention.All _ -> 0;
                            case Retention.Period(long nanos) -> nanos;
                            case Retention.Revisions(long count) -> count; // etcd logs it as nanoseconds too
                        })
                .with("initial-corrupt-check", clustering.initialCheck())
                .withDuration("corrupt-check-time-interval", clustering.checkIntervalNanos())
                .with("max-learners", settings.get(MemberSetting.MAX_LEARNERS))
                .with("v2-deprecation", v2DeprecationStage(settings, release));
    }

    /// Returns the stage in effect: a release without the v2 API is at `write-only`, whatever the flag says.
    private static String v2DeprecationStage(Settings settings, Version release) {
        var flag = settings.get(MemberSetting.V2_DEPRECATION);
        return Feature.V2_API.in(release) || flag.equals("write-only-skip-check") ? flag : "write-only";
    }
}
