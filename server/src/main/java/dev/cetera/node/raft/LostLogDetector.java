package dev.cetera.node.raft;

import dev.cetera.cluster.MemberId;
import dev.cetera.node.StartException;
import dev.cetera.raft.Message;
import dev.cetera.raft.Raft;
import dev.cetera.raft.StepError;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Stops a member that has lost entries it once acknowledged, because its directory was emptied or replaced by an old
/// copy. The leader never sends those entries again, and the member may also have forgotten its vote.
///
/// The evidence is a heartbeat whose commit index lies beyond the log. A stray message must not stop a member, so such
/// heartbeats have to continue for several ticks without a valid one in between.
///
/// Confined to the "raft" loop.
final class LostLogDetector {
    private static final int CONFIRMATION_TICKS = 3;

    /// The first heartbeat beyond the log since the last valid one.
    private Message.@Nullable Heartbeat suspectHeartbeat;

    private long ticksSinceFirst;
    private Message.@Nullable Heartbeat confirmingHeartbeat;

    void tick() {
        ticksSinceFirst++;
    }

    /// Records the result of stepping a message.
    ///
    /// @param error why raft rejected the message, or null if it did not
    void onStepped(Message message, @Nullable StepError error) {
        if (!(message instanceof Message.Heartbeat heartbeat)) {
            return;
        }
        if (error == null) {
            suspectHeartbeat = null;
        } else if (error.reason() == StepError.Reason.COMMIT_OUT_OF_RANGE) {
            if (suspectHeartbeat == null
                    || suspectHeartbeat.from() != heartbeat.from()
                    || suspectHeartbeat.term() != heartbeat.term()) {
                suspectHeartbeat = heartbeat;
                ticksSinceFirst = 0;
            } else if (ticksSinceFirst >= CONFIRMATION_TICKS) {
                confirmingHeartbeat = heartbeat;
            }
        }
    }

    /// Throws if the loss is confirmed.
    ///
    /// @throws IOException if the raft log was lost
    void check(Raft raft) throws IOException {
        if (confirmingHeartbeat != null) {
            throw StartException.damaged("this member's raft log was lost or truncated: it ends at index "
                    + raft.lastIndex()
                    + ", but leader " + MemberId.text(confirmingHeartbeat.from()) + " has its acknowledgement of index "
                    + confirmingHeartbeat.commit() + "; remove the member ('member remove "
                    + MemberId.text(confirmingHeartbeat.to())
                    + "'), delete its data, and add it again ('member add')");
        }
    }
}
