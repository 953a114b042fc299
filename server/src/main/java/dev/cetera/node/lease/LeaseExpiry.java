package dev.cetera.node.lease;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.apply.Alarms;
import dev.cetera.lease.Lessor;
import dev.cetera.logs.Log;
import dev.cetera.logs.WarningLimit;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Callback;
import dev.cetera.node.raft.Proposer;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Proposes the revocation of leases that have expired by the leader's clock.
///
/// A member that resumes after a pause may still act as the leader of a past term and consider leases expired that were
/// renewed with another leader. Each revocation is therefore valid only in the term whose first entry made this member
/// the lease primary. It either enters the log of that term's leader, where it commits only if there has been no other
/// leader since, or it is dropped.
///
/// Thread-safe: uses atomics and a concurrent set.
public final class LeaseExpiry {
    /// The maximum number of revocations in flight.
    private static final int MAX_REVOKING = 1_000;

    private static final Log LOG = Log.of("etcdserver");

    private final Lessor lessor;
    private final Alarms alarms;
    private final Proposer proposer;
    private final TimeSource time;
    private final Metrics metrics;
    private final WarningLimit failureWarnings = new WarningLimit(1, 1);

    /// Expired leases whose revocation is in flight.
    private final Set<Long> revoking = ConcurrentHashMap.newKeySet();

    /// The term in which this member is the lease primary, or 0 if it is not.
    private volatile long term;

    public LeaseExpiry(Lessor lessor, Alarms alarms, Proposer proposer, TimeSource time, Metrics metrics) {
        this.lessor = lessor;
        this.alarms = alarms;
        this.proposer = proposer;
        this.time = time;
        this.metrics = metrics;
    }

    /// Records that this member has become the lease primary in a new term.
    public void onPromoted(long newTerm) {
        term = newTerm;
    }

    /// Records that this member is no longer the lease primary.
    public void onDemoted() {
        term = 0;
    }

    public void revokeExpired(long nowNanos) {
        long primaryTerm = term;
        // Under the CORRUPT alarm every revocation would be replicated and then rejected at apply time.
        if (primaryTerm == 0 || alarms.isActive(AlarmType.CORRUPT)) {
            return;
        }
        // Leases whose revocation is in flight are returned again, and come first except for leases that were held.
        int limit = Math.min(Lessor.EXPIRED_PER_CHECK + revoking.size(), MAX_REVOKING);
        for (long leaseId : lessor.beginRevocations(nowNanos, limit)) {
            if (revoking.size() < MAX_REVOKING && revoking.add(leaseId)) {
                revoke(leaseId, primaryTerm);
            }
        }
    }

    private void revoke(long leaseId, long primaryTerm) {
        var request = InternalRaftRequest.newBuilder()
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(leaseId));
        proposer.propose(request, primaryTerm, new Callback<>() {
            @Override
            public void onSuccess(Outcome<?> outcome) {
                if (outcome instanceof Outcome.Refused<?>(var applyError) && applyError != Refusal.LEASE_NOT_FOUND) {
                    // Authentication was enabled in the meantime. The next check proposes the revocation as root.
                    onError(applyError);
                    return;
                }
                revoking.remove(leaseId);
                metrics.server.leaseExpired.increment();
            }

            @Override
            public void onError(Refusal refusal) {
                revoking.remove(leaseId);
                logFailure(leaseId, refusal);
            }
        });
    }

    private void logFailure(long leaseId, Refusal refusal) {
        // While this member is behind, every revocation fails on every check.
        if (failureWarnings.admit(time.nanos())) {
            LOG.warning("failed to revoke " + HexFormat.of().toHexDigits(leaseId) + " (\"" + refusal.text() + "\")");
        }
    }
}
