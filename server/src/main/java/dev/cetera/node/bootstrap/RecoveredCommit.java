package dev.cetera.node.bootstrap;

import dev.cetera.apply.StateMachine;
import dev.cetera.apply.StoredCluster;
import dev.cetera.raft.HardState;
import dev.cetera.raft.RecoveredState;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.List;

/// Raises the commit index of a member that starts from its backend's membership to that backend's index. A power loss
/// can leave the WAL's commit index behind it. The member can send no snapshot until it has applied that far, and as
/// the leader it may never do so: its next commit may need the peer that waits for the snapshot. Stateless.
final class RecoveredCommit {
    private RecoveredCommit() {}

    static RecoveredState raise(Wal wal, RecoveredState recovered, StateMachine machine) throws IOException {
        long index = machine.membershipIndex();
        var state = ForceNewCluster.lastState(recovered);
        if (index <= state.commit()) {
            return recovered;
        }
        long term;
        try (var file = machine.backend().snapshot()) {
            term = new StoredCluster(file).term();
        }
        // etcd applies entries before it has stored them, so its WAL may have others at their indexes.
        if (recovered.entries().stream().noneMatch(entry -> entry.index() == index && entry.term() == term)) {
            return recovered;
        }
        var raised = new HardState(state.term(), state.vote(), index);
        wal.append(raised, List.of());
        wal.sync();
        return new RecoveredState(
                raised, recovered.snapshot(), recovered.evicted(), recovered.entries(), recovered.applied());
    }
}
