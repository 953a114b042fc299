package dev.cetera.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests progress requests from a client that is ahead of this member. Watches resume from the reported revision, so a
/// response must not move any of them backwards.
final class WatchHubProgressTest {
    private static final KeyRange ALL = KeyRange.of(new byte[1], new byte[1]);

    private final MemoryStore store = new MemoryStore();
    private final EventRing ring = new EventRing(store.revision());
    private final WatchHub hub = new WatchHub(ring, store, WatchLimits.DEFAULTS, new WatchCounters());
    private final TestClient client = new TestClient();
    private final WatchStream stream = hub.open(client, 0);

    @BeforeEach
    void fill() throws IOException {
        writeUpTo(10);
    }

    private void writeUpTo(long revision) throws IOException {
        while (store.revision() < revision) {
            ring.append(store.put("k", "v"));
            hub.dispatch(hub.newestRevision(), Long.MAX_VALUE);
        }
    }

    /// @param startRevision 0 for now
    private void watchFrom(long startRevision) throws IOException {
        client.consumeRequestPermit();
        hub.create(stream, WatchSpec.of(ALL).startingAt(startRevision));
        assertThat(client.lastResponse().created()).isTrue();
        client.received.clear();
    }

    private void requestProgress() {
        client.consumeRequestPermit();
        hub.requestProgress(stream);
    }

    @Test
    void futureRevisionWatcherGetsNoProgressResponse() throws IOException {
        watchFrom(15);
        watchFrom(0);
        requestProgress();
        assertThat(client.received).containsExactly(Response.progress(1, 10));
    }

    @Test
    void progressResponseIsDeferredWhileAllWatchersAreInFuture() throws IOException {
        watchFrom(15);
        requestProgress();
        writeUpTo(13);
        assertThat(client.received).isEmpty();
        writeUpTo(14);
        assertThat(client.received).containsExactly(Response.progress(Response.NO_WATCH, 14));
    }

    @Test
    void closingStreamDropsPendingProgressRequest() throws IOException {
        watchFrom(15);
        requestProgress();
        assertThat(hub.pendingProgressRequests()).isEqualTo(1);
        hub.close(stream);
        assertThat(hub.pendingProgressRequests()).isZero();
    }

    @Test
    void perWatchProgressResponsesSurviveBackpressure() throws IOException {
        watchFrom(15);
        watchFrom(0);
        watchFrom(0);
        client.capacity = 1;
        requestProgress();
        assertThat(client.received).hasSize(1);
        client.capacity = 1;
        hub.onWritable(stream);
        assertThat(client.received).containsExactlyInAnyOrder(Response.progress(1, 10), Response.progress(2, 10));
    }

    @Test
    void anIdleWatchIsNotResumableAfterACompactionUntilItGetsProgress() throws IOException {
        client.consumeRequestPermit();
        hub.create(stream, WatchSpec.of(KeyRange.of(new byte[] {'x'}, new byte[0])));
        writeUpTo(20);
        assertThat(hub.isResumable(stream)).isTrue();
        store.compact(15);
        assertThat(hub.isResumable(stream)).isFalse();
        requestProgress();
        assertThat(hub.isResumable(stream)).isTrue();
    }

    @Test
    void resumingAtTheRevisionOfTheCreationOrOfAProgressNotificationMayRepeatItsEvent() throws IOException {
        client.consumeRequestPermit();
        hub.create(stream, WatchSpec.of(KeyRange.of(new byte[] {'x'}, new byte[0])));
        assertThat(hub.mayRepeatEvent(stream)).isFalse();
        watchFrom(0);
        assertThat(hub.mayRepeatEvent(stream)).isTrue();
        writeUpTo(11);
        assertThat(hub.mayRepeatEvent(stream)).isFalse();
        requestProgress();
        assertThat(hub.mayRepeatEvent(stream)).isTrue();
    }
}
