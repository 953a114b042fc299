package dev.cetera.rpc.watch;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.FakeDisk;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Store;
import dev.cetera.schema.Backend;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.WatchLimits;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class WatchFeedTest {
    private static final Path DIRECTORY = Path.of("/data");

    @Test
    void dispatcherAttachesAtTheStoresVisibleRevision() throws Exception {
        var disk = new FakeDisk(1);
        disk.createDirectories(DIRECTORY);
        try (var backend = Backend.open(disk, DIRECTORY.resolve("db"));
                var server = WatchTestServer.start()) {
            var store = Store.restore(backend).store();
            var feed = new WatchFeed();
            feed.accept(put(store));
            var visibleButUnpublished = put(store);
            var environment = new WatchDispatcher.Environment(TimeSource.system(), Runnable::run, () -> {});
            feed.attach(store, EventRing::new, server, WatchLimits.DEFAULTS, 1_000_000_000, environment);
            assertThatCode(() -> feed.accept(visibleButUnpublished))
                    .as("the ring begins behind it")
                    .doesNotThrowAnyException();
            feed.accept(put(store));
            put(store);
            var afterAGap = put(store);
            assertThatThrownBy(() -> feed.accept(afterAGap))
                    .as("from the joint on every revision goes to the ring")
                    .isInstanceOf(IllegalStateException.class);
        }
    }

    private static Changes put(Store store) throws IOException {
        var txn = store.begin();
        txn.put(WatchTestHistory.bytes("k"), WatchTestHistory.bytes("v"), 0);
        return txn.end();
    }
}
