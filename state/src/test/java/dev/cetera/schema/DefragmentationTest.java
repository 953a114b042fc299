package dev.cetera.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.DiskFullException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.OpenMode;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests operations that run concurrently with a defragmentation.
class DefragmentationTest {
    private static final Path DIRECTORY = Path.of("/data");
    private static final Path DB = DIRECTORY.resolve("db");
    private static final byte[] LEASE_KEY = {1};

    /// The number of rows in a batch.
    private static final int BATCH_ROWS = 10_000;

    @FunctionalInterface
    private interface Action {
        void run() throws Exception;
    }

    private final FakeDisk disk = new FakeDisk(1);
    private Backend backend;
    private long revision;

    /// Runs on the defragmenting thread when it has committed a batch, with the number of batches in `batchCount`.
    private Action afterBatch = () -> {};

    private int batchCount;

    @BeforeEach
    void open() throws IOException {
        disk.createDirectories(DIRECTORY);
        disk.syncDirectory(Path.of("/"));
        backend = Backend.open(withBatchHook(), DB);
        append(3 * BATCH_ROWS);
    }

    @AfterEach
    void close() throws IOException {
        backend.close();
    }

    /// Returns the disk, with `afterBatch` attached to the temporary file.
    private Disk withBatchHook() {
        return proxy(Disk.class, disk, (method, arguments, result) -> {
            if (method.equals("open") && OpenMode.CREATE.equals(arguments[1]) && !DB.equals(arguments[0])) {
                return withBatchHook((DiskFile) result);
            }
            return result;
        });
    }

    private DiskFile withBatchHook(DiskFile file) {
        int[] syncs = {0};
        return proxy(DiskFile.class, file, (method, _, result) -> {
            // Creating the file takes two syncs, and so does each commit.
            if (method.equals("sync") && ++syncs[0] > 2 && syncs[0] % 2 == 0) {
                batchCount++;
                afterBatch.run();
            }
            return result;
        });
    }

    @FunctionalInterface
    private interface Observer {
        Object onReturn(String method, Object[] arguments, Object result) throws Exception;
    }

    private static <T> T proxy(Class<T> type, T target, Observer observer) {
        InvocationHandler handler = (_, method, arguments) -> {
            try {
                return observer.onReturn(method.getName(), arguments, method.invoke(target, arguments));
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private void append(int rows) throws IOException {
        for (int i = 0; i < rows; i++) {
            backend.put(Bucket.KEY, Revision.putKey(++revision, 0), new byte[] {(byte) revision});
        }
        backend.put(Bucket.LEASE, LEASE_KEY, Revision.putKey(revision, 0));
        backend.consistentIndex(revision);
        backend.commit();
    }

    /// Runs an action on another thread after the given batch. It fails if the defragmentation blocks it.
    private void afterBatch(int batch, Action action) {
        afterBatch = () -> {
            if (batchCount == batch) {
                runConcurrently(action);
            }
        };
    }

    private static void runConcurrently(Action action) throws Exception {
        var task = task(action);
        Thread.ofPlatform().start(task);
        assertThat(task.get(60, TimeUnit.SECONDS)).isTrue();
    }

    private static FutureTask<Boolean> task(Action action) {
        Callable<Boolean> call = () -> {
            action.run();
            return true;
        };
        return new FutureTask<>(call);
    }

    /// Starts a task after the first batch, and continues the defragmentation once that task waits for it.
    private void startAfterFirstBatch(FutureTask<Boolean> task) {
        afterBatch = () -> {
            if (batchCount == 1) {
                var thread = Thread.ofPlatform().start(task);
                Await.await("it waits", Duration.ofSeconds(60), () -> thread.getState() == Thread.State.WAITING);
            }
        };
    }

    private void assertCompleteAfterPowerLoss() throws IOException {
        assertThat(backend.isDefragmenting()).isFalse();
        assertThat(disk.list(DIRECTORY)).containsExactly("db");
        try (var restarted = Backend.open(disk.copy().crash(), DB);
                var snapshot = restarted.snapshot()) {
            long recordCount = 0;
            for (var cursor = snapshot.cursor(Bucket.KEY); cursor.next(); ) {
                recordCount++;
                assertThat(Revision.mainOf(cursor.key())).isEqualTo(recordCount);
            }
            assertThat(recordCount).isEqualTo(revision);
            assertThat(snapshot.get(Bucket.LEASE, LEASE_KEY)).isEqualTo(Revision.putKey(revision, 0));
            assertThat(snapshot.consistentIndex()).isEqualTo(revision);
            assertThat(snapshot.check()).isEmpty();
        }
    }

    @Test
    void commitsDuringDefragmentationReachNewFile() throws IOException {
        var checkpoint = ByteString.copyFromUtf8("checkpoint");
        afterBatch = () -> {
            if (batchCount <= 4) {
                runConcurrently(() -> {
                    assertThat(backend.annotate(
                                    0, annotation -> annotation.withCheckpoint(checkpoint, annotation.unindexedSums())))
                            .isTrue();
                    append(100);
                });
            }
        };
        backend.defragment();
        assertThat(batchCount).as("two rounds and the last step").isEqualTo(5);
        assertCompleteAfterPowerLoss();
        try (var snapshot = backend.snapshot()) {
            assertThat(snapshot.verifyRows().checkpoint()).isEqualTo(checkpoint);
        }
    }

    @Test
    void defragmentationFinishesWhenWritesAreAsFastAsCopy() throws IOException {
        afterBatch = () -> {
            if (batchCount <= 6) {
                runConcurrently(() -> append(BATCH_ROWS));
            } else if (batchCount == 7) {
                var commit = Thread.ofPlatform().start(task(backend::commit));
                Await.await("commits wait", Duration.ofSeconds(60), () -> commit.getState() == Thread.State.WAITING);
            }
        };
        backend.defragment();
        assertThat(revision).isEqualTo(9 * BATCH_ROWS);
        assertCompleteAfterPowerLoss();
    }

    @Test
    void defragmentationDefersCompactionPurges() throws IOException {
        var revisionKeys = List.of(Revision.putKey(1, 0));
        afterBatch(2, () -> {
            assertThat(backend.isDefragmenting()).isTrue();
            assertThat(backend.purge(0, revisionKeys, RecordSums.EMPTY, null)).isFalse();
        });
        backend.defragment();
        assertCompleteAfterPowerLoss();
        assertThat(backend.purge(0, revisionKeys, RecordSums.EMPTY, null)).isTrue();
    }

    @Test
    void backendReplacementAbortsDefragmentation() throws IOException {
        // The last batch before commits wait, and an earlier one.
        for (int batch : new int[] {5, 1}) {
            var received = DIRECTORY.resolve("received");
            disk.put(received, disk.bytes(DB));
            var replacement = Replacement.open(disk, received, ShrinkPolicy.NEVER);
            long receivedRevision = revision;
            append(10);
            batchCount = 0;
            afterBatch(batch, () -> backend.replaceWith(replacement, () -> {}));
            backend.defragment();
            assertThat(batchCount).isEqualTo(batch);
            revision = receivedRevision;
            assertCompleteAfterPowerLoss();
            append(BATCH_ROWS);
        }
    }

    @Test
    void closeAbortsDefragmentationAndWaitsForCleanup() throws Exception {
        var closeTask = task(() -> {
            backend.close();
            assertThat(disk.list(DIRECTORY)).containsExactly("db");
        });
        startAfterFirstBatch(closeTask);
        assertThatThrownBy(backend::defragment).isInstanceOf(ClosedChannelException.class);
        assertThat(closeTask.get()).isTrue();
        assertThat(batchCount).isEqualTo(1);
        assertCompleteAfterPowerLoss();
    }

    @Test
    void concurrentDefragmentationsAreSerialized() throws Exception {
        var second = task(backend::defragment);
        startAfterFirstBatch(second);
        backend.defragment();
        assertThat(second.get()).isTrue();
        assertThat(batchCount).isEqualTo(10);
        assertCompleteAfterPowerLoss();
    }

    @Test
    void fullDiskAbortsDefragmentationAndCommitsContinue() throws IOException {
        afterBatch(1, () -> disk.limitCapacity(disk.usedBytes()));
        assertThatThrownBy(backend::defragment).isInstanceOf(DiskFullException.class);
        append(10);
        assertCompleteAfterPowerLoss();
    }

    @Test
    void corruptKeyAtBatchBoundaryFailsDefragmentation() throws IOException {
        backend.close();
        var file = disk.bytes(DB);
        var key = Revision.putKey(BATCH_ROWS, 0);
        for (int offset = 0; offset + key.length <= file.length; offset++) {
            if (Arrays.equals(file, offset, offset + key.length, key, 0, key.length)) {
                ByteBuffer.wrap(file).putLong(offset, 2 * BATCH_ROWS);
            }
        }
        disk.put(DB, file);
        backend = Backend.open(disk, DB);
        assertThatThrownBy(backend::defragment)
                .isInstanceOf(CorruptionException.class)
                .hasMessageContaining("keys out of order");
    }
}
