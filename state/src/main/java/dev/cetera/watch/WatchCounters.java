package dev.cetera.watch;

import java.util.concurrent.atomic.LongAdder;

/// The counters behind the watch metrics. Updated on the hub's thread, and readable from any thread.
public final class WatchCounters {
    final LongAdder streams = new LongAdder();
    final LongAdder watchers = new LongAdder();
    final LongAdder slowWatchers = new LongAdder();
    final LongAdder events = new LongAdder();
    final LongAdder watcherBytes = new LongAdder();

    /// Returns the number of open streams.
    public long streams() {
        return streams.sum();
    }

    /// Returns the estimated heap usage of all watchers.
    public long watcherBytes() {
        return watcherBytes.sum();
    }

    public long watchers() {
        return watchers.sum();
    }

    /// Returns the number of unsynced watchers.
    public long slowWatchers() {
        return slowWatchers.sum();
    }

    /// Returns the total number of events sent to streams.
    public long events() {
        return events.sum();
    }
}
