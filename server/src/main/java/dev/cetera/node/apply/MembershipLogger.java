package dev.cetera.node.apply;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Logs changes to the membership and the cluster version with etcd's messages. Immutable.
public final class MembershipLogger {
    private static final Log LOG = Log.of("etcdserver/membership");
    private static final Log API_LOG = Log.of("etcdserver/api");

    private final String clusterId;
    private final long memberId;
    private final Supplier<Version> release;

    public MembershipLogger(long clusterId, long memberId, Supplier<Version> release) {
        this.memberId = memberId;
        this.release = release;
        this.clusterId = MemberId.text(clusterId);
    }

    /// Logs the members and cluster version loaded from a snapshot.
    public void logLoaded(Membership membership) {
        for (var member : membership.members()) {
            LOG.info(addedMessage(member) + " from store");
        }
        var version = membership.version();
        if (version != null) {
            LOG.info(
                    "set the cluster version to " + version.shortText() + " from store",
                    versionEvent("set cluster version from store", version));
            logCapabilities(version);
        }
    }

    /// Logs the changes made by one entry.
    void logChanges(Membership before, Membership after) {
        for (var member : after.members()) {
            var previous = before.member(member.id());
            if (previous == null) {
                LOG.info(addedMessage(member), event("added member").withId("added-peer-id", member.id()));
            } else if (!previous.peerUrls().equals(member.peerUrls())) {
                LOG.notice("updated member " + MemberId.text(member.id()) + " " + formatPeerUrls(member)
                        + " in cluster " + clusterId);
            }
        }
        for (var member : before.members()) {
            if (after.member(member.id()) == null) {
                LOG.info(
                        "removed member " + MemberId.text(member.id()) + " from cluster " + clusterId,
                        event("removed member").withId("removed-remote-peer-id", member.id()));
            }
        }
        logVersionChange(before.version(), after.version());
        var target = after.downgradeTarget();
        if (target != null && target.equals(after.version()) && !target.equals(before.version())) {
            LOG.info(
                    "The server is ready to downgrade to " + target.shortText(),
                    LogEvent.of("The server is ready to downgrade")
                            .with("target-version", target.text())
                            .with("server-version", release.get().text()));
        }
    }

    private void logVersionChange(@Nullable Version before, @Nullable Version after) {
        if (after == null || after.equals(before)) {
            return;
        }
        if (before == null) {
            LOG.log(
                    LogLevel.NOTICE,
                    "set the initial cluster version to " + after.shortText(),
                    event("set initial cluster version").with("cluster-version", after.shortText()));
        } else {
            LOG.log(
                    LogLevel.NOTICE,
                    "updated the cluster version from " + before.shortText() + " to " + after.shortText(),
                    event("updated cluster version")
                            .with("from", before.shortText())
                            .with("to", after.shortText()));
        }
        logCapabilities(after);
        if (Feature.JSON_LOG_BY_DEFAULT.in(release.get())) { // the text format of 3.3 has no such line
            LOG.info(
                    "cluster version is updated to " + after.shortText(),
                    versionEvent("cluster version is updated", after));
        }
    }

    private static void logCapabilities(Version version) {
        API_LOG.info(
                "enabled capabilities for version " + version.shortText(),
                versionEvent("enabled capabilities for version", version));
    }

    private static LogEvent versionEvent(String message, Version version) {
        return LogEvent.of(message).with("cluster-version", version.shortText());
    }

    private LogEvent event(String message) {
        return LogEvent.of(message).with("cluster-id", clusterId).withId("local-member-id", memberId);
    }

    private String addedMessage(Member member) {
        return "added member " + MemberId.text(member.id()) + " " + formatPeerUrls(member) + " to cluster " + clusterId;
    }

    private static String formatPeerUrls(Member member) {
        return "[" + String.join(" ", member.peerUrls()) + "]";
    }
}
