package dev.cetera.watch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that previous values count against the memory limits: a delete event is short, but its `prev_kv` may be long.
final class LargeEventsTest {
    private static final int KEY_COUNT = 100;
    private static final int VALUE_BYTES = 10_000;
    private static final int PAGE_BYTES = 32 << 10;
    private static final KeyRange ALL = KeyRange.of(new byte[1], new byte[1]);
    private static final EventFilter WITH_PREVIOUS = new EventFilter(true, true, true);

    private final MemoryStore store = new MemoryStore();
    private EventRing ring = new EventRing(1);

    @BeforeEach
    void fill() {
        for (int i = 0; i < KEY_COUNT; i++) {
            store.put("k" + i, "v".repeat(VALUE_BYTES));
        }
        ring = new EventRing(store.revision());
    }

    private WatchHub newHub(long maxBufferedBytes) {
        var limits = WatchLimits.DEFAULTS.withPageBytes(PAGE_BYTES).withMaxBufferedBytes(maxBufferedBytes);
        return new WatchHub(ring, store, limits, new WatchCounters());
    }

    private static TestClient watch(WatchHub hub, WatchSpec spec) throws IOException {
        var client = new TestClient();
        var stream = hub.open(client, 0);
        client.consumeRequestPermit();
        hub.create(stream, spec);
        return client;
    }

    private static void runUntilIdle(WatchHub hub) throws IOException {
        for (boolean progressed = true; progressed; ) {
            progressed = hub.dispatch(hub.newestRevision(), Long.MAX_VALUE);
            var page = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE);
            if (page != null) {
                page.read();
                hub.onCatchUpRead(page);
                progressed = true;
            }
        }
    }

    private void deleteOneByOne() {
        for (int i = 0; i < KEY_COUNT; i++) {
            var deletes = new LinkedHashMap<String, @Nullable String>();
            deletes.put("k" + i, null);
            ring.append(Objects.requireNonNull(store.apply(deletes)));
        }
    }

    private void deleteAtOnce() {
        var deletes = new LinkedHashMap<String, @Nullable String>();
        for (int i = 0; i < KEY_COUNT; i++) {
            deletes.put("k" + i, null);
        }
        ring.append(Objects.requireNonNull(store.apply(deletes)));
    }

    private static void assertAllInSmallResponses(TestClient client) {
        assertThat(client.received.stream()
                        .mapToInt(response -> response.events().count())
                        .sum())
                .isEqualTo(KEY_COUNT);
        assertThat(client.received).allMatch(response -> response.events().size() < PAGE_BYTES + 2 * VALUE_BYTES);
    }

    @Test
    void laggingDispatchBoundsResponsesWithPrevKv() throws IOException {
        var hub = newHub(Long.MAX_VALUE);
        var client = watch(hub, WatchSpec.of(ALL).withFilter(WITH_PREVIOUS));
        deleteOneByOne();
        runUntilIdle(hub);
        assertAllInSmallResponses(client);
    }

    @Test
    void catchUpBoundsResponsesWithPrevKv() throws IOException {
        long revisionBefore = store.revision();
        deleteOneByOne();
        ring = new EventRing(store.revision());
        var hub = newHub(Long.MAX_VALUE);
        var client = watch(hub, WatchSpec.of(ALL).withFilter(WITH_PREVIOUS).startingAt(revisionBefore + 1));
        runUntilIdle(hub);
        assertAllInSmallResponses(client);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void largeRevisionIsSentToEveryWatcherInBoundedParts(boolean fragment) throws IOException {
        var hub = newHub(KEY_COUNT * VALUE_BYTES / 2);
        var spec = new WatchSpec(ALL, WITH_PREVIOUS, 0, 0, false, fragment);
        var clients = new ArrayList<>(List.of(watch(hub, spec), watch(hub, spec)));
        deleteAtOnce();
        clients.add(watch(hub, spec.startingAt(store.revision())));
        runUntilIdle(hub);
        for (var client : clients) {
            assertThat(eventsOf(client)).hasSize(KEY_COUNT).allMatch(event -> event.previous() != null);
            assertThat(client.received.size() > 2).isEqualTo(fragment);
            assertThat(client.lastResponse().fragment()).isFalse();
            assertThat(client.maxPartBytes).isLessThan(PAGE_BYTES);
        }
        assertThat(store.openReads).isZero();
    }

    private static List<DecodedEvent> eventsOf(TestClient client) {
        return client.received.stream()
                .flatMap(response -> DecodedEvent.decodeAll(response.events()).stream())
                .toList();
    }

    @Test
    void watchersShareEventBudgetOfOneRevision() throws IOException {
        var hub = newHub(KEY_COUNT * VALUE_BYTES / 2);
        var clients = new ArrayList<TestClient>();
        for (char digit = '1'; digit <= '9'; digit++) {
            var range = KeyRange.of(("k" + digit).getBytes(UTF_8), ("k" + (char) (digit + 1)).getBytes(UTF_8));
            clients.add(watch(hub, WatchSpec.of(range).withFilter(WITH_PREVIOUS)));
        }
        deleteAtOnce();
        hub.dispatch(hub.newestRevision(), Long.MAX_VALUE);
        assertThat(clients.stream()
                        .filter(client -> client.lastResponse().events().count() > 0))
                .as("those for whom there was room at once")
                .hasSize(4);
        runUntilIdle(hub);
        assertThat(clients).allMatch(client -> client.lastResponse().events().count() == 11);
    }

    /// Short events are copied into each distinct response.
    @Test
    void copiesOfShortEventsCountAgainstEventBudget() throws IOException {
        var hub = newHub(KEY_COUNT * 40);
        var clients = new ArrayList<TestClient>();
        for (char digit = '1'; digit <= '9'; digit++) {
            var range = KeyRange.of("k0".getBytes(UTF_8), ("k9" + digit).getBytes(UTF_8));
            clients.add(watch(hub, WatchSpec.of(range)));
        }
        deleteAtOnce();
        hub.dispatch(hub.newestRevision(), Long.MAX_VALUE);
        assertThat(clients.stream()
                        .mapToLong(client -> client.lastResponse().events().size())
                        .sum())
                .isLessThanOrEqualTo(KEY_COUNT * 40L);
        runUntilIdle(hub);
        assertThat(clients)
                .allMatch(client -> client.lastResponse().events().count() > KEY_COUNT - 11
                        && !client.lastResponse().canceled());
    }

    @Test
    void fragmentsAreSharedBetweenWatchers() throws IOException {
        var hub = new WatchHub(ring, store, WatchLimits.DEFAULTS.withResponseBytes(200), new WatchCounters());
        var first = watch(hub, WatchSpec.of(ALL).withFragments());
        var second = watch(hub, WatchSpec.of(ALL).withFragments());
        deleteAtOnce();
        runUntilIdle(hub);
        assertThat(first.lastResponse().events()).isSameAs(second.lastResponse().events());
    }

    @Test
    void aRevisionAboveTheMessageLimitEndsTheWatchWithACompactRevision() throws IOException {
        var hub = newHub(KEY_COUNT * VALUE_BYTES / 2);
        var client = watch(hub, WatchSpec.of(ALL).withFilter(WITH_PREVIOUS));
        client.maxEventBytes = KEY_COUNT * VALUE_BYTES;
        ring.append(store.put("k0", "v".repeat(VALUE_BYTES)));
        deleteAtOnce();
        runUntilIdle(hub);
        assertThat(eventsOf(client)).as("the put before it").hasSize(1);
        assertThat(client.lastResponse().canceled()).isTrue();
        assertThat(client.lastResponse().compactRevision()).isEqualTo(store.revision() + 1);
        assertThat(client.lastResponse().cancelReason()).contains("watch with fragments");
        assertThat(client.tooLargeRevisions).containsExactly(store.revision());
        assertThat(store.openReads).isZero();
    }

    @Test
    void catchUpPageIsBoundedInWatchers() throws IOException {
        int watchers = 5_000;
        var hub = newHub(Long.MAX_VALUE);
        var client = new TestClient();
        var stream = hub.open(client, 0);
        for (int i = 0; i < watchers; i++) {
            client.consumeRequestPermit();
            hub.create(stream, WatchSpec.of(ALL));
        }
        ring.reset(store.put("k0", "new").revision());
        hub.dispatch(hub.newestRevision(), Long.MAX_VALUE);
        var page = Objects.requireNonNull(hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE));
        page.read();
        hub.onCatchUpRead(page);
        assertThat(eventsOf(client)).hasSize(1024);
        runUntilIdle(hub);
        assertThat(eventsOf(client)).hasSize(watchers);
    }

    @Test
    void smallEventBudgetDefersSyncedWatcherToCatchUp() throws IOException {
        var hub = newHub(KEY_COUNT * VALUE_BYTES * 2);
        var client = watch(hub, WatchSpec.of(ALL).withFilter(WITH_PREVIOUS));
        deleteAtOnce();
        hub.dispatch(hub.newestRevision(), VALUE_BYTES);
        assertThat(client.lastResponse().created()).isTrue();
        runUntilIdle(hub);
        assertThat(client.lastResponse().events().count()).isEqualTo(KEY_COUNT);
    }

    @Test
    void slowWatcherGetsNoCompactedPrevKv() throws IOException {
        var hub = newHub(Long.MAX_VALUE);
        var fastClient = watch(hub, WatchSpec.of(ALL).withFilter(WITH_PREVIOUS));
        var slowClient = new TestClient();
        var stream = hub.open(slowClient, 0);
        slowClient.consumeRequestPermit();
        hub.create(stream, WatchSpec.of(ALL).withFilter(WITH_PREVIOUS));
        slowClient.capacity = 0;
        ring.append(store.put("k0", "new"));
        runUntilIdle(hub);
        assertThat(DecodedEvent.decodeAll(fastClient.lastResponse().events())
                        .getFirst()
                        .previous())
                .isNotNull();
        store.compact(store.revision());
        slowClient.capacity = Integer.MAX_VALUE;
        hub.onWritable(stream);
        assertThat(DecodedEvent.decodeAll(slowClient.lastResponse().events())
                        .getFirst()
                        .previous())
                .isNull();
    }
}
