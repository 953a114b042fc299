package dev.cetera.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Runs random operation sequences against a hub. The reference model of a watcher is a filter over the complete
/// history.
class WatchHubModelTest {
    private static final int SEEDS = Integer.getInteger("cetera.seeds", 1500);
    private static final int STEPS = 250;
    /// The encoded size of five changes with their previous values.
    private static final int MAX_REVISION_BYTES = 1_000;

    @Test
    void everyWatcherReceivesExactlyItsMatchingEvents() throws IOException {
        for (long seed : Seeds.range(0, SEEDS)) {
            try {
                new Scenario(seed).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    /// The client's state of one watcher.
    private static final class ReferenceWatcher {
        final WatchSpec spec;
        long startRevision;
        boolean ended;
        boolean cancelRequested;
        /// The client may still cancel it, and then gets one response.
        boolean canceledByServer;
        final List<DecodedEvent> receivedEvents = new ArrayList<>();

        ReferenceWatcher(WatchSpec spec) {
            this.spec = spec;
        }
    }

    private static final class ClientStream {
        final TestClient client = new TestClient();
        final Map<Long, ReferenceWatcher> watchersById = new LinkedHashMap<>();
        final WatchStream stream;

        @Nullable
        ReferenceWatcher pendingCreate;

        boolean closed;
        boolean hasRequestedProgress;
        /// The newest revision at the pending progress request; -1 if none is pending.
        long progressRequestRevision = -1;

        ClientStream(WatchHub hub) {
            stream = hub.open(client, 0);
            client.isTransferring = () -> stream.transfer != null;
        }

        /// Returns whether the stream has watchers, and all of them start after the next revision.
        boolean hasOnlyFutureWatchers(long revision) {
            var active = watchersById.values().stream()
                    .filter(watcher -> !watcher.ended)
                    .toList();
            return !active.isEmpty() && active.stream().allMatch(watcher -> watcher.startRevision > revision + 1);
        }
    }

    private static final class Scenario {
        final Random random;
        final MemoryStore store = new MemoryStore();
        final EventRing ring;
        final WatchHub hub;
        final WatchCounters counters = new WatchCounters();
        final List<ClientStream> clientStreams = new ArrayList<>();
        final List<StoreRead> pendingReads = new ArrayList<>();
        final List<StoreRead> completedReads = new ArrayList<>();

        Scenario(long seed) {
            random = new Random(seed);
            for (int i = random.nextInt(20); i > 0; i--) {
                store.apply(randomOps());
            }
            ring = new EventRing(1 << random.nextInt(6), 200 + random.nextInt(4000), store.revision());
            var limits = new WatchLimits(
                    1 + random.nextInt(8),
                    200 + random.nextInt(2000),
                    random.nextBoolean() ? WatchLimits.DEFAULTS.pageKeys() : random.nextInt(5),
                    random.nextInt(6),
                    64 + random.nextInt(300),
                    random.nextBoolean() ? Long.MAX_VALUE : random.nextInt(2 * MAX_REVISION_BYTES),
                    1000);
            hub = new WatchHub(ring, store, limits, counters);
        }

        void run() throws IOException {
            for (int step = 0; step < STEPS; step++) {
                step();
            }
            runUntilIdle();
            check();
        }

        private void step() throws IOException {
            switch (random.nextInt(16)) {
                case 0, 1, 2, 3, 4 -> write();
                case 5 -> hub.dispatch(hub.newestRevision(), Long.MAX_VALUE);
                case 6 -> {
                    while (hub.dispatch(hub.newestRevision(), Long.MAX_VALUE)) {}
                }
                case 7 -> startPage();
                case 8 -> readPage();
                case 9 -> returnPage();
                case 10 -> open();
                case 11 -> create();
                case 12 -> cancelOrProgress();
                case 13 -> stallOrResume();
                case 14 -> runRareStep();
                default -> create();
            }
        }

        private void runRareStep() throws IOException {
            switch (random.nextInt(6)) {
                case 0 -> compact();
                case 1 -> compact();
                case 2 -> replaceStore();
                case 3 -> close();
                default -> hub.tick(random.nextInt(10_000));
            }
        }

        private Map<String, @Nullable String> randomOps() {
            var ops = new LinkedHashMap<String, @Nullable String>();
            for (int i = random.nextInt(4) == 0 ? 1 + random.nextInt(5) : 1; i > 0; i--) {
                var key = "k" + random.nextInt(9);
                ops.put(key, random.nextInt(4) == 0 ? null : "v".repeat(random.nextInt(40)));
            }
            return ops;
        }

        private void write() {
            var changes = store.apply(randomOps());
            if (changes != null) {
                ring.append(changes);
            }
        }

        private void replaceStore() {
            for (int i = random.nextInt(5); i >= 0; i--) {
                store.apply(randomOps());
            }
            ring.reset(store.revision());
        }

        private void compact() {
            if (store.revision() > Math.max(0, store.compactRevision())) {
                long low = Math.max(0, store.compactRevision()) + 1;
                store.compact(low + random.nextInt((int) (store.revision() - low + 1)));
            }
        }

        private void startPage() {
            var page = hub.nextCatchUp(Long.MAX_VALUE, random.nextInt(2 * MAX_REVISION_BYTES));
            if (page != null) {
                pendingReads.add(page);
            }
        }

        private void readPage() throws IOException {
            if (!pendingReads.isEmpty()) {
                var page = pendingReads.remove(random.nextInt(pendingReads.size()));
                page.read();
                completedReads.add(page);
            }
        }

        private void returnPage() throws IOException {
            if (!completedReads.isEmpty()) {
                hub.onCatchUpRead(completedReads.remove(random.nextInt(completedReads.size())));
            }
        }

        private void open() {
            if (clientStreams.size() < 4) {
                var clientStream = new ClientStream(hub);
                clientStream.client.onResponse = response -> receive(clientStream, response);
                clientStreams.add(clientStream);
            }
        }

        private @Nullable ClientStream randomStream() {
            return clientStreams.isEmpty() ? null : clientStreams.get(random.nextInt(clientStreams.size()));
        }

        private void close() {
            var clientStream = randomStream();
            if (clientStream != null) {
                clientStream.closed = true;
                hub.close(clientStream.stream);
                hub.close(clientStream.stream);
                clientStreams.remove(clientStream);
            }
        }

        private void create() throws IOException {
            var clientStream = randomStream();
            if (clientStream == null
                    || clientStream.client.requestPermits == 0
                    || clientStream.watchersById.size() > 12) {
                return;
            }
            var spec = WatchSpec.of(randomRange())
                    .startingAt(randomStartRevision())
                    .withFilter(randomFilter());
            if (random.nextInt(3) == 0) {
                spec = spec.withFragments();
            }
            if (random.nextInt(3) == 0) {
                spec = spec.withProgressNotify();
            }
            if (random.nextInt(6) == 0) {
                spec = spec.withId(random.nextInt(8));
            }
            clientStream.pendingCreate = new ReferenceWatcher(spec);
            clientStream.client.consumeRequestPermit();
            hub.create(clientStream.stream, spec);
        }

        private KeyRange randomRange() {
            var key = MemoryStore.bytes("k" + random.nextInt(9));
            return switch (random.nextInt(5)) {
                case 0, 1 -> KeyRange.of(key, new byte[0]);
                case 2 -> KeyRange.of(key, new byte[1]);
                case 3 -> KeyRange.of(MemoryStore.bytes("k"), MemoryStore.bytes("l"));
                default -> KeyRange.of(key, MemoryStore.bytes("k" + random.nextInt(9)));
            };
        }

        private long randomStartRevision() {
            return switch (random.nextInt(4)) {
                case 0, 1 -> 0;
                case 2 -> 1 + random.nextInt((int) store.revision());
                default -> store.revision() + random.nextInt(12) - 4;
            };
        }

        private EventFilter randomFilter() {
            return new EventFilter(random.nextInt(4) != 0, random.nextInt(4) != 0, random.nextInt(3) == 0);
        }

        private void cancelOrProgress() {
            var clientStream = randomStream();
            if (clientStream == null || clientStream.client.requestPermits == 0) {
                return;
            }
            clientStream.client.consumeRequestPermit();
            switch (random.nextInt(4)) {
                case 0, 1 -> {
                    clientStream.hasRequestedProgress = true;
                    clientStream.progressRequestRevision = ring.newestRevision();
                    hub.requestProgress(clientStream.stream);
                }
                case 2 -> {
                    long id = random.nextInt(12);
                    var watcher = clientStream.watchersById.get(id);
                    if (watcher != null) {
                        watcher.cancelRequested = true;
                    }
                    hub.cancel(clientStream.stream, id);
                }
                default -> hub.skipRequest(clientStream.stream);
            }
        }

        private void stallOrResume() throws IOException {
            var clientStream = randomStream();
            if (clientStream != null) {
                boolean wasFull = clientStream.client.capacity == 0;
                clientStream.client.capacity = random.nextInt(3) == 0 ? Integer.MAX_VALUE : random.nextInt(4);
                if (wasFull && clientStream.client.capacity > 0) {
                    hub.onWritable(clientStream.stream);
                }
            }
        }

        /// Makes all clients writable, and runs the hub until it is idle.
        private void runUntilIdle() throws IOException {
            while (!pendingReads.isEmpty()) {
                readPage();
            }
            while (!completedReads.isEmpty()) {
                returnPage();
            }
            for (var clientStream : clientStreams) {
                clientStream.client.capacity = Integer.MAX_VALUE;
                hub.onWritable(clientStream.stream);
            }
            boolean progressed = true;
            while (progressed) {
                progressed = hub.dispatch(hub.newestRevision(), Long.MAX_VALUE);
                var page = hub.nextCatchUp(Long.MAX_VALUE, Long.MAX_VALUE);
                if (page != null) {
                    page.read();
                    hub.onCatchUpRead(page);
                    progressed = true;
                }
            }
        }

        private void check() {
            long watcherCount = 0;
            for (var clientStream : clientStreams) {
                assertThat(clientStream.client.requestPermits).isEqualTo(1);
                assertThat(clientStream.progressRequestRevision == -1
                                || clientStream.hasOnlyFutureWatchers(store.revision()))
                        .as("an answered progress request")
                        .isTrue();
                for (var watcher : clientStream.watchersById.values()) {
                    if (!watcher.ended) {
                        watcherCount++;
                        assertThat(watcher.receivedEvents.stream()
                                        .map(DecodedEvent::event)
                                        .toList())
                                .isEqualTo(store.expectedEvents(watcher.spec, watcher.startRevision));
                    }
                }
            }
            assertThat(counters.streams()).isEqualTo(clientStreams.size());
            assertThat(counters.watchers()).isEqualTo(watcherCount);
            assertThat(counters.slowWatchers()).isZero();
            assertThat(store.openReads).isZero();
            assertThat(hub.rangeCount()).isBetween(watcherCount == 0 ? 0 : 1, (int) watcherCount);
        }

        // Response checks

        private void receive(ClientStream clientStream, Response response) {
            assertThat(clientStream.closed).as("sent to a closed stream").isFalse();
            if (response.created()) {
                onCreated(clientStream, response);
            } else if (response.watchId() == Response.NO_WATCH) {
                assertThat(response.revision()).isGreaterThanOrEqualTo(clientStream.progressRequestRevision);
                clientStream.progressRequestRevision = -1;
                clientStream
                        .watchersById
                        .values()
                        .forEach(watcher -> assertProgressRevision(watcher, response.revision()));
            } else {
                var watcher = clientStream.watchersById.get(response.watchId());
                assertThat(watcher).isNotNull();
                if (watcher != null) {
                    onWatchResponse(clientStream, watcher, response);
                }
            }
        }

        private void onCreated(ClientStream clientStream, Response response) {
            var watcher = clientStream.pendingCreate;
            clientStream.pendingCreate = null;
            assertThat(watcher).isNotNull();
            if (watcher == null) {
                return;
            }
            assertThat(response.events().isEmpty()).isTrue();
            if (response.canceled()) {
                boolean isIdInUse = clientStream.watchersById.containsKey(watcher.spec.watchId());
                assertThat(watcher.spec.range().isEmpty() || isIdInUse).isTrue();
                assertThat(response.watchId()).isEqualTo(-1);
                return;
            }
            watcher.startRevision =
                    watcher.spec.startRevision() == 0 ? response.revision() + 1 : watcher.spec.startRevision();
            var replaced = clientStream.watchersById.put(response.watchId(), watcher);
            assertThat(replaced == null || replaced.ended).as("a fresh id").isTrue();
        }

        private void onWatchResponse(ClientStream clientStream, ReferenceWatcher watcher, Response response) {
            if (watcher.canceledByServer) {
                assertThat(response.canceled() && watcher.cancelRequested)
                        .as("told after its end")
                        .isTrue();
                watcher.canceledByServer = false;
                return;
            }
            assertThat(watcher.ended).as("told after its end").isFalse();
            if (response.canceled()) {
                watcher.ended = true;
                if (response.compactRevision() == 0) {
                    assertThat(watcher.cancelRequested).isTrue();
                } else {
                    watcher.canceledByServer = true;
                    assertThat(response.revision()).isZero();
                    assertThat(response.compactRevision()).isLessThanOrEqualTo(store.compactRevision());
                    assertCanceledByCompaction(watcher, response.compactRevision());
                }
                return;
            }
            if (response.events().isEmpty()) {
                assertThat(watcher.spec.progressNotify() || clientStream.hasRequestedProgress)
                        .isTrue();
                if (response.revision() >= clientStream.progressRequestRevision) {
                    clientStream.progressRequestRevision = -1;
                }
                assertProgressRevision(watcher, response.revision());
                return;
            }
            var newEvents = DecodedEvent.decodeAll(response.events());
            var expected = store.expectedEvents(watcher.spec, watcher.startRevision);
            int from = watcher.receivedEvents.size();
            assertThat(newEvents.stream().map(DecodedEvent::event).toList())
                    .isEqualTo(expected.subList(from, from + newEvents.size()));
            watcher.receivedEvents.addAll(newEvents);
            long lastRevision = newEvents.getLast().event().kv().modRevision();
            assertThat(response.revision()).isGreaterThanOrEqualTo(lastRevision);
            if (!response.fragment() && watcher.receivedEvents.size() < expected.size()) {
                assertThat(expected.get(watcher.receivedEvents.size()).kv().modRevision())
                        .as("a revision comes whole")
                        .isGreaterThan(lastRevision);
            }
            if (!response.fragment()) {
                assertComplete(watcher, response.revision());
            }
            assertThat(!response.fragment() || watcher.spec.fragment()).isTrue();
            newEvents.forEach(decodedEvent -> assertPrevious(watcher, decodedEvent));
        }

        private void assertPrevious(ReferenceWatcher watcher, DecodedEvent decodedEvent) {
            if (!watcher.spec.filter().prevKv()) {
                assertThat(decodedEvent.previous()).isNull();
            } else if (decodedEvent.previous() != null
                    || decodedEvent.event().kv().modRevision() - 1 >= Math.max(0, store.compactRevision())) {
                assertThat(decodedEvent.previous())
                        .isEqualTo(store.previousKvIgnoringCompaction(
                                decodedEvent.event().kv()));
            }
        }

        /// The client would resume its watch from this revision.
        private void assertProgressRevision(ReferenceWatcher watcher, long revision) {
            if (!watcher.ended) {
                assertThat(revision).isGreaterThanOrEqualTo(watcher.startRevision - 1);
            }
            assertComplete(watcher, revision);
        }

        private void assertComplete(ReferenceWatcher watcher, long revision) {
            if (!watcher.ended) {
                long expectedCount = store.expectedEvents(watcher.spec, watcher.startRevision).stream()
                        .filter(event -> event.kv().modRevision() <= revision)
                        .count();
                assertThat((long) watcher.receivedEvents.size())
                        .as("complete up to " + revision)
                        .isEqualTo(expectedCount);
            }
        }

        /// A compaction may cancel only a watcher that has not advanced past the compact revision.
        private void assertCanceledByCompaction(ReferenceWatcher watcher, long compactRevision) {
            assertThat(watcher.startRevision).isLessThan(compactRevision);
            boolean receivedBeyondCompaction = store.expectedEvents(watcher.spec, watcher.startRevision).stream()
                            .filter(event -> event.kv().modRevision() < compactRevision)
                            .count()
                    < watcher.receivedEvents.size();
            assertThat(receivedBeyondCompaction)
                    .as("cancelled beyond the compaction")
                    .isFalse();
        }
    }
}
