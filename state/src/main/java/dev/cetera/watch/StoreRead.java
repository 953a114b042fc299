package dev.cetera.watch;

import java.io.IOException;

/// A bounded read for the unsynced watchers of one stream. Ownership passes between threads: [WatchHub#nextCatchUp]
/// hands it out, any one thread calls [#read], and the hub takes it back in [WatchHub#onCatchUpRead].
public abstract sealed class StoreRead permits CatchUp, Transfer {
    final WatchStream stream;

    StoreRead(WatchStream stream) {
        this.stream = stream;
    }

    /// May block on disk I/O.
    public abstract void read() throws IOException;
}
