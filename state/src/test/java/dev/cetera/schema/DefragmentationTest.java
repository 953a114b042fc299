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
    private static final byte[] LEASE = {1};

    /// The number of rows in a batch.
    private static final int BATCH = 10_000;

    @FunctionalInterface
    private interface Action {
        void run() throws Exception;
    }

    private final FakeDisk disk = new FakeDisk(1);
    private Backend backend;
    private long revision;

    /// Runs on the defragmenting thread when it has committed a batch, with the number of batches in `batches`.
    private Action afterBatch = () -> {};

    private int batches;

    @BeforeEach
    void open() throws IOException {
        disk.createDirectories(DIRECTORY);
        disk.syncDirectory(Path.of("/"));
        backend = Backend.open(observed(), DB);
        append(3 * BATCH);
    }

    @AfterEach
    void close() throws IOException {
        backend.close();
    }

    /// Returns the disk, with `afterBatch` attached to the temporary file.
    private Disk observed() {
        return proxy(Disk.class, disk, (method, arguments, result) -> {
            if (method.equals("open") && OpenMode.CREATE.equals(arguments[1]) && !DB.equals(arguments[0])) {
                return observed((DiskFile) result);
            }
            return result;
        });
    }

    private DiskFile observed(DiskFile file) {
        int[] syncs = {0};
        return proxy(DiskFile.class, file, (method, _, result) -> {
            // Creating the file takes two syncs, and so does each commit.
            if (method.equals("sync") && ++syncs[0] > 2 && syncs[0] % 2 == 0) {
                batches++;
                afterBatch.run();
            }
            return result;
        });
    }

    @FunctionalInterface
    private interface Observer {
        Object returned(String method, Object[] arguments, Object result) throws Exception;
    }

    private static <T> T proxy(Class<T> type, T target, Observer observer) {
        InvocationHandler handler = (_, method, arguments) -> {
            try {
                return observer.returned(method.getName(), arguments, method.invoke(target, arguments));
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
        backend.put(Bucket.LEASE, LEASE, Revision.putKey(revision, 0));
        backend.consistentIndex(revision);
        backend.commit();
    }

    /// Runs an action on another thread after the given batch. It fails if the defragmentation blocks it.
    private void afterBatch(int batch, Action action) {
        afterBatch = () -> {
            if (batches == batch) {
                concurrently(action);
            }
        };
    }

    private static void concurrently(Action action) throws Exception {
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
            if (batches == 1) {
                var thread = Thread.ofPlatform().start(task);
                Await.await("it waits", Duration.ofSeconds(60), () -> thread.getState() == Thread.State.WAITING);
            }
        };
    }

    private void assertCompleteAfterPowerLoss() throws IOException {
        assertThat(backend.isDefragmenting()).isFalse();
        assertThat(disk.list(DIRECTORY)).containsExactly("db");
        try (var restarted = Backend.open(disk.copy().crash(), DB);
                var file = restarted.snapshot()) {
            long found = 0;
            for (var cursor = file.cursor(Bucket.KEY); cursor.next(); ) {
                found++;
                assertThat(Revision.mainOf(cursor.key())).isEqualTo(found);
            }
            assertThat(found).isEqualTo(revision);
            assertThat(file.get(Bucket.LEASE, LEASE)).isEqualTo(Revision.putKey(revision, 0));
            assertThat(file.consistentIndex()).isEqualTo(revision);
            assertThat(file.check()).isEmpty();
        }
    }

    @Test
    void commitsContinueAndReachTheNewFile() throws IOException {
        var checkpoint = ByteString.copyFromUtf8("checkpoint");
        afterBatch = () -> {
            if (batches <= 4) {
                concurrently(() -> {
                    assertThat(backend.annotate(0, old -> old.withCheckpoint(checkpoint, old.unindexed())))
                            .isTrue();
                    append(100);
                });
            }
        };
        backend.defragment();
        assertThat(batches).as("two rounds and the last step").isEqualTo(5);
        assertCompleteAfterPowerLoss();
        try (var file = backend.snapshot()) {
            assertThat(file.verifyRows().checkpoint()).isEqualTo(checkpoint);
        }
    }

    @Test
    void itFinishesAlthoughWritesAreAsFastAsTheCopy() throws IOException {
        afterBatch = () -> {
            if (batches <= 6) {
                concurrently(() -> append(BATCH));
            } else if (batches == 7) {
                var commit = Thread.ofPlatform().start(task(backend::commit));
                Await.await("commits wait", Duration.ofSeconds(60), () -> commit.getState() == Thread.State.WAITING);
            }
        };
        backend.defragment();
        assertThat(revision).isEqualTo(9 * BATCH);
        assertCompleteAfterPowerLoss();
    }

    @Test
    void purgesAreDeferred() throws IOException {
        var first = List.of(Revision.putKey(1, 0));
        afterBatch(2, () -> {
            assertThat(backend.isDefragmenting()).isTrue();
            assertThat(backend.purge(0, first, RecordSums.EMPTY, null)).isFalse();
        });
        backend.defragment();
        assertCompleteAfterPowerLoss();
        assertThat(backend.purge(0, first, RecordSums.EMPTY, null)).isTrue();
    }

    @Test
    void aReplacementAbortsIt() throws IOException {
        // The last batch before commits wait, and an earlier one.
        for (int batch : new int[] {5, 1}) {
            var received = DIRECTORY.resolve("received");
            disk.put(received, disk.bytes(DB));
            var replacement = Replacement.open(disk, received, ShrinkPolicy.NEVER);
            long receivedRevision = revision;
            append(10);
            batches = 0;
            afterBatch(batch, () -> backend.replaceBy(replacement, () -> {}));
            backend.defragment();
            assertThat(batches).isEqualTo(batch);
            revision = receivedRevision;
            assertCompleteAfterPowerLoss();
            append(BATCH);
        }
    }

    @Test
    void closingAbortsItAndWaitsForTheCleanup() throws Exception {
        var closing = task(() -> {
            backend.close();
            assertThat(disk.list(DIRECTORY)).containsExactly("db");
        });
        startAfterFirstBatch(closing);
        assertThatThrownBy(backend::defragment).isInstanceOf(ClosedChannelException.class);
        assertThat(closing.get()).isTrue();
        assertThat(batches).isEqualTo(1);
        assertCompleteAfterPowerLoss();
    }

    @Test
    void aSecondOneWaitsForTheFirst() throws Exception {
        var second = task(backend::defragment);
        startAfterFirstBatch(second);
        backend.defragment();
        assertThat(second.get()).isTrue();
        assertThat(batches).isEqualTo(10);
        assertCompleteAfterPowerLoss();
    }

    @Test
    void aFullDiskAbortsItAndCommitsContinue() throws IOException {
        afterBatch(1, () -> disk.limitCapacity(disk.usedBytes()));
        assertThatThrownBy(backend::defragment).isInstanceOf(DiskFullException.class);
        append(10);
        assertCompleteAfterPowerLoss();
    }

    @Test
    void aDamagedKeyAtTheEndOfABatchDoesNotSkipRows() throws IOException {
        backend.close();
        var file = disk.bytes(DB);
        var key = Revision.putKey(BATCH, 0);
        for (int at = 0; at + key.length <= file.length; at++) {
            if (Arrays.equals(file, at, at + key.length, key, 0, key.length)) {
                ByteBuffer.wrap(file).putLong(at, 2 * BATCH);
            }
        }
        disk.put(DB, file);
        backend = Backend.open(disk, DB);
        assertThatThrownBy(backend::defragment)
                .isInstanceOf(CorruptionException.class)
                .hasMessageContaining("keys out of order");
    }
}
