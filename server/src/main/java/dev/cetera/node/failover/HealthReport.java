package dev.cetera.node.failover;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What a member reports to its peers several times in an election timeout. Immutable.
///
/// The encoding is a byte of flags, the lists, each as a count byte and 8-byte IDs, 4 bytes of timeout, and the
/// [Candidacy]. Further bytes are ignored.
///
/// @param isServing whether it is in contact with a leader, or leads a quorum
/// @param canLead whether it would serve promptly as the leader
/// @param isCommitBlocked whether it is a leader that can commit nothing
/// @param isReady whether it assesses itself as ready
/// @param isUnreliable whether one of its disks is too slow or stays full
/// @param hasOneUnreadyAtMost whether it is ready, and all its peers but one report that they are and have
///     acknowledged its latest entries in time
/// @param heard the peers from which it receives messages
/// @param connected those of them that also receive its own
/// @param stalled the members that it has itself observed to make no entries durable
/// @param linkTimeoutMillis its own [Thresholds#linkTimeout], which spans two of its reports
record HealthReport(
        boolean isServing,
        boolean canLead,
        boolean isCommitBlocked,
        boolean isReady,
        boolean isUnreliable,
        boolean hasOneUnreadyAtMost,
        List<Long> heard,
        List<Long> connected,
        List<Long> stalled,
        int linkTimeoutMillis,
        Candidacy candidacy) {
    /// What a leader needs to prefer a member. It is encoded as a byte of priority and the list.
    ///
    /// @param priority its `--leader-priority`
    /// @param isStopping whether it has begun to stop; encoded among the flags
    /// @param wouldHandOver see [DiskHandover#wasDueLately]; encoded among the flags
    /// @param unlinked the peers to whose URLs it has no connection. Only this shows its links to etcd members,
    ///     which are silent towards a follower. Empty while all priorities are equal.
    record Candidacy(int priority, boolean isStopping, boolean wouldHandOver, List<Long> unlinked) {}

    /// The number of peers whose IDs fit a message three times. The heard and the unlinked peers share one third.
    static final int MAX_PEERS = 40;

    private static final int SERVING = 1;
    private static final int CAN_LEAD = 2;
    private static final int COMMIT_BLOCKED = 4;
    private static final int READY = 8;
    private static final int UNRELIABLE = 16;
    private static final int ONE_UNREADY_AT_MOST = 32;
    private static final int STOPPING = 64;
    private static final int WOULD_HAND_OVER = 128;

    /// Returns whether the sender of this report is connected to all other `members`.
    boolean reaches(long sender, List<Long> members) {
        return members.stream().allMatch(id -> id == sender || connected.contains(id));
    }

    byte[] encode() {
        int idCount = heard.size()
                + connected.size()
                + stalled.size()
                + candidacy.unlinked().size();
        var out = ByteBuffer.allocate(10 + Long.BYTES * idCount);
        out.put((byte) ((isServing ? SERVING : 0)
                | (canLead ? CAN_LEAD : 0)
                | (isCommitBlocked ? COMMIT_BLOCKED : 0)
                | (isReady ? READY : 0)
                | (isUnreliable ? UNRELIABLE : 0)
                | (hasOneUnreadyAtMost ? ONE_UNREADY_AT_MOST : 0)
                | (candidacy.isStopping() ? STOPPING : 0)
                | (candidacy.wouldHandOver() ? WOULD_HAND_OVER : 0)));
        for (var ids : List.of(heard, connected, stalled)) {
            writeIds(out, ids);
        }
        out.putInt(linkTimeoutMillis);
        out.put((byte) candidacy.priority());
        writeIds(out, candidacy.unlinked());
        return out.array();
    }

    private static void writeIds(ByteBuffer out, List<Long> ids) {
        out.put((byte) ids.size());
        ids.forEach(out::putLong);
    }

    /// Returns null if the report is truncated.
    static @Nullable HealthReport decode(byte[] bytes) {
        var in = ByteBuffer.wrap(bytes);
        try {
            int flags = in.get();
            return new HealthReport(
                    (flags & SERVING) != 0,
                    (flags & CAN_LEAD) != 0,
                    (flags & COMMIT_BLOCKED) != 0,
                    (flags & READY) != 0,
                    (flags & UNRELIABLE) != 0,
                    (flags & ONE_UNREADY_AT_MOST) != 0,
                    readIds(in),
                    readIds(in),
                    readIds(in),
                    in.getInt(),
                    new Candidacy(in.get(), (flags & STOPPING) != 0, (flags & WOULD_HAND_OVER) != 0, readIds(in)));
        } catch (BufferUnderflowException _) {
            return null;
        }
    }

    private static List<Long> readIds(ByteBuffer in) {
        var ids = new ArrayList<Long>();
        for (int count = Byte.toUnsignedInt(in.get()); count > 0; count--) {
            ids.add(in.getLong());
        }
        return ids;
    }
}
