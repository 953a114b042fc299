package dev.cetera.peer.rafthttp;

/// Records the metrics of peer traffic. Thread-safe; no method blocks.
public interface TransportMetrics {
    /// Records message bytes sent.
    void sent(long to, long bytes);

    /// Records message bytes received; `from` is 0 if the sender is unknown.
    void received(long from, long bytes);

    /// Records a batch of appends that took `nanos` to write. [#sent] counts their bytes too.
    default void appendsSent(long to, int count, long bytes, long nanos) {}

    /// Records an accepted append; `bytes` is an estimate.
    default void appendReceived(long bytes) {}

    /// Records that a message for `to` was dropped or could not be sent.
    void sendFailed(long to);

    /// Records that a message was rejected or could not be decoded.
    void receiveFailed(long from);

    /// Records that a connected peer became inactive.
    default void disconnected(long peer) {}

    /// Records the round-trip time of probes.
    void roundTrip(long to, long nanos);

    /// Records the start of a snapshot upload; [#snapshotSent] follows.
    default void snapshotSending(long to) {}

    /// Records the end of a snapshot upload; `arrived` is true if the peer acknowledged it.
    void snapshotSent(long to, boolean arrived, long nanos);

    /// Records the start of a snapshot download; [#snapshotReceived] follows.
    default void snapshotReceiving(long from) {}

    /// Records the end of a snapshot download; `saved` is true if the database is complete and durable.
    void snapshotReceived(long from, boolean saved, long nanos);

    TransportMetrics NONE = new TransportMetrics() {
        @Override
        public void sent(long to, long bytes) {}

        @Override
        public void received(long from, long bytes) {}

        @Override
        public void sendFailed(long to) {}

        @Override
        public void receiveFailed(long from) {}

        @Override
        public void roundTrip(long to, long nanos) {}

        @Override
        public void snapshotSent(long to, boolean arrived, long nanos) {}

        @Override
        public void snapshotReceived(long from, boolean saved, long nanos) {}
    };
}
