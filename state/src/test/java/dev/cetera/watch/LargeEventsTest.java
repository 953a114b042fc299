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
    private static final int KEYS = 100;
    private static final int VALUE_BYTES = 10_000;
    private static final int PAGE_BYTES = 32 << 10;
    private static final KeyRange ALL = KeyRange.of(new byte[1], new byte[1]);
    private static final EventFilter WITH_PREVIOUS = new EventFilter(true, true, true);

    private final MemoryStore store = new MemoryStore();
    private EventRing ring = new EventRing(1);

    @BeforeEach
    void fill() {
        for (int i = 0; i < KEYS; i++) {
            store.put("k" + i, "v".repeat(VALUE_BYTES));
        }
        ring = new EventRing(store.revision());
    }

    private WatchHub hub(long mostBytes) {
        var limits = WatchLimits.DEFAULTS.withPageBytes(PAGE_BYTES).withMostBytes(mostBytes);
        return new WatchHub(ring, store, limits, new WatchCounters());
    }

    private static TestClient watch(WatchHub hub, WatchSpec spec) throws IOException {
        var client = new TestClient();
        var stream = hub.open(client, 0);
        client.useRequest();
        hub.create(stream, spec);
        return client;
    }

    private static void run(WatchHub hub) throws IOException {
        for (boolean moved = true; moved; ) {
            moved = hub.dispatch(hub.newest(), Long.MAX_VALUE);
            var page = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE);
            if (page != null) {
                page.read();
                hub.caughtUp(page);
                moved = true;
            }
        }
    }

    private void deleteOneByOne() {
        for (int i = 0; i < KEYS; i++) {
            var gone = new LinkedHashMap<String, @Nullable String>();
            gone.put("k" + i, null);
            ring.append(Objects.requireNonNull(store.apply(gone)));
        }
    }

    private void deleteAtOnce() {
        var gone = new LinkedHashMap<String, @Nullable String>();
        for (int i = 0; i < KEYS; i++) {
            gone.put("k" + i, null);
        }
        ring.append(Objects.requireNonNull(store.apply(gone)));
    }

    private static void assertAllInSmallResponses(TestClient client) {
        assertThat(client.received.stream()
                        .mapToInt(each -> each.events().count())
                        .sum())
                .isEqualTo(KEYS);
        assertThat(client.received).allMatch(each -> each.events().size() < PAGE_BYTES + 2 * VALUE_BYTES);
    }

    @Test
    void aHubThatLagsDoesNotGatherThemAll() throws IOException {
        var hub = hub(Long.MAX_VALUE);
        var client = watch(hub, WatchSpec.of(ALL).withView(WITH_PREVIOUS));
        deleteOneByOne();
        run(hub);
        assertAllInSmallResponses(client);
    }

    @Test
    void aPageOfThePastDoesNotGatherThemAll() throws IOException {
        long before = store.revision();
        deleteOneByOne();
        ring = new EventRing(store.revision());
        var hub = hub(Long.MAX_VALUE);
        var client = watch(hub, WatchSpec.of(ALL).withView(WITH_PREVIOUS).startingAt(before + 1));
        run(hub);
        assertAllInSmallResponses(client);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyWatcherGetsALargeRevisionInSmallPieces(boolean fragment) throws IOException {
        var hub = hub(KEYS * VALUE_BYTES / 2);
        var spec = new WatchSpec(ALL, WITH_PREVIOUS, 0, 0, false, fragment);
        var clients = new ArrayList<>(List.of(watch(hub, spec), watch(hub, spec)));
        deleteAtOnce();
        clients.add(watch(hub, spec.startingAt(store.revision())));
        run(hub);
        for (var client : clients) {
            assertThat(eventsOf(client)).hasSize(KEYS).allMatch(event -> event.previous() != null);
            assertThat(client.received.size() > 2).isEqualTo(fragment);
            assertThat(client.last().fragment()).isFalse();
            assertThat(client.largestPiece).isLessThan(PAGE_BYTES);
        }
        assertThat(store.openReads).isZero();
    }

    private static List<DecodedEvent> eventsOf(TestClient client) {
        return client.received.stream()
                .flatMap(response -> DecodedEvent.in(response.events()).stream())
                .toList();
    }

    @Test
    void watchesShareWhatTheEventsOfOneRevisionMayTake() throws IOException {
        var hub = hub(KEYS * VALUE_BYTES / 2);
        var clients = new ArrayList<TestClient>();
        for (char digit = '1'; digit <= '9'; digit++) {
            var range = KeyRange.of(("k" + digit).getBytes(UTF_8), ("k" + (char) (digit + 1)).getBytes(UTF_8));
            clients.add(watch(hub, WatchSpec.of(range).withView(WITH_PREVIOUS)));
        }
        deleteAtOnce();
        hub.dispatch(hub.newest(), Long.MAX_VALUE);
        assertThat(clients.stream().filter(client -> client.last().events().count() > 0))
                .as("those for whom there was room at once")
                .hasSize(4);
        run(hub);
        assertThat(clients).allMatch(client -> client.last().events().count() == 11);
    }

    /// Short events are copied into each distinct response.
    @Test
    void copiesOfShortEventsShareItToo() throws IOException {
        var hub = hub(KEYS * 40);
        var clients = new ArrayList<TestClient>();
        for (char digit = '1'; digit <= '9'; digit++) {
            var range = KeyRange.of("k0".getBytes(UTF_8), ("k9" + digit).getBytes(UTF_8));
            clients.add(watch(hub, WatchSpec.of(range)));
        }
        deleteAtOnce();
        hub.dispatch(hub.newest(), Long.MAX_VALUE);
        assertThat(clients.stream()
                        .mapToLong(client -> client.last().events().size())
                        .sum())
                .isLessThanOrEqualTo(KEYS * 40L);
        run(hub);
        assertThat(clients)
                .allMatch(client -> client.last().events().count() > KEYS - 11
                        && !client.last().canceled());
    }

    @Test
    void thePartsOfALongResponseAreTheSameForAllWhoGetThem() throws IOException {
        var hub = new WatchHub(ring, store, WatchLimits.DEFAULTS.withResponseBytes(200), new WatchCounters());
        var one = watch(hub, WatchSpec.of(ALL).withFragments());
        var other = watch(hub, WatchSpec.of(ALL).withFragments());
        deleteAtOnce();
        run(hub);
        assertThat(one.last().events()).isSameAs(other.last().events());
    }

    @Test
    void aRevisionAboveTheMessageLimitEndsTheWatchWithACompactRevision() throws IOException {
        var hub = hub(KEYS * VALUE_BYTES / 2);
        var client = watch(hub, WatchSpec.of(ALL).withView(WITH_PREVIOUS));
        client.maxEventBytes = KEYS * VALUE_BYTES;
        ring.append(store.put("k0", "v".repeat(VALUE_BYTES)));
        deleteAtOnce();
        run(hub);
        assertThat(eventsOf(client)).as("the put before it").hasSize(1);
        assertThat(client.last().canceled()).isTrue();
        assertThat(client.last().compactRevision()).isEqualTo(store.revision() + 1);
        assertThat(client.last().cancelReason()).contains("watch with fragments");
        assertThat(client.tooLarge).containsExactly(store.revision());
        assertThat(store.openReads).isZero();
    }

    @Test
    void aPageHasAFixedNumberOfWatchers() throws IOException {
        int watchers = 5_000;
        var hub = hub(Long.MAX_VALUE);
        var client = new TestClient();
        var stream = hub.open(client, 0);
        for (int i = 0; i < watchers; i++) {
            client.useRequest();
            hub.create(stream, WatchSpec.of(ALL));
        }
        ring.restart(store.put("k0", "new").revision());
        hub.dispatch(hub.newest(), Long.MAX_VALUE);
        var page = Objects.requireNonNull(hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE));
        page.read();
        hub.caughtUp(page);
        assertThat(eventsOf(client)).hasSize(1024);
        run(hub);
        assertThat(eventsOf(client)).hasSize(watchers);
    }

    @Test
    void whatOthersHaveNotTakenLeavesLessRoomForThoseInStep() throws IOException {
        var hub = hub(KEYS * VALUE_BYTES * 2);
        var client = watch(hub, WatchSpec.of(ALL).withView(WITH_PREVIOUS));
        deleteAtOnce();
        hub.dispatch(hub.newest(), VALUE_BYTES);
        assertThat(client.last().created()).isTrue();
        run(hub);
        assertThat(client.last().events().count()).isEqualTo(KEYS);
    }

    @Test
    void whatIsCompactedIsNotToldToThoseWhoComeLate() throws IOException {
        var hub = hub(Long.MAX_VALUE);
        var prompt = watch(hub, WatchSpec.of(ALL).withView(WITH_PREVIOUS));
        var late = new TestClient();
        var stream = hub.open(late, 0);
        late.useRequest();
        hub.create(stream, WatchSpec.of(ALL).withView(WITH_PREVIOUS));
        late.room = 0;
        ring.append(store.put("k0", "new"));
        run(hub);
        assertThat(DecodedEvent.in(prompt.last().events()).getFirst().previous())
                .isNotNull();
        store.compact(store.revision());
        late.room = Integer.MAX_VALUE;
        hub.ready(stream);
        assertThat(DecodedEvent.in(late.last().events()).getFirst().previous()).isNull();
    }
}
