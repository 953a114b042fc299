package dev.cetera.node.bootstrap;

import dev.cetera.cluster.Member;
import dev.cetera.raft.ConfChange;
import dev.cetera.recovery.LogStatus;
import dev.cetera.version.Version;
import java.util.List;

/// The identity and first log entries of a member without data.
///
/// @param bootstrapChanges the membership changes that start every initial member's log; empty for a joining member
/// @param remotes the members of a running cluster, which are not yet in this member's log
/// @param release the release that it presents until it has caught up
record InitialState(
        long memberId, long clusterId, List<ConfChange> bootstrapChanges, List<Member> remotes, Version release) {
    InitialState {
        bootstrapChanges = List.copyOf(bootstrapChanges);
        remotes = List.copyOf(remotes);
    }

    /// Returns what is known of the ID's past. The only initial member has no peer that could know more.
    LogStatus.State logState() {
        if (remotes.stream().anyMatch(member -> member.id() == memberId && member.hasRun())) {
            return LogStatus.State.LOST;
        }
        return bootstrapChanges.size() == 1 ? LogStatus.State.COMPLETE : LogStatus.State.NEW;
    }
}
