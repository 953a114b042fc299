package dev.cetera.listener;

import static dev.cetera.listener.ModelCall.OK;
import static dev.cetera.listener.ModelCall.OPEN;
import static dev.cetera.listener.ModelCall.RESET;
import static dev.cetera.listener.ModelConnection.Library.GRPC_GO;
import static dev.cetera.listener.ModelConnection.Library.NETTY;
import static dev.cetera.listener.ModelConnection.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.listener.ModelConnection.Library;
import dev.cetera.node.Callback;
import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Mixes of readers at an [EmbeddedFrontEnd], which must keep three rules:
///
/// 1. A stream that waits for its own window delays no other call or event.
/// 2. No client is ended unless another needs what it holds.
/// 3. Memory stays bounded, and every byte is returned.
final class ReaderMixTest {
    private static final String RANGE = "KV/Range";
    private static final String STREAM = "KV/RangeStream";

    /// The budget for unsent responses in a heap of 256 MiB.
    private static final long BUDGET = 32 << 20;

    private static final long SMALL_BUDGET = 4 << 20;

    private interface Scenario {
        void run(EmbeddedFrontEnd member) throws Exception;
    }

    private static void run(long budgetBytes, Scenario scenario) throws Exception {
        try (var member = new EmbeddedFrontEnd(budgetBytes)) {
            scenario.run(member);
            member.assertEveryByteIsReturned();
        }
    }

    private static List<ModelCall> repeat(int count, Supplier<ModelCall> call) {
        return Stream.generate(call).limit(count).toList();
    }

    private static void assertComplete(EmbeddedFrontEnd member, long seconds, List<ModelCall> calls) {
        member.runUntil(seconds, () -> calls.stream().allMatch(ModelCall::hasEnded));
        assertThat(calls).extracting(ModelCall::outcome).containsOnly(OK);
    }

    /// Asserts that a put, a new watch and a small event each take one tick.
    private static void assertNoDelay(EmbeddedFrontEnd member, ModelConnection connection) {
        var key = "probe/" + member.nanos();
        var put = connection.put();
        var watch = connection.watch(key);
        member.tick();
        assertThat(put.outcome()).as("a put").isEqualTo(OK);
        member.watches.put(key, 100);
        member.tick();
        assertThat(watch.messageCount()).as("the responses of a small watch").isEqualTo(2);
        watch.cancel();
    }

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /// Starts a range that exceeds its window.
    private static ModelCall randomList(Random random, ModelConnection connection) {
        int valueBytes = pick(random, List.of(1_000, 10_000, 400_000));
        int bytes = connection.library.windowBytes + random.nextInt(800_000, 1_500_000);
        return connection.list(pick(random, List.of(RANGE, STREAM, STREAM)), bytes / valueBytes, valueBytes);
    }

    @Test
    void withinTheBudgetNoReaderDelaysOrEndsAnother() throws Exception {
        Seeds.forEach(
                6,
                seed -> run(BUDGET, member -> {
                    var random = new Random(seed);
                    var connections =
                            List.of(member.connect(GRPC_GO), member.connect(pick(random, List.of(Library.values()))));
                    var calls = new ArrayList<>(List.of(connections.getFirst().put()));
                    for (int i = random.nextInt(20, 50); i > 0; i--) {
                        var call = randomList(random, pick(random, connections));
                        calls.add(
                                switch (random.nextInt(4)) {
                                    case 0 -> call.readAt(0);
                                    case 1 -> call.readAt(random.nextInt(5_000, 100_000));
                                    case 2 -> call.readAt(200_000).putAfterEachMessage();
                                    default -> call.readAfter(pick(random, calls));
                                });
                    }
                    for (int i = 0; i < 15; i++) {
                        member.runFor(5);
                        assertNoDelay(member, pick(random, connections));
                        assertComplete(
                                member, 1, List.of(pick(random, connections).list(RANGE, 300, 1_000)));
                    }
                    calls.forEach(call -> call.readAt(UNLIMITED));
                    assertComplete(member, 10, calls);
                }));
    }

    @Test
    void beyondTheBudgetReadersTakeTurnsAndOnlyStalledOnesEnd() throws Exception {
        Seeds.forEach(
                6,
                seed -> run(SMALL_BUDGET, member -> {
                    var random = new Random(seed);
                    var shared = member.connect(GRPC_GO);
                    var readers = new ArrayList<ModelCall>();
                    var watchers = new ArrayList<ModelCall>();
                    var cancelled = new ArrayList<ModelCall>();
                    for (int i = 0; i < 10; i++) {
                        member.watches.putInThePast("large/" + i, 1_000_000);
                    }
                    for (int i = random.nextInt(60, 100); i > 0; i--) {
                        var own = member.connect(GRPC_GO).withLink(random.nextInt(50_000, 400_000));
                        var either = pick(random, List.of(own, shared));
                        switch (random.nextInt(8)) {
                            case 0 -> randomList(random, own.withLink(0));
                            case 1 -> randomList(random, either).readAt(0);
                            case 2 -> cancelled.add(randomList(random, either).readAt(100_000));
                            case 3 ->
                                readers.add(randomList(random, shared)
                                        .readAt(200_000)
                                        .putAfterEachMessage());
                            case 4 -> watchers.add(either.watch("large/" + random.nextInt(10)));
                            case 5 ->
                                either.watch("large/" + random.nextInt(10)).readAt(0);
                            default -> readers.add(randomList(random, own));
                        }
                    }
                    member.tick();
                    assertThat(member.unsent.waiterCount()).isPositive();
                    for (var call : cancelled) {
                        member.runFor(random.nextInt(3));
                        assertNoDelay(member, shared);
                        call.cancel();
                    }
                    assertComplete(member, 300, readers);
                    member.runUntil(300, () -> watchers.stream().allMatch(watcher -> watcher.messageCount() == 2));
                    assertThat(watchers).allMatch(watcher -> watcher.messageCount() == 2 && !watcher.hasEnded());
                }));
    }

    @ParameterizedTest
    @CsvSource({"NETTY, 20, 600, 10000", "GRPC_GO, 200, 80, 10000", "GRPC_GO, 50, 3, 1000000"})
    void workersThatPutAfterEachChunkComplete(Library library, int workers, int count, int valueBytes)
            throws Exception {
        run(BUDGET, member -> {
            var connection = member.connect(library);
            var streams = repeat(workers, () -> connection.list(STREAM, count, valueBytes));
            streams.forEach(stream -> stream.readAt(1_000_000).putAfterEachMessage());
            assertComplete(member, 15, streams);
            assertThat(streams).allMatch(stream -> stream.receivedBytes() > (long) count * valueBytes);
        });
    }

    @Test
    void streamsThatFillTheBudgetDelayNoLargeReadOfTheirClient() throws Exception {
        run(BUDGET, member -> {
            var connection = member.connect(GRPC_GO);
            var streams = repeat(50, () -> connection.list(STREAM, 3, 1_000_000).readAt(0));
            member.runFor(2);
            assertComplete(member, 5, repeat(50, () -> connection.list(RANGE, 1, 1_000_000)));
            streams.forEach(stream -> stream.readAt(UNLIMITED));
            assertComplete(member, 15, streams);
        });
    }

    /// Each stream reopens its window only every 21 s, so it would be ended if the streams filled the budget.
    @ParameterizedTest
    @ValueSource(longs = {BUDGET, SMALL_BUDGET})
    void slowStreamsOfAProxyDelayNoOtherCall(long budgetBytes) throws Exception {
        run(budgetBytes, member -> {
            var proxy = member.connect(NETTY);
            var streams = repeat(20, () -> proxy.list(STREAM, 700, 10_000).readAt(100_000));
            member.runFor(5);
            assertNoDelay(member, proxy);
            assertComplete(member, 70, streams);
        });
    }

    @Test
    void unreadUnaryResponsesDelayNoOtherCall() throws Exception {
        run(BUDGET, member -> {
            var key = ByteString.copyFromUtf8("large");
            var put = PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(new byte[200_000]));
            member.node.put(put.build(), Callback.noop());
            var connection = member.connect(GRPC_GO);
            var get = RangeRequest.newBuilder().setKey(key).build();
            for (int i = 0; i < 30; i++) {
                connection.call(RANGE, get).readAt(0);
                connection.list(RANGE, 100, 10_000).readAt(0);
            }
            member.runFor(1);
            assertNoDelay(member, connection);
            assertComplete(member, 1, List.of(connection.list(RANGE, 100, 10_000)));
        });
    }

    /// One value takes 20 s. Watchers of the same value share it, and the others take turns.
    @ParameterizedTest
    @CsvSource({"1, 21", "20, 110"})
    void slowWatchersDelayNoSmallEvent(int values, int seconds) throws Exception {
        run(BUDGET, member -> {
            for (int i = 0; i < values; i++) {
                member.watches.putInThePast("large/" + i, 1_000_000);
            }
            var watchers = new ArrayList<ModelCall>();
            for (int i = 0; i < 20; i++) {
                watchers.add(member.connect(NETTY).withLink(50_000).watch("large/" + i % values));
            }
            var fast = member.connect(GRPC_GO);
            for (int i = 0; i < seconds; i++) {
                member.runFor(1);
                assertNoDelay(member, fast);
            }
            assertThat(watchers).extracting(ModelCall::messageCount).containsOnly(2);
        });
    }

    /// The slow watchers need minutes, and one of their values takes 10 s.
    @Test
    void largeEventTakesItsTurnAmongSmallerOnes() throws Exception {
        run(BUDGET, member -> {
            var random = new Random(1);
            int sites = (int) (EmbeddedFrontEnd.EVENT_BYTES / 60_000);
            for (int i = 0; i < 10 * sites; i++) {
                member.watches.putInThePast("site/" + i % sites, random.nextInt(70_000, 120_000));
            }
            var fast = member.connect(GRPC_GO).watch("config");
            for (int i = 0; i < sites; i++) {
                member.connect(NETTY).withLink(10_000).watch("site/" + i);
            }
            member.runFor(20);
            member.watches.put("config", 200_000);
            member.runFor(15);
            assertThat(fast.messageCount()).isEqualTo(2);
        });
    }

    @Test
    void stalledWatchersEndOnlyWhenAnotherWaits() throws Exception {
        run(BUDGET, member -> {
            var connection = member.connect(GRPC_GO);
            member.watches.putInThePast("a", (int) EmbeddedFrontEnd.EVENT_BYTES);
            member.watches.putInThePast("b", 1_000_000);
            var stalled = connection.watch("a").readAt(0);
            member.runFor(100);
            assertThat(stalled.outcome()).isEqualTo(OPEN);
            var other = connection.watch("b");
            member.runFor(1);
            assertThat(stalled.outcome()).isEqualTo(RESET);
            assertThat(other.messageCount()).isEqualTo(2);
        });
    }

    @Test
    void onlyClientCompletesHoweverSlowlyItReads() throws Exception {
        run(BUDGET, member -> {
            var stream = member.connect(NETTY).list(STREAM, 10_000, 1_000).readAt(20_000);
            assertComplete(member, 500, List.of(stream));
        });
    }

    @Test
    void fastClientDoesNotWaitBesideSteadyOnes() throws Exception {
        run(SMALL_BUDGET, member -> {
            for (int i = 0; i < 100; i++) {
                member.connect(NETTY).withLink(40_000).list(RANGE, 10_000, 10_000);
            }
            member.runFor(30);
            assertThat(member.unsent.waiterCount()).isGreaterThan(20);
            assertComplete(member, 1, List.of(member.connect(NETTY).list(RANGE, 200, 10_000)));
        });
    }
}
