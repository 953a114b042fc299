package dev.cetera.v2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Watches, listings and memory estimates of a [V2Store].
final class V2ReaderTest {
    private final V2Store store = new V2Store();

    private void set(String... keys) {
        for (var key : keys) {
            assertThat(store.set(key, "v")).isInstanceOf(V2Outcome.Success.class);
        }
    }

    private static List<String> drain(V2Watcher watcher) {
        var events = new ArrayList<String>();
        for (var event = watcher.poll(); event != null; event = watcher.poll()) {
            events.add(event.action().text() + " " + event.node().key());
        }
        return events;
    }

    @Test
    void streamWatchContinuesFromHistoryWithoutGapOrDuplicate() throws Exception {
        set("/1/d/a", "/1/d/b", "/1/other", "/1/d/_hidden", "/1/d/c");
        var watcher = store.watch("/1/d", true, true, 2);
        set("/1/d/e", "/1/d/_hidden", "/1/dd");
        var _ = store.delete("/1/d");
        assertThat(drain(watcher)).containsExactly("set /1/d/b", "set /1/d/c", "set /1/d/e", "delete /1/d");
        assertThat(watcher.isFinished()).isFalse();
        assertThat(store.stats()).containsEntry("watchers", 1L);
        watcher.close();
        assertThat(store.stats()).containsEntry("watchers", 0L);
    }

    @Test
    void oneShotWatchGetsFirstEventFromWaitIndex() throws Exception {
        var watcher = store.watch("/1/a", false, false, 3);
        var notifications = new AtomicInteger();
        watcher.onChange(notifications::incrementAndGet);
        set("/1/a", "/1/a");
        assertThat(notifications).hasValue(0);
        set("/1/a", "/1/a");
        assertThat(notifications).hasValue(1);
        assertThat(watcher.poll()).extracting(V2Event::index).isEqualTo(3L);
        assertThat(watcher.isFinished()).isTrue();
        assertThat(store.stats()).containsEntry("watchers", 0L);
    }

    @Test
    void directoryDeleteNotifiesOnlyWatchersBelowIt() throws Exception {
        set("/1/hid/a");
        var _ = store.delete("/1/hid");
        assertThat(drain(store.watch("/1/hid/a", false, false, 2))).containsExactly("delete /1/hid");
        assertThat(drain(store.watch("/1/hidden", false, false, 2))).isEmpty();
    }

    @Test
    void slowStreamWatcherEndsAfterQueuedEvents() throws Exception {
        var watcher = store.watch("/1/a", false, true, 0);
        for (int i = 0; i < V2History.CAPACITY + 5; i++) {
            set("/1/a");
        }
        assertThat(drain(watcher)).hasSize(V2History.CAPACITY);
        assertThat(watcher.isFinished()).isTrue();
        assertThatThrownBy(() -> store.watch("/1/a", false, true, 5))
                .hasMessage("the requested history has been cleared [6/5]");
    }

    @Test
    void aSnapshotEndsWatchersWhichResumeFromItsHistory() throws Exception {
        var leader = new V2Store();
        var _ = leader.set("/1/a", "v");
        var watcher = store.watch("/1/a", false, true, 0);
        store.recover(leader.save());
        assertThat(watcher.isFinished()).isTrue();
        assertThat(drain(store.watch("/1/a", false, true, 1))).containsExactly("set /1/a");
    }

    @Test
    void theHistoryDropsOldEventsBeyondItsByteLimit() throws Exception {
        var value = "x".repeat((int) (V2History.MAX_BYTES / 8));
        for (int i = 1; i <= 10; i++) {
            var _ = store.set("/1/" + i, value);
        }
        assertThatThrownBy(() -> store.watch("/1", true, true, 3)).hasMessageEndingWith("[4/3]");
        assertThat(drain(store.watch("/1", true, true, 4))).hasSize(7);
    }

    @Test
    void aListingIsUnaffectedByLaterChanges() {
        set("/1/d/a", "/1/d/b");
        var listed = (V2Outcome.Listed) store.read("/1/d", V2Store.Depth.TREE, 0);
        set("/1/d/c");
        var _ = store.delete("/1/d/a");
        assertThat(listed.index()).isEqualTo(2);
        assertThat(listed.listing().copy().nodes()).extracting(V2Node::key).containsExactly("/1/d/a", "/1/d/b");
    }

    @Test
    void memoryEstimateMatchesPredictedGrowthAndSurvivesSnapshot() throws Exception {
        set("/0/version");
        assertThat(store.bytes()).isZero();
        for (var write : List.of("PUT /1/a/b/c 1", "PUT /1/a/b/c <longer>", "POST /1/a/q 世", "PUT /1/a/b/c <longer>")) {
            var words = write.split(" ", -1);
            var request = V2Store.request(1, words[0])
                    .setPath(words[1])
                    .setVal(words[2])
                    .build();
            long expected = store.bytes() + store.growthBytes(request);
            var _ = store.apply(request, 0);
            assertThat(store.bytes()).as(write).isPositive().isEqualTo(expected);
        }
        var restored = new V2Store();
        restored.recover(store.save());
        assertThat(restored.bytes()).isEqualTo(store.bytes());
        var _ = store.delete("/1/a");
        assertThat(store.bytes()).isZero();
    }
}
