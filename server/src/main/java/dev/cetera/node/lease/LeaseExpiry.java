package dev.cetera.node.lease;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.apply.Alarms;
import dev.cetera.lease.Lessor;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Callback;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.spi.NodeMetrics;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Proposes the revocation of leases that have expired by the leader's clock.
///
/// A member that resumes after a pause may still act as the leader of a past term and consider leases expired that were
/// renewed with another leader. Each revocation is therefore valid only in the term whose first entry made this member
/// the lease primary. It either enters the log of that term's leader, where it commits only if there has been no other
/// leader since, or it is dropped.
///
/// Thread-safe: uses atomics and a concurrent set.
public final class LeaseExpiry {
    /// Revocations of ended leases on their way at once.
    private static final int MAX_REVOKING = 1_000;

    /// Between two lines about revocations that failed: while this member is behind all of them do, at each check.
    private static final long FAILURES_APART_NANOS = 1_000_000_000L;

    private static final Log LOG = Log.of("etcdserver");

    private final Lessor lessor;
    private final Alarms alarms;
    private final Proposer proposer;
    private final TimeSource time;
    private final NodeMetrics nodeMetrics;
    private final AtomicLong nextFailureNanos;

    /// Ended leases whose revocation is on its way.
    private final Set<Long> revoking = ConcurrentHashMap.newKeySet();

    /// In which this member counts down; 0 when it does not.
    private volatile long term;

    public LeaseExpiry(Lessor lessor, Alarms alarms, Proposer proposer, TimeSource time, NodeMetrics nodeMetrics) {
        this.lessor = lessor;
        this.alarms = alarms;
        this.proposer = proposer;
        this.time = time;
        this.nodeMetrics = nodeMetrics;
        this.nextFailureNanos = new AtomicLong(time.nanos());
    }

    /// This member has become the leader of a term, and counts down from now on.
    public void promoted(long newTerm) {
        term = newTerm;
    }

    /// This member has stopped counting down.
    public void demoted() {
        term = 0;
    }

    public void revokeEnded(long nowNanos) {
        long current = term;
        // Under the alarm every revocation is refused, but only when it has gone through the log.
        if (current == 0 || alarms.raised(AlarmType.CORRUPT)) {
            return;
        }
        // Those on their way are named again, and come first but for leases that were held.
        int most = Math.min(Lessor.EXPIRED_PER_CHECK + revoking.size(), MAX_REVOKING);
        for (long lease : lessor.endAt(nowNanos, most)) {
            if (revoking.size() < MAX_REVOKING && revoking.add(lease)) {
                revoke(lease, current);
            }
        }
    }

    private void revoke(long lease, long inTerm) {
        var request = InternalRaftRequest.newBuilder()
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease));
        proposer.propose(request, inTerm, new Callback<>() {
            @Override
            public void done(Outcome<? extends Message> outcome) {
                if (outcome instanceof Outcome.Refused<? extends Message>(var why) && why != Refusal.LEASE_NOT_FOUND) {
                    // Access control was turned on meanwhile, and the next check proposes it on root's account.
                    refused(why);
                    return;
                }
                revoking.remove(lease);
                nodeMetrics.leaseExpired();
            }

            @Override
            public void refused(Refusal why) {
                revoking.remove(lease);
                tellOfFailure(lease, why);
            }
        });
    }

    private void tellOfFailure(long lease, Refusal why) {
        long now = time.nanos();
        long next = nextFailureNanos.get();
        if (now - next >= 0 && nextFailureNanos.compareAndSet(next, now + FAILURES_APART_NANOS)) {
            LOG.warning("failed to revoke " + HexFormat.of().toHexDigits(lease) + " (\"" + why.text() + "\")");
        }
    }
}
