package dev.cetera.node.task;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.loop.RetryGuard;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.release.PeerReleases;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.raft.Status;
import dev.cetera.version.Feature;
import dev.cetera.version.PresentedRelease;
import dev.cetera.version.Releases;
import dev.cetera.version.VersionPolicy;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Proposes this member's name and client URLs at every start, and retries until they are applied. The member may then
/// serve clients, because it has applied everything committed earlier. A new cluster agrees on its version first,
/// because that determines which requests are allowed.
///
/// From then on the member presents the release of its cluster.
///
/// Thread-safe.
final class AttributePublisher {
    private static final Log LOG = Log.of("etcdserver");

    private final MemberConfig config;
    private final long memberId;
    private final long clusterId;
    private final TimeSource time;
    private final Supplier<Status> status;
    private final Supplier<Membership> members;
    private final Proposer proposer;
    private final Consumer<Callback<Long>> linearize;
    private final PresentedRelease release;
    private final PeerReleases peerReleases;
    private final Runnable publishedCallback;
    private final RetryGuard retryGuard = new RetryGuard();

    /// Allows one warning for each request timeout in which no attempt is possible. etcd's attempts time out then.
    private final RetryGuard waitWarningGuard = new RetryGuard();

    private volatile boolean isPublished;

    /// Whether this member has applied everything that was committed at some moment after its start.
    private volatile boolean caughtUp;

    /// Whether an attempt may have reached the log.
    private volatile boolean proposed;

    /// Creates the publisher.
    ///
    /// @param publishedCallback called once, when the attributes are applied
    AttributePublisher(
            MemberConfig config,
            long memberId,
            long clusterId,
            TimeSource time,
            Supplier<Status> status,
            Supplier<Membership> members,
            Proposer proposer,
            Consumer<Callback<Long>> linearize,
            PeerReleases peerReleases,
            PresentedRelease release,
            Runnable publishedCallback) {
        this.config = config;
        this.memberId = memberId;
        this.clusterId = clusterId;
        this.time = time;
        this.status = status;
        this.members = members;
        this.proposer = proposer;
        this.linearize = linearize;
        this.peerReleases = peerReleases;
        this.release = release;
        this.publishedCallback = publishedCallback;
        var _ = waitWarningGuard.tryBegin(time.nanos(), config.requestTimeoutNanos());
    }

    boolean isPublished() {
        return isPublished;
    }

    void publishIfNeeded() {
        if (isPublished) {
            return;
        }
        if (status.get().leader() == 0 || members.get().version() == null) {
            if (waitWarningGuard.tryBegin(time.nanos(), config.requestTimeoutNanos())) {
                logFailure(Refusal.TIMED_OUT);
            }
            return;
        }
        if (!retryGuard.tryBegin(time.nanos(), config.requestTimeoutNanos())) {
            return;
        }
        // Catch up first: the release, and with it the entry format that all members can read, may have changed while
        // this member was down.
        if (caughtUp) {
            publish();
            return;
        }
        linearize.accept(attemptCallback(() -> {
            caughtUp = true;
            followCluster();
            // What clients may propose can depend on the releases of the other members.
            var _ = peerReleases.refresh().thenRun(this::publish);
        }));
    }

    /// Presents the release of the cluster version once this member has caught up. During replay or catch-up it
    /// passes through obsolete versions, and a leader that saw one could lower the cluster version to it.
    synchronized void followCluster() {
        if (caughtUp) {
            var usable = Releases.presentedAt(peerReleases.usableVersion(release.get()), release.get());
            release.set(Releases.presentedAt(members.get().version(), usable));
        }
    }

    /// While the cluster version is undecided, presents no later release than the etcd members have. Its rules for
    /// certificates could keep an etcd leader from reading this member's version, and so from ever deciding.
    void followEtcdMembers() {
        if (!VersionPolicy.isDecided(members.get().version())) {
            var _ = peerReleases.refresh();
            followCluster();
        }
    }

    /// Returns the callback for one attempt. The next sweep retries a failed attempt.
    private <T> Callback<T> attemptCallback(Runnable onSuccess) {
        return new Callback<>() {
            @Override
            public void onSuccess(T result) {
                onSuccess.run();
            }

            @Override
            public void onError(Refusal error) {
                logFailure(error);
                retryGuard.end();
            }
        };
    }

    private void publish() {
        var attributes = new Member.Attributes(config.name(), config.clientUrls());
        proposed = true;
        proposer.proposeInternal(Members.publishV3(memberId, attributes), attemptCallback(this::onPublished));
    }

    /// Handles a membership loaded from a snapshot, which may already contain this member's published attributes.
    void onMembershipLoaded(Membership members) {
        var self = members.member(memberId);
        if (proposed
                && self != null
                && self.attributes().equals(new Member.Attributes(config.name(), config.clientUrls()))) {

            onPublished();
        }
    }

    private void onPublished() {
        if (!isPublished) {
            isPublished = true;
            caughtUp = true;
            followCluster();
            logPublished();
            PeerUrlCheck.warnIfMoved(config, members.get().member(memberId));
            publishedCallback.run();
        }
    }

    private String attributesText() {
        return "{Name:" + config.name() + " ClientURLs:[" + String.join(" ", config.clientUrls()) + "]}";
    }

    private void logFailure(Refusal error) {
        if (!isPublished && error != Refusal.STOPPED) {
            LOG.log(
                    LogLevel.WARNING,
                    "publish error: " + error.text(),
                    LogEvent.of("failed to publish local member to cluster through raft")
                            .withId("local-member-id", memberId)
                            .with("local-member-attributes", attributesText())
                            .withDuration("publish-timeout", config.requestTimeoutNanos())
                            .with("caught-up", caughtUp)
                            .with("error", error.text()));
        }
    }

    private void logPublished() {
        var attributes = attributesText();
        var event = LogEvent.of("published local member to cluster through raft")
                .withId("local-member-id", memberId)
                .with("local-member-attributes", attributes);
        if (!Feature.V3_MEMBERSHIP_ENTRIES.in(release.get())) {
            event = event.with("request-path", "/0/members/" + MemberId.text(memberId) + "/attributes");
        }
        LOG.info(
                "published " + attributes + " to cluster " + MemberId.text(clusterId),
                event.withId("cluster-id", clusterId).withDuration("publish-timeout", config.requestTimeoutNanos()));
    }
}
