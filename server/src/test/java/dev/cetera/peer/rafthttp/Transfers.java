package dev.cetera.peer.rafthttp;

import java.util.concurrent.atomic.AtomicInteger;

/// Counts the snapshot transfers in flight. Thread-safe.
final class Transfers implements TransportMetrics {
    final AtomicInteger sending = new AtomicInteger();
    final AtomicInteger receiving = new AtomicInteger();

    @Override
    public void snapshotSending(long to) {
        sending.incrementAndGet();
    }

    @Override
    public void snapshotSent(long to, boolean arrived, long nanos) {
        sending.decrementAndGet();
    }

    @Override
    public void snapshotReceiving(long from) {
        receiving.incrementAndGet();
    }

    @Override
    public void snapshotReceived(long from, boolean saved, long nanos) {
        receiving.decrementAndGet();
    }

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
}
