package dev.cetera.watch;

/// The destination of the responses on one watch stream. Called only on the hub's thread.
public interface WatchSink {
    /// Returns whether the transport is writable. After it has returned false, [WatchHub#onWritable] is called once the
    /// transport is writable again.
    boolean isReady();

    /// Returns whether there is memory for a response of this size. If not, [#isReady] is false until there is memory
    /// for it, or for a prefix that holds its first revision.
    default boolean hasMemoryFor(long eventBytes, long firstRevisionBytes) {
        return true;
    }

    /// Returns how much of the response for which there was no memory may be sent now, as a response of its own.
    default long maxPrefixBytes() {
        return 0;
    }

    /// Sends one response. Allowed at any time, but once [#isReady] is false the hub only completes responses that
    /// belong together.
    void send(Response response);

    /// Sends one part of a response whose events are not in memory together. Nothing else is sent before its last
    /// part. The parts differ only in their events, of which each has at least one.
    ///
    /// @param offset the size of the events in the earlier parts
    /// @param eventBytes the size of the events in all parts
    void sendPart(Response part, long offset, long eventBytes);

    /// Returns the largest size of the events of a response that is sent in parts.
    long maxEventBytes();

    /// Called before a watch is canceled because the events of a revision exceed [#maxEventBytes].
    void onRevisionTooLarge(long revision);

    /// Called when the last request has been handled, so the stream may submit its next one.
    void requestNext();

    /// Ends the stream within a response that cannot be completed, and calls [WatchHub#close] before it returns.
    void abort();
}
