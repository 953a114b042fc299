package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.index.IndexLimits;
import dev.cetera.index.KeyVersion;
import dev.cetera.index.load.IndexSettings;
import dev.cetera.schema.Backend;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Runs readers concurrently with an applier, a committer and a compaction. Every transaction writes every key, so a
/// read that is not atomic returns two revisions in one result.
class StoreConcurrencyTest {
    private static final int KEY_COUNT = 30;
    /// The minimum number of iterations of each background task while transactions are applied.
    private static final int ROUNDS = 200;

    private static final int MAX_PENDING_CHANGES = 20 * KEY_COUNT;

    private static final byte[] ALL = {0};
    private static final byte[] NONE = {};

    private final Store store;
    private final Backend backend;
    private final ConcurrentLinkedQueue<Compaction> compactions = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final Semaphore rounds = new Semaphore(0);

    StoreConcurrencyTest() throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(Path.of("/data"));
        backend = Backend.open(disk, Path.of("/data/db"));
        var limits = StoreLimits.DEFAULTS.withIndex(new IndexLimits(8, 50_000, 1024, 1 << 20, 20_000, 4));
        store = Store.restore(backend, limits, IndexSettings.besideBackend(backend))
                .store();
    }

    @Test
    void readersSeeOneRevisionDuringWritesCommitsAndCompactions() throws Exception {
        try (var threads = Executors.newCachedThreadPool()) {
            var futures = new ArrayList<Future<?>>();
            futures.add(threads.submit(repeatUntilStopped(this::commitAndCompact)));
            futures.add(threads.submit(repeatUntilStopped(this::readLatest)));
            futures.add(threads.submit(repeatUntilStopped(this::readOldRevision)));
            futures.add(threads.submit(repeatUntilStopped(this::readHistory)));
            try {
                for (var i = 1; rounds.availablePermits() < futures.size() * ROUNDS && !stopped.get(); i++) {
                    apply(i);
                    // Like the real applier, stay within a bound of the committer.
                    while (backend.pendingChanges() > MAX_PENDING_CHANGES && !stopped.get()) {
                        Thread.onSpinWait();
                    }
                }
            } finally {
                stopped.set(true);
            }
            for (var future : futures) {
                future.get();
            }
        }
    }

    /// Event loops close cursors, and must not block.
    @Test
    void closingRangeCursorDoesNotWaitForReadInProgress() throws Exception {
        apply(1);
        backend.commit();
        store.releaseObsolete();
        var openCursor = new AtomicReference<@Nullable RangeCursor>();
        Predicate<KeyVersion> closingFilter = _ -> {
            var cursor = openCursor.get();
            if (cursor != null) {
                assertThat(CompletableFuture.runAsync(cursor::close)).succeedsWithin(Duration.ofSeconds(20));
                assertThat(backend.openTransactions()).as("while it is read").isEqualTo(1);
            }
            return true;
        };
        var spec = new RangeSpec(RangeQuery.between(NONE, ALL), RangeSpec.Order.BY_KEY, closingFilter, false);
        if (!(Cursors.openAndMeasure(store, spec, 0, 0) instanceof Outcome.Success(var cursor))) {
            throw new AssertionError("refused");
        }
        openCursor.set(cursor);
        assertThat(cursor.next(Long.MAX_VALUE)).as("half a piece").isEmpty();
        assertThat(backend.openTransactions()).isZero();
    }

    private interface Task {
        void run(Random random) throws IOException;
    }

    /// Repeats a task until the applier stops; the first [#ROUNDS] iterations count. A failure ends the test.
    private Callable<Integer> repeatUntilStopped(Task task) {
        return () -> {
            var random = new Random(1);
            var round = 0;
            try {
                while (!stopped.get()) {
                    task.run(random);
                    if (++round <= ROUNDS) {
                        rounds.release();
                    }
                }
            } finally {
                stopped.set(true);
            }
            return round;
        };
    }

    private void apply(int index) throws IOException {
        var txn = store.begin();
        var value = ByteBuffer.allocate(8).putLong(store.view().revision() + 1).array();
        for (var key = 0; key < KEY_COUNT; key++) {
            txn.put(new byte[] {(byte) (key + 1)}, value, 0);
        }
        txn.end();
        if (index % 7 == 0 && compactions.isEmpty()) {
            var compaction = store.compact(store.view().revision() - index % 3);
            if (compaction instanceof Outcome.Success(var accepted)) {
                compactions.add(accepted);
            }
        }
        backend.consistentIndex(index);
        store.releaseObsolete();
    }

    private void commitAndCompact(Random random) throws IOException {
        backend.commit();
        store.maintain();
        var compaction = compactions.peek();
        if (compaction != null && !compaction.step(1 + random.nextInt(2000))) {
            compactions.remove();
        }
        if (random.nextInt(50) == 0) {
            backend.defragment();
        }
    }

    private void readLatest(Random random) throws IOException {
        check(store.range(RangeQuery.between(NONE, ALL)), 0);
    }

    private void readOldRevision(Random random) throws IOException {
        var atRevision = Math.max(2, store.view().revision() - random.nextInt(10));
        if (store.view().revision() >= atRevision) {
            check(store.range(RangeQuery.between(NONE, ALL).atRevision(atRevision)), atRevision);
        }
    }

    private void check(Outcome<RangeResult> outcome, long atRevision) {
        if (!(outcome instanceof Outcome.Success(var range))) {
            assertThat(store.view().compactRevision()).isGreaterThan(atRevision);
            return;
        }
        var revision = atRevision == 0 ? range.revision() : atRevision;
        assertThat(range.count()).isEqualTo(revision == 1 ? 0 : KEY_COUNT);
        assertThat(range.kvs()).hasSize((int) range.count()).allSatisfy(kv -> {
            assertThat(kv.modRevision()).isEqualTo(revision);
            assertThat(ByteBuffer.wrap(kv.value()).getLong()).isEqualTo(revision);
        });
    }

    private void readHistory(Random random) throws IOException {
        var from = Math.max(2, store.view().revision() - random.nextInt(20));
        if (!(store.history(from, new History.Limits(1 + random.nextInt(10), 10_000, Long.MAX_VALUE))
                instanceof Outcome.Success(var history))) {
            assertThat(store.view().compactRevision()).isGreaterThan(from);
            return;
        }
        var next = from;
        for (var changes : history.changes()) {
            assertThat(changes.revision()).isEqualTo(next++);
            assertThat(changes.events()).hasSize(KEY_COUNT);
        }
        assertThat(history.nextRevision()).isEqualTo(next);
    }
}
