package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.testkit.Seeds;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class LogTest {
    private static Entry entry(long term, long index) {
        return new Entry(term, index, EntryType.NORMAL, new byte[(int) (index % 7)]);
    }

    private static Log logOfTerms(long... terms) {
        var log = new Log(SnapshotMeta.NONE, List.of(), 0, 0);
        for (int i = 0; i < terms.length; i++) {
            log.append(entry(terms[i], i + 1L));
        }
        return log;
    }

    @Test
    void bootstrapEntriesAreCommittedOnlyWhenAnotherEntryFollowsThem() {
        var bootstrap = LongStream.rangeClosed(1, 3)
                .mapToObj(index -> new Entry(1, index, EntryType.CONF_CHANGE, new byte[0]))
                .toList();
        var log = new Log(SnapshotMeta.NONE, bootstrap.subList(0, 2), 0, 0);
        assertThat(log.committed()).as("after a torn write").isZero();

        log.append(bootstrap.getLast());
        log.commitTo(3);
        assertThat(log.committed()).isZero();

        log.append(entry(2, 4));
        log.commitTo(3);
        assertThat(log.committed()).isEqualTo(3);
        assertThat(new Log(SnapshotMeta.NONE, bootstrap, 3, 0).committed())
                .as("the member that wrote them")
                .isEqualTo(3);
    }

    @Test
    void compactionIndexMatchesReferenceModel() {
        for (long seed : Seeds.range(0, 500)) {
            var random = new Random(seed);
            var log = logOfTerms();
            int count = 1 + random.nextInt(60);
            for (long index = 1; index <= count; index++) {
                log.append(entry(1, index));
            }
            log.commitTo(count);
            log.nextCommittedEntries(count, Long.MAX_VALUE);
            log.appliedTo(count);
            log.compact(random.nextInt(count));
            long snapshot = random.nextInt(count + 1);
            long keepEntries = random.nextInt(20);
            long keepBytes = random.nextInt(60);
            long base = log.base();
            long expected = Math.max(snapshot, base);
            if (snapshot > base) {
                expected = LongStream.rangeClosed(base, snapshot)
                        .filter(to -> snapshot - to <= keepEntries && log.bytesIn(to + 1, snapshot) <= keepBytes)
                        .findFirst()
                        .orElseThrow();
            }
            assertThat(Math.max(base, log.compactionIndex(snapshot, keepEntries, keepBytes)))
                    .as("seed " + seed)
                    .isEqualTo(expected);
        }
    }

    @Test
    void randomOperationsMatchTreeMapModel() {
        for (long seed : Seeds.range(0, 300)) {
            var random = new Random(seed);
            var log = logOfTerms();
            var model = new TreeMap<Long, Entry>();
            long term = 1;
            for (int step = 0; step < 60; step++) {
                long last = log.lastIndex();
                switch (random.nextInt(4)) {
                    case 0, 1 -> {
                        term += random.nextInt(2);
                        for (int n = random.nextInt(40); n > 0; n--) {
                            var next = entry(term, log.lastIndex() + 1);
                            log.append(next);
                            model.put(next.index(), next);
                        }
                    }
                    case 2 -> {
                        long from = last - random.nextInt(5);
                        if (from > log.committed() && from <= last) {
                            log.truncateFrom(from);
                            model.tailMap(from, true).clear();
                        }
                    }
                    default -> {
                        log.commitTo(log.committed() + (last - log.committed()) / 2);
                        var batch = log.nextCommittedEntries(last, 1 + random.nextInt(1000));
                        batch.forEach(entry -> assertThat(entry).isEqualTo(model.get(entry.index())));
                        log.appliedTo(log.applying());
                        log.compact(Math.max(0, log.applied() - random.nextInt(50)));
                        model.headMap(log.base(), true).clear();
                    }
                }
                assertThat(log.slice(log.firstIndex(), log.lastIndex()))
                        .as("seed %d, step %d", seed, step)
                        .containsExactlyElementsOf(model.values());
                assertThat(log.bytes())
                        .isEqualTo(model.values().stream()
                                .mapToLong(e -> e.data().length)
                                .sum());
            }
        }
    }

    @Test
    void rejectHintIsLastIndexWhoseTermIsNotHigher() {
        var log = logOfTerms(1, 1, 2, 2, 5, 5);
        assertThat(LongStream.rangeClosed(0, 6).map(term -> log.findConflictByTerm(6, term)))
                .containsExactly(0L, 2L, 4L, 4L, 4L, 6L, 6L);
        assertThat(log.findConflictByTerm(3, 9)).isEqualTo(3);
        assertThat(log.findConflictByTerm(99, 9)).isEqualTo(6);
    }

    @Test
    void aMessageHoldsAsManyEntriesAsFitAndAtLeastOne() {
        var log = logOfTerms(1, 1, 1, 1);
        assertThat(log.sliceWithin(1, 1)).hasSize(1);
        assertThat(log.sliceWithin(1, 32 + 1 + 32 + 2)).hasSize(2);
        assertThat(log.sliceWithin(1, 1000)).hasSize(4);
        assertThat(log.sliceWithin(5, 1000)).isEmpty();
    }

    @Test
    void committedEntriesAreNeverTruncatedOrUncommitted() {
        var log = logOfTerms(1, 1, 1);
        log.commitTo(2);
        assertThatThrownBy(() -> log.truncateFrom(2)).isInstanceOf(IllegalStateException.class);
        log.commitTo(1);
        assertThat(log.committed()).isEqualTo(2);
        assertThatThrownBy(() -> log.commitTo(4))
                .hasMessage(
                        "tocommit(4) is out of range [lastIndex(3)]. Was the raft log corrupted, truncated, or lost?");
    }

    @Test
    void appendThrowsOnIndexGapOrDecreasingTerm() {
        var log = logOfTerms(1, 2);
        assertThatThrownBy(() -> log.append(entry(2, 4))).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> log.append(entry(1, 3))).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void sliceIsUnaffectedByLaterTruncation() {
        var log = logOfTerms(1, 1, 1);
        var slice = log.slice(1, 3);
        log.truncateFrom(2);
        log.append(entry(3, 2));
        assertThat(slice).containsExactly(entry(1, 1), entry(1, 2), entry(1, 3));
    }
}
