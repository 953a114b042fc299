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
    void completedWriteOfOverwrittenEntryDoesNotAdvanceDurableIndex() {
        var writeTracker = new WriteTracker(HardState.NONE, 4);
        var first = writeTracker.issue(STATE, 5);
        writeTracker.onTruncated(5);
        var second = writeTracker.issue(STATE, 5);
        writeTracker.onTruncated(5);
        var third = writeTracker.issue(STATE, 5);

        writeTracker.onPersisted(first);
        assertThat(writeTracker.durableIndex()).isEqualTo(4);
        writeTracker.onPersisted(second);
        assertThat(writeTracker.durableIndex()).isEqualTo(4);
        writeTracker.onPersisted(third);
        assertThat(writeTracker.durableIndex()).isEqualTo(5);
    }

    @Test
    void completingAWriteCompletesAllEarlierWrites() {
        var writeTracker = new WriteTracker(HardState.NONE, 0);
        writeTracker.issue(STATE, 3);
        var second = writeTracker.issue(STATE, 4);
        writeTracker.onPersisted(second);
        assertThat(writeTracker.durableIndex()).isEqualTo(4);
        assertThat(writeTracker.isIdle()).isTrue();
        writeTracker.onPersisted(second);
        assertThat(writeTracker.durableIndex()).isEqualTo(4);
    }

    @Test
    void completingAWriteThatWasNeverIssuedThrows() {
        var writeTracker = new WriteTracker(HardState.NONE, 0);
        assertThatThrownBy(() -> writeTracker.onPersisted(new Persisted(1, 1, 1)))
                .isInstanceOf(IllegalStateException.class);
    }

    /// The reference model is a list of terms, to which each write is applied when it completes. The prefix that it
    /// shares with the log, and that no outstanding write will change, is durable.
    @Test
    void durableIndexMatchesDiskModel() {
        for (long seed : Seeds.range(0, 2000)) {
            var random = new Random(seed);
            var writeTracker = new WriteTracker(HardState.NONE, 0);
            var log = new ArrayList<Integer>();
            var disk = new ArrayList<Integer>();
            record Pending(int from, List<Integer> terms, Persisted token) {}
            var pending = new ArrayList<Pending>();
            int nextTerm = 0;
            for (int step = 0; step < 30; step++) {
                switch (random.nextInt(4)) {
                    case 0 -> {
                        for (int n = random.nextInt(3); n >= 0; n--) {
                            log.add(nextTerm++);
                        }
                    }
                    case 1 -> {
                        if (!log.isEmpty()) {
                            int index = 1 + random.nextInt(log.size());
                            log.subList(index - 1, log.size()).clear();
                            writeTracker.onTruncated(index);
                            log.add(nextTerm++);
                        }
                    }
                    case 2 -> {
                        int from = (int) writeTracker.writtenIndex();
                        var terms = List.copyOf(log.subList(from, log.size()));
                        pending.add(new Pending(from, terms, writeTracker.issue(STATE, log.size())));
                    }
                    default -> {
                        if (!pending.isEmpty()) {
                            var write = pending.removeFirst();
                            disk.subList(Math.min(disk.size(), write.from), disk.size())
                                    .clear();
                            disk.addAll(write.terms);
                            writeTracker.onPersisted(write.token);
                        }
                    }
                }
                int durable = 0;
                int firstPendingIndex =
                        pending.stream().mapToInt(Pending::from).min().orElse(Integer.MAX_VALUE);
                while (durable < Math.min(disk.size(), log.size())
                        && durable < firstPendingIndex
                        && disk.get(durable).equals(log.get(durable))) {
                    durable++;
                }
                assertThat(writeTracker.durableIndex())
                        .as("seed %d, step %d", seed, step)
                        .isEqualTo(durable);
            }
        }
    }
}
