package dev.cetera.listener;

import static dev.cetera.listener.ModelConnection.Library.GRPC_GO;
import static dev.cetera.listener.ModelConnection.Library.NETTY;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.etcdserverpb.WatchResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Fast and slow watchers at an [EmbeddedFrontEnd] whose budget of unread events is full. All times are virtual.
final class PromptWatcherTest {
    private static final int SMALL = 200;
    private static final int LARGE = 1_400_000;

    /// What a slow watcher needs for one response, at most.
    private static final long TURN_MILLIS = 2_600;

    private static final long NO_WAIT_MILLIS = 200;

    /// Watchers that need over twice the budget at once, and each several turns.
    enum SlowWatchers {
        /// They watch one key, which has every eighth revision. A short page of history is then a small response.
        OF_SMALL_EVENTS(120, 1_500, 250, 15_000),
        OF_2_KB(120, 2_000, 100, 40_000),
        OF_20_KB(120, 20_000, 16, 40_000),
        OF_250_KB(48, 250_000, 4, 100_000),
        OF_1400_KB(12, LARGE, 3, 560_000);

        final int count;
        final int valueBytes;
        final int valueCount;
        final int bytesPerSecond;

        SlowWatchers(int count, int valueBytes, int valueCount, int bytesPerSecond) {
            this.count = count;
            this.valueBytes = valueBytes;
            this.valueCount = valueCount;
            this.bytesPerSecond = bytesPerSecond;
        }
    }

    enum Writes {
        SINGLE_PUTS,
        TRANSACTION,
        /// The watcher is open, and falls behind.
        BURST,
        /// The watcher opens a new stream.
        BACKLOG
    }

    /// The watcher of one key. It must receive each put once, in order, and no revision in two responses.
    private final class Watcher {
        private final String key;
        private final List<Long> expected = new ArrayList<>();
        private final List<Long> received = new ArrayList<>();

        Watcher(String key) {
            this.key = key;
        }

        ModelCall open(ModelConnection connection) {
            return connection.watch(key).onMessage(this::receive);
        }

        private void receive(byte[] message) {
            try {
                var response = WatchResponse.parseFrom(message);
                long previous = received.isEmpty() ? 0 : received.getLast();
                for (var event : response.getEventsList()) {
                    assertThat(event.getKv().getModRevision())
                            .isBetween(previous + 1, response.getHeader().getRevision());
                    received.add(event.getKv().getModRevision());
                }
            } catch (InvalidProtocolBufferException e) {
                throw new AssertionError(e);
            }
        }

        void put(int count, int valueBytes) {
            member.watches.putInOneRevision(key, count, valueBytes);
            expected.addAll(Collections.nCopies(count, member.watches.revision()));
        }

        void putInThePast(int revisions, int valueBytes) {
            for (int i = 0; i < revisions; i++) {
                member.watches.putInThePast(key, valueBytes);
                expected.add(member.watches.revision());
            }
        }

        boolean hasAll() {
            return received.size() >= expected.size();
        }

        /// Returns the milliseconds until all puts have arrived.
        long awaitAll() {
            long start = member.nanos();
            member.runUntil(120, this::hasAll);
            assertThat(received).isEqualTo(expected);
            return NANOSECONDS.toMillis(member.nanos() - start);
        }
    }

    private final List<Watcher> slowWatchers = new ArrayList<>();
    private final Watcher fast = new Watcher("fast");
    private EmbeddedFrontEnd member;

    @BeforeEach
    void start() throws Exception {
        member = new EmbeddedFrontEnd(32 << 20);
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private void startSlowWatchers(SlowWatchers kind) throws Exception {
        if (kind == SlowWatchers.OF_SMALL_EVENTS) {
            startSparseWatchers(kind.count, kind.valueCount, kind.bytesPerSecond);
            return;
        }
        for (int i = 0; i < kind.count; i++) {
            var watcher = new Watcher("slow/" + i);
            watcher.putInThePast(kind.valueCount, kind.valueBytes);
            slowWatchers.add(watcher);
        }
        for (var watcher : slowWatchers) {
            watcher.open(member.connect(NETTY).withLink(kind.bytesPerSecond));
        }
        member.runFor(1);
    }

    /// Returns when small responses alone fill the budget. The speeds differ, or all would free their memory at once.
    private void startSparseWatchers(int count, int valueCount, int bytesPerSecond) throws Exception {
        var first = new Watcher("slow");
        for (int i = 0; i < valueCount; i++) {
            first.putInThePast(1, SlowWatchers.OF_SMALL_EVENTS.valueBytes);
            new Watcher("unwatched").putInThePast(7, SlowWatchers.OF_SMALL_EVENTS.valueBytes);
        }
        for (int i = 0; i < count; i++) {
            var watcher = new Watcher(first.key);
            watcher.expected.addAll(first.expected);
            watcher.open(member.connect(NETTY).withLink(bytesPerSecond + i * (long) bytesPerSecond / count));
            slowWatchers.add(watcher);
        }
        // Their first pages are long, until half of the budget is in use.
        member.runFor(1);
        member.runUntil(60, () -> !member.watches.hasUnreadLargeResponse());
        assertThat(member.watches.hasUnreadLargeResponse()).isFalse();
        assertThat(member.watches.eventBytes()).isGreaterThan(EmbeddedFrontEnd.EVENT_BYTES);
    }

    static Stream<Arguments> grid() {
        return Stream.of(
                        SlowWatchers.OF_SMALL_EVENTS,
                        SlowWatchers.OF_20_KB,
                        SlowWatchers.OF_250_KB,
                        SlowWatchers.OF_1400_KB)
                .flatMap(slow -> Stream.of(SMALL, LARGE)
                        .flatMap(bytes -> Stream.of(Writes.values()).map(writes -> Arguments.of(slow, bytes, writes))));
    }

    @ParameterizedTest
    @MethodSource("grid")
    void fastWatcherDoesNotWaitForSlowOnesToFinish(SlowWatchers slow, int valueBytes, Writes writes) throws Exception {
        int revisions = valueBytes == SMALL ? 2_000 : 4;
        if (writes == Writes.BACKLOG) {
            fast.putInThePast(revisions, valueBytes);
        } else {
            fast.open(member.connect(GRPC_GO));
            member.tick();
        }
        startSlowWatchers(slow);

        // A revision of over 16 KiB needs the memory of a slow watcher's response.
        long maxMillis = valueBytes == SMALL && writes != Writes.TRANSACTION ? NO_WAIT_MILLIS : TURN_MILLIS;
        if (slow == SlowWatchers.OF_SMALL_EVENTS && writes != Writes.SINGLE_PUTS) {
            maxMillis = TURN_MILLIS; // they leave no memory for the prefixes of a backlog
        }
        switch (writes) {
            case SINGLE_PUTS -> {
                fast.put(1, valueBytes);
                assertThat(fast.awaitAll()).isLessThanOrEqualTo(maxMillis);
                member.runFor(1);
                fast.put(1, valueBytes);
            }
            case TRANSACTION -> fast.put(128, Math.min(valueBytes, LARGE / 128));
            case BURST -> {
                for (int i = 0; i < revisions; i++) {
                    fast.put(1, valueBytes);
                }
            }
            case BACKLOG -> {
                if (valueBytes == LARGE) {
                    maxMillis = 3 * TURN_MILLIS; // after the oldest new stream and a slow one
                }
                fast.open(member.connect(GRPC_GO));
            }
        }
        assertThat(fast.awaitAll()).isLessThanOrEqualTo(maxMillis);
        assertThat(slowWatchers).noneMatch(Watcher::hasAll);
        member.assertEveryByteIsReturned();
    }

    @ParameterizedTest
    @EnumSource
    void slowWatchersFinishBesideAFastOne(SlowWatchers slow) throws Exception {
        fast.open(member.connect(GRPC_GO));
        startSlowWatchers(slow);
        for (int i = 0; i < 600 && !slowWatchers.stream().allMatch(Watcher::hasAll); i++) {
            fast.put(1, 20_000);
            member.tick();
            member.tick();
        }
        assertThat(slowWatchers).allMatch(watcher -> watcher.received.equals(watcher.expected));
        fast.awaitAll();
    }

    /// An idle watcher has kept up, however slowly it reads. The fast one's event comes before, among or after theirs.
    @ParameterizedTest
    @CsvSource({
        "true, 30000, 100",
        "true, 1400000, 100",
        "true, 250000, 50",
        "false, 30000, 100",
        "false, 30000, 50",
        "false, 1400000, 100"
    })
    void fastWatcherDoesNotWaitForAllSlowOnesThatWereIdle(boolean hasReadMuch, int valueBytes, int position)
            throws Exception {
        fast.open(member.connect(GRPC_GO));
        for (int i = 0; i < 100; i++) {
            slowWatchers.add(new Watcher("slow/" + i));
            slowWatchers.getLast().open(member.connect(NETTY).withLink(SlowWatchers.OF_250_KB.bytesPerSecond));
        }
        member.tick();
        for (int i = 0; hasReadMuch && i < 5; i++) {
            fast.put(1, LARGE);
            fast.awaitAll();
        }
        member.runFor(1);

        slowWatchers.subList(0, position).forEach(watcher -> watcher.put(1, 250_000));
        member.tick();
        fast.put(1, valueBytes);
        slowWatchers.subList(position, 100).forEach(watcher -> watcher.put(1, 250_000));

        assertThat(fast.awaitAll()).isLessThanOrEqualTo(TURN_MILLIS);
        slowWatchers.forEach(Watcher::awaitAll);
    }

    /// Their backlogs are cut too, and so compete for the memory of small responses.
    @Test
    void slowWatchersOfSmallValuesDelayNeitherSmallNorLargeEvents() throws Exception {
        fast.open(member.connect(GRPC_GO));
        member.tick();
        startSlowWatchers(SlowWatchers.OF_2_KB);
        for (int i = 0; i < 20; i++) {
            fast.put(1, SMALL);
            assertThat(fast.awaitAll()).isLessThanOrEqualTo(EmbeddedFrontEnd.TICK_MILLIS);
        }
        fast.put(1, LARGE);
        assertThat(fast.awaitAll()).isLessThanOrEqualTo(TURN_MILLIS);
        assertThat(slowWatchers).anyMatch(watcher -> !watcher.hasAll());
    }

    /// The small events keep the budget full, so that response is sent above it. Their readers need 4 s to free
    /// as much memory.
    @ParameterizedTest
    @ValueSource(ints = {5_000, 100_000})
    void smallEventsDoNotWaitForALargeResponseAboveTheBudget(int bytesPerSecond) throws Exception {
        var large = new Watcher("large");
        var call = large.open(member.connect(NETTY).withLink(bytesPerSecond));
        fast.open(member.connect(GRPC_GO));
        startSparseWatchers(120, 200, 2_000);

        large.put(1, LARGE);
        member.runUntil(30, () -> call.receivedBytes() > 1_000);
        for (int i = 0; i < 20; i++) {
            member.tick();
            fast.put(1, SMALL);
            assertThat(fast.awaitAll()).isLessThanOrEqualTo(NO_WAIT_MILLIS);
        }
        assertThat(call.receivedBytes()).isBetween(1_000L, LARGE - 1L);
        member.assertEveryByteIsReturned();
    }

    /// They are to this budget what 2,000 are to that of a 128 MiB heap. The front end checks the memory at each step.
    @Test
    void manySlowWatchersOfSmallEventsStayWithinTheBoundAndLetALargeOnePass() throws Exception {
        fast.open(member.connect(GRPC_GO));
        startSparseWatchers(500, 200, 2_000);

        fast.put(1, 30_000);
        assertThat(fast.awaitAll()).isLessThanOrEqualTo(TURN_MILLIS);
        assertThat(slowWatchers).noneMatch(Watcher::hasAll);
        member.assertEveryByteIsReturned();
    }

    /// The last large response that is admitted exceeds the budget by more than a fifth.
    @Test
    void largeResponsesLeaveTheMemoryOfSmallOnes() throws Exception {
        fast.open(member.connect(GRPC_GO));
        for (int valueBytes : List.of(2_900_000, 2_800_000)) {
            var watcher = new Watcher("slow/" + valueBytes);
            watcher.putInThePast(1, valueBytes);
            watcher.open(member.connect(NETTY).withLink(100_000));
        }
        member.runFor(1);
        assertThat(member.watches.eventBytes()).isGreaterThan(EmbeddedFrontEnd.EVENT_BYTES * 5 / 4);
        fast.put(1, SMALL);
        assertThat(fast.awaitAll()).isLessThanOrEqualTo(NO_WAIT_MILLIS);
    }

    @Test
    void slowWatchersFinishBesideFastOnesThatNeverCatchUp() throws Exception {
        var fastCalls = new ArrayList<ModelCall>();
        for (int i = 0; i < 8; i++) {
            fastCalls.add(member.connect(NETTY).withLink(2_000_000).watch("fast/" + i));
        }
        member.tick();
        for (int i = 0; i < 8 * 30; i++) {
            member.watches.put("fast/" + i % 8, 1_000_000);
        }
        member.runFor(1);
        var slow = new Watcher("slow");
        slow.putInThePast(2, 100_000);
        slow.open(member.connect(NETTY).withLink(100_000));

        assertThat(slow.awaitAll()).isLessThanOrEqualTo(8_000);
        assertThat(fastCalls).allMatch(call -> call.messageCount() < 30);
    }
}
