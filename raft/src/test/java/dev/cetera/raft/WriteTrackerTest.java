package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class WriteTrackerTest {
    private static final HardState STATE = new HardState(1, 0, 0);

    @Test
    void aReceiptForAnOverwrittenEntryProvesNothing() {
        var writeTracker = new WriteTracker(HardState.NONE, 4);
        var first = writeTracker.issue(STATE, 5);
        writeTracker.truncatedFrom(5);
        var second = writeTracker.issue(STATE, 5);
        writeTracker.truncatedFrom(5);
        var third = writeTracker.issue(STATE, 5);

        writeTracker.persisted(first);
        assertThat(writeTracker.durable()).isEqualTo(4);
        writeTracker.persisted(second);
        assertThat(writeTracker.durable()).isEqualTo(4);
        writeTracker.persisted(third);
        assertThat(writeTracker.durable()).isEqualTo(5);
    }

    @Test
    void oneReceiptStandsForAllBeforeIt() {
        var writeTracker = new WriteTracker(HardState.NONE, 0);
        writeTracker.issue(STATE, 3);
        var second = writeTracker.issue(STATE, 4);
        writeTracker.persisted(second);
        assertThat(writeTracker.durable()).isEqualTo(4);
        assertThat(writeTracker.isIdle()).isTrue();
        writeTracker.persisted(second);
        assertThat(writeTracker.durable()).isEqualTo(4);
    }

    @Test
    void aReceiptThatWasNeverHandedOutIsABug() {
        var writeTracker = new WriteTracker(HardState.NONE, 0);
        assertThatThrownBy(() -> writeTracker.persisted(new Persisted(1, 1, 1)))
                .isInstanceOf(IllegalStateException.class);
    }

    /// The reference model is a list of terms, to which each write is applied when it completes. The prefix that it
    /// shares with the log, and that no outstanding write will change, is durable.
    @Test
    void durableAgreesWithADisk() {
        for (long seed : Seeds.range(0, 2000)) {
            var random = new Random(seed);
            var writeTracker = new WriteTracker(HardState.NONE, 0);
            var log = new ArrayList<Integer>();
            var disk = new ArrayList<Integer>();
            record Pending(int from, List<Integer> terms, Persisted done) {}
            var pending = new ArrayList<Pending>();
            int unique = 0;
            for (int step = 0; step < 30; step++) {
                switch (random.nextInt(4)) {
                    case 0 -> {
                        for (int n = random.nextInt(3); n >= 0; n--) {
                            log.add(unique++);
                        }
                    }
                    case 1 -> {
                        if (!log.isEmpty()) {
                            int index = 1 + random.nextInt(log.size());
                            log.subList(index - 1, log.size()).clear();
                            writeTracker.truncatedFrom(index);
                            log.add(unique++);
                        }
                    }
                    case 2 -> {
                        int from = (int) writeTracker.written();
                        var terms = List.copyOf(log.subList(from, log.size()));
                        pending.add(new Pending(from, terms, writeTracker.issue(STATE, log.size())));
                    }
                    default -> {
                        if (!pending.isEmpty()) {
                            var write = pending.removeFirst();
                            disk.subList(Math.min(disk.size(), write.from), disk.size())
                                    .clear();
                            disk.addAll(write.terms);
                            writeTracker.persisted(write.done);
                        }
                    }
                }
                int durable = 0;
                int untouched = pending.stream().mapToInt(Pending::from).min().orElse(Integer.MAX_VALUE);
                while (durable < Math.min(disk.size(), log.size())
                        && durable < untouched
                        && disk.get(durable).equals(log.get(durable))) {
                    durable++;
                }
                assertThat(writeTracker.durable())
                        .as("seed %d, step %d", seed, step)
                        .isEqualTo(durable);
            }
        }
    }
}
