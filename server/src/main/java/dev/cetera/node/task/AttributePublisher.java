package dev.cetera.node.task;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.logs.Log;
import dev.cetera.loop.RetryGuard;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.raft.Status;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// Proposes this member's name and client URLs at every start, and retries until they are applied. The member may then
/// serve clients, because it has applied everything committed earlier. A new cluster agrees on its version first,
/// because that determines which requests are allowed.
///
/// Thread-safe: uses atomics.
final class AttributePublisher {
    private static final Log LOG = Log.of("etcdserver");

    private final MemberConfig config;
    private final long memberId;
    private final long clusterId;
    private final TimeSource time;
    private final Supplier<Status> status;
    private final Supplier<Membership> members;
    private final Proposer proposer;
    private final Runnable published;
    private final RetryGuard retryGuard = new RetryGuard();

    /// Of the attempt under way; 0 for none.
    private final AtomicLong requestId = new AtomicLong();

    private volatile boolean known;

    /// @param published told once
    AttributePublisher(
            MemberConfig config,
            long memberId,
            long clusterId,
            TimeSource time,
            Supplier<Status> status,
            Supplier<Membership> members,
            Proposer proposer,
            Runnable published) {
        this.config = config;
        this.memberId = memberId;
        this.clusterId = clusterId;
        this.time = time;
        this.status = status;
        this.members = members;
        this.proposer = proposer;
        this.published = published;
    }

    void unlessKnown() {
        if (known
                || status.get().leader() == 0
                || members.get().version() == null
                || !retryGuard.begin(time.nanos(), config.requestTimeoutNanos())) {
            return;
        }
        var attributes = new Member.Attributes(config.name(), config.clientUrls());
        proposer.legacy(id -> {
            requestId.set(id);
            return Members.publish(id, memberId, attributes);
        });
    }

    /// A request of the v2 API was applied.
    void applied(long id) {
        if (id != 0 && requestId.compareAndSet(id, 0)) {
            known();
        }
    }

    /// The membership came as a whole, perhaps with what this member has published in it.
    void loaded(Membership members) {
        var self = members.member(memberId);
        if (requestId.get() != 0
                && self != null
                && self.attributes().equals(new Member.Attributes(config.name(), config.clientUrls()))) {
            requestId.set(0);
            known();
        }
    }

    private void known() {
        if (!known) {
            known = true;
            LOG.info("published {Name:" + config.name() + " ClientURLs:[" + String.join(" ", config.clientUrls())
                    + "]} to cluster " + MemberId.text(clusterId));
            PeerUrlCheck.warnIfMoved(config, members.get().member(memberId));
            published.run();
        }
    }
}
