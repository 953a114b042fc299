package dev.cetera.node.engine;

/// The counters that bound a member's queued and in-flight work. All are 0 on an idle member; any other value there is
/// a leak. Immutable.
///
/// @param requests proposals without a response
/// @param confChanges membership changes without a response
/// @param requestBytes the bytes in both
/// @param reads reads waiting for an index to be confirmed or applied, or for a thread
/// @param messages admitted peer messages
/// @param messageBytes the bytes in those messages
/// @param unwrittenBytes the bytes of entries queued for the WAL
/// @param unappliedBytes the bytes of committed entries not yet applied
/// @param uncommittedBytes the bytes of uncommitted data that this member appended as leader
/// @param snapshots snapshots not yet delivered to other members
/// @param transactions open backend transactions
/// @param pendingBytes the bytes of changes waiting for the backend file
/// @param overlaySize changes that are read from memory instead of that file
/// @param keepAliveStreams keep-alive streams that end after a prolonged period without a leader
/// @param responseBytes the bytes held by large responses being built or sent
public record InFlightCounts(
        int requests,
        int confChanges,
        long requestBytes,
        int reads,
        int messages,
        long messageBytes,
        long unwrittenBytes,
        long unappliedBytes,
        long uncommittedBytes,
        int snapshots,
        int transactions,
        long pendingBytes,
        int overlaySize,
        int keepAliveStreams,
        long responseBytes) {
    public static final InFlightCounts ZERO = new InFlightCounts(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
}
