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
            hub.dispatch(hub.newest(), Long.MAX_VALUE);
        }
    }

    /// @param start 0 for now
    private void watchFrom(long start) throws IOException {
        client.useRequest();
        hub.create(stream, WatchSpec.of(ALL).startingAt(start));
        assertThat(client.last().created()).isTrue();
        client.received.clear();
    }

    private void askForProgress() {
        client.useRequest();
        hub.progress(stream);
    }

    @Test
    void whoWaitsForALaterRevisionIsNotToldOfThisOne() throws IOException {
        watchFrom(15);
        watchFrom(0);
        askForProgress();
        assertThat(client.received).containsExactly(Response.progress(1, 10));
    }

    @Test
    void whereAllWaitTheAnswerWaitsToo() throws IOException {
        watchFrom(15);
        askForProgress();
        writeUpTo(13);
        assertThat(client.received).isEmpty();
        writeUpTo(14);
        assertThat(client.received).containsExactly(Response.progress(Response.NO_WATCH, 14));
    }

    @Test
    void whoHasGoneIsNotOwedAnAnswer() throws IOException {
        watchFrom(15);
        askForProgress();
        assertThat(hub.asking()).isEqualTo(1);
        hub.close(stream);
        assertThat(hub.asking()).isZero();
    }

    @Test
    void aClientWithLittleRoomIsToldOfEachWatchAllTheSame() throws IOException {
        watchFrom(15);
        watchFrom(0);
        watchFrom(0);
        client.room = 1;
        askForProgress();
        assertThat(client.received).hasSize(1);
        client.room = 1;
        hub.ready(stream);
        assertThat(client.received).containsExactlyInAnyOrder(Response.progress(1, 10), Response.progress(2, 10));
    }
}
