package dev.cetera.rpc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.rpc.watch.ReadingMeter.Pace;
import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class TurnOrderTest {
    private static final class Waiter implements TurnOrder.Waiter {
        final String name;
        final long bytes;
        Pace pace;

        Waiter(String name, Pace pace, long bytes) {
            this.name = name;
            this.pace = pace;
            this.bytes = bytes;
        }

        @Override
        public Pace pace() {
            return pace;
        }

        @Override
        public long awaitedBytes() {
            return bytes;
        }
    }

    private final TurnOrder<Waiter> order = new TurnOrder<>();

    private Waiter add(String name, Pace pace, long bytes) {
        var waiter = new Waiter(name, pace, bytes);
        order.add(waiter);
        return waiter;
    }

    private Waiter take(long nowNanos) {
        order.advanceTo(nowNanos);
        var waiter = order.peek();
        order.take(waiter, nowNanos);
        return waiter;
    }

    private List<String> takeAll() {
        var names = new ArrayList<String>();
        while (order.size() > 0) {
            names.add(take(0).name);
        }
        return names;
    }

    @Test
    void fastStreamsGoFirstAndEachPairOfKindsAlternates() {
        for (int i = 1; i <= 2; i++) {
            add("slow" + i, Pace.SLOW, 1);
            add("new" + i, Pace.UNKNOWN, 1);
            add("caughtUp" + i, Pace.CAUGHT_UP, 1);
            add("prompt" + i, Pace.PROMPT, 1);
        }

        assertThat(takeAll())
                .containsExactly("prompt1", "caughtUp1", "prompt2", "caughtUp2", "new1", "slow1", "new2", "slow2");
    }

    @ParameterizedTest
    @EnumSource
    void onlyUnprovenStreamsRotateAmongOldestNewestAndSmallest(Pace pace) {
        for (var name : List.of("a", "b", "c", "d", "e")) {
            add(name, pace, name.equals("c") ? 1 : 2);
        }

        assertThat(String.join("", takeAll()))
                .isEqualTo(pace == Pace.UNKNOWN || pace == Pace.CAUGHT_UP ? "aecbd" : "abcde");
    }

    @Test
    void aStreamKeepsItsPlaceUntilItIsNextWithAnotherPace() {
        var changed = add("changed", Pace.PROMPT, 1);
        add("slow", Pace.SLOW, 1);
        changed.pace = Pace.SLOW;
        order.add(changed);

        assertThat(order.has(Pace.PROMPT)).isTrue();
        assertThat(takeAll()).containsExactly("slow", "changed");
    }

    @Test
    void aStreamStopsWaitingAlsoIfItsPaceChangesJustBeforeItsTurn() {
        var waiter = add("a", Pace.PROMPT, 1);
        assertThat(order.peek()).isSameAs(waiter);
        waiter.pace = Pace.SLOW;

        order.take(waiter, 0);

        assertThat(order.size()).isZero();
    }

    @Test
    void theOtherStreamsGoFirstForEveryOtherPeriod() {
        add("prompt", Pace.PROMPT, 1);
        add("slow", Pace.SLOW, 1);
        var names = new ArrayList<String>();
        for (int i = 0; i < 6; i++) {
            var waiter = take(i * TurnQueue.TURN_NANOS / 2);
            names.add(waiter.name);
            order.add(waiter);
        }

        assertThat(names).containsExactly("prompt", "prompt", "slow", "slow", "prompt", "prompt");
    }

    /// Every stream waits again at once after its turn.
    @Test
    void noStreamStarves() {
        var paces = List.of(Pace.values());
        long nowNanos = 0;
        for (long seed : Seeds.range(0, 200)) {
            var random = new Random(seed);
            var all = new ArrayList<Waiter>();
            for (int i = 0; i < 12; i++) {
                all.add(add("s" + i, paces.get(random.nextInt(paces.size())), random.nextInt(100)));
            }
            var unserved = new ArrayList<>(all);
            for (int turn = 0; turn < 200; turn++) {
                nowNanos += TurnQueue.TURN_NANOS / 10;
                var waiter = take(nowNanos);
                unserved.remove(waiter);
                order.add(waiter);
            }
            assertThat(unserved).as("seed " + seed).isEmpty();
            all.forEach(order::remove);
        }
    }
}
