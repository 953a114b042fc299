package dev.cetera.node.task;

import dev.cetera.apply.StateMachine;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.release.PeerReleases;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Feature;
import java.util.function.Supplier;

/// Proposes, on the leader, the expiry of v2 keys, which clients of etcd members may have set with a TTL. All members
/// delete them at the same log entry.
///
/// Confined to the thread that runs the periodic sweep.
final class V2KeyExpiry {
    private final StateMachine machine;
    private final TimeSource time;
    private final Supplier<Status> status;
    private final Proposer proposer;
    private final PeerReleases peerReleases;

    V2KeyExpiry(
            StateMachine machine,
            TimeSource time,
            Supplier<Status> status,
            Proposer proposer,
            PeerReleases peerReleases) {
        this.peerReleases = peerReleases;
        this.machine = machine;
        this.time = time;
        this.status = status;
        this.proposer = proposer;
    }

    /// Proposes a v2 SYNC if any key has expired. Called every 500 ms, as in etcd, which also proposes one before
    /// any key has expired.
    void check() {
        long now = time.unixNanos();
        if (status.get().role() == Role.LEADER
                && machine.hasExpiredV2Keys(now)
                && peerReleases.refresh().isDone()
                && !peerReleases.anyEtcdHas(Feature.CRASHES_AT_V2_REQUESTS)) {
            proposer.proposeV2Internal(id -> V2Store.sync(id, now));
        }
    }
}
