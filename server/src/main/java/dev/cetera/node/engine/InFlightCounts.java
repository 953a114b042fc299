package dev.cetera.node.engine;

/// What waits in a member or is on its way, as it is counted to be bounded. Once everything is done all of it is 0:
/// what stays then is room that is never given back. Immutable.
///
/// @param requests         whose clients are not answered
/// @param changes          of the membership, likewise
/// @param requestBytes     in both
/// @param readers          that wait for an index to be confirmed or applied, or for a thread
/// @param messages         of other members that were let in
/// @param messageBytes     in them
/// @param unwrittenBytes   of entries that were handed to the disk
/// @param unappliedBytes   of committed entries
/// @param uncommittedBytes of data that this member has appended as the leader
/// @param snapshots        for other members that are not there yet
/// @param transactions     that are open on the backend file
/// @param pendingBytes     of changes on their way to that file
/// @param shownChanges     that memory shows in the place of it
/// @param renewalStreams   that are to end when nobody leads for long
/// @param answerBytes      taken by long answers that are made or sent
public record InFlightCounts(
        int requests,
        int changes,
        long requestBytes,
        int readers,
        int messages,
        long messageBytes,
        long unwrittenBytes,
        long unappliedBytes,
        long uncommittedBytes,
        int snapshots,
        int transactions,
        long pendingBytes,
        int shownChanges,
        int renewalStreams,
        long answerBytes) {
    public static final InFlightCounts NOTHING = new InFlightCounts(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
}
