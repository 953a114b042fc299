package dev.cetera.apply;

import static dev.cetera.apply.ApplyFixture.compact;
import static dev.cetera.apply.ApplyFixture.put;
import static dev.cetera.apply.ApplyFixture.raftRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.RequestHeader;
import dev.cetera.auth.CredentialProviders;
import dev.cetera.auth.TokenListener;
import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.disk.FakeDisk;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.History;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.mvcc.Store;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Replacement;
import dev.cetera.v2.V2Store;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/// Tests snapshot installation. Each value holds the ID of its database and the revision that set it, so a read that
/// mixes two databases is detected. Every revision sets one key.
class SnapshotInstallTest {
    private static final int KEY_COUNT = 40;
    private static final Path RECEIVED_DB = Path.of("/received");
    private static final RangeQuery ALL = RangeQuery.between(new byte[] {0}, new byte[] {0});

    private static void applyPuts(ApplyFixture machine, int databaseId, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            long revision = machine.revision() + 1;
            machine.apply(raftRequest(put("k" + revision % KEY_COUNT, databaseId + "/" + revision)));
        }
    }

    private static byte[] buildDatabase(int databaseId, int putCount, long compactRevision) throws IOException {
        var machine = new ApplyFixture(new FakeDisk(databaseId), Long.MAX_VALUE);
        applyPuts(machine, databaseId, putCount);
        if (compactRevision > 0) {
            machine.apply(compact(compactRevision));
        }
        machine.state.backend().commit();
        try (var snapshot = machine.state.backend().snapshot()) {
            var bytes = new byte[Math.toIntExact(snapshot.size())];
            var _ = snapshot.readCopy(0, bytes, 0, bytes.length);
            return bytes;
        }
    }

    private static @org.jspecify.annotations.Nullable Compaction install(
            FakeDisk disk, StateMachine machine, byte[] database) throws IOException {
        disk.put(RECEIVED_DB, database);
        try (var received = Replacement.open(disk, RECEIVED_DB, ShrinkPolicy.NEVER)) {
            long index;
            try (var snapshot = received.snapshot()) {
                index = snapshot.consistentIndex();
            }
            var meta = new SnapshotMeta(index, 1, ConfState.NONE);
            return machine.install(received, new Snapshot(meta, new V2Store().save()));
        }
    }

    private static int databaseIdOf(KeyValue kv) {
        var value = new String(kv.value(), StandardCharsets.UTF_8);
        int slash = value.indexOf('/');
        assertThat(Long.parseLong(value.substring(slash + 1))).isEqualTo(kv.modRevision());
        return Integer.parseInt(value.substring(0, slash));
    }

    /// Reads all keys, and returns the ID of the database that they came from.
    private static int readAll(Store store) throws IOException {
        if (!(store.range(ALL) instanceof Outcome.Success<RangeResult>(var result))) {
            throw new AssertionError("the newest revision can't be read");
        }
        int databaseId = databaseIdOf(result.kvs().getFirst());
        long maxModRevision = 0;
        for (var kv : result.kvs()) {
            assertThat(databaseIdOf(kv)).isEqualTo(databaseId);
            maxModRevision = Math.max(maxModRevision, kv.modRevision());
        }
        assertThat(maxModRevision).isEqualTo(result.revision());
        assertThat(result.kvs()).hasSize(KEY_COUNT);
        return databaseId;
    }

    private static void readHistory(Store store) throws IOException {
        var view = store.view();
        long fromRevision = Math.max(2, view.revision() - 50);
        if (store.history(fromRevision, new History.Limits(50, 1 << 20, Long.MAX_VALUE))
                instanceof Outcome.Success<History>(var history)) {
            var databaseIds = new ArrayList<Integer>();
            for (Changes changes : history.changes()) {
                changes.events().forEach(event -> databaseIds.add(databaseIdOf(event.kv())));
            }
            assertThat(databaseIds.stream().distinct().count()).isLessThanOrEqualTo(1);
        }
        assertThat(store.hashKv(0)).isInstanceOf(Outcome.Success.class);
    }

    @Test
    void snapshotInstallIsAtomicForReaders() throws Exception {
        var disk = new FakeDisk(1);
        var member = new ApplyFixture(disk, Long.MAX_VALUE);
        applyPuts(member, 0, 200);
        var backend = member.state.backend();
        var store = member.state.store();
        var stop = new AtomicBoolean();
        // Limited, because a compaction waits while defragmentations follow each other.
        var defragmentations = new Semaphore(0);
        try (var threads = Executors.newCachedThreadPool()) {
            var futures = new ArrayList<Future<?>>();
            for (int i = 0; i < 2; i++) {
                futures.add(threads.submit(repeatUntil(stop, () -> readAll(store))));
            }
            futures.add(threads.submit(repeatUntil(stop, () -> {
                readHistory(store);
                return 0;
            })));
            futures.add(threads.submit(repeatUntil(stop, () -> {
                backend.commit();
                if (defragmentations.tryAcquire()) {
                    backend.defragment();
                }
                return 0;
            })));
            try {
                for (int databaseId = 1; databaseId <= 25; databaseId++) {
                    long compactRevision = databaseId % 3 == 0 ? 150 + databaseId : 0;
                    defragmentations.release(4);
                    var unfinishedCompaction = install(
                            disk, member.state, buildDatabase(databaseId, 200 + 20 * databaseId, compactRevision));
                    assertThat(unfinishedCompaction != null).isEqualTo(compactRevision > 0);
                    assertThat(readAll(store)).isEqualTo(databaseId);
                    applyMorePuts(member.state, databaseId);
                    while (unfinishedCompaction != null && unfinishedCompaction.step()) {}
                }
            } finally {
                stop.set(true);
            }
            for (var future : futures) {
                future.get();
            }
        }
    }

    private static Callable<Void> repeatUntil(AtomicBoolean stop, Callable<?> task) {
        return () -> {
            while (!stop.get()) {
                task.call();
            }
            return null;
        };
    }

    /// Applies the entries that follow the snapshot.
    private static void applyMorePuts(StateMachine machine, int databaseId) throws IOException {
        for (int i = 0; i < 10; i++) {
            long revision = machine.store().view().revision() + 1;
            var request = InternalRaftRequest.newBuilder()
                    .setHeader(RequestHeader.newBuilder().setID(1))
                    .setPut(put("k" + revision % KEY_COUNT, databaseId + "/" + revision))
                    .build();
            machine.apply(
                    new Entry(1, machine.backend().consistentIndex() + 1, EntryType.NORMAL, request.toByteArray()),
                    0,
                    0);
        }
    }

    @Test
    void snapshotInstallAbortsRunningCompaction() throws Exception {
        var disk = new FakeDisk(1);
        var member = new ApplyFixture(disk, Long.MAX_VALUE);
        applyPuts(member, 0, 300);
        if (!(member.apply(compact(250)) instanceof ApplyResult.Compacting compacting)) {
            throw new AssertionError("refused");
        }
        assertThat(install(disk, member.state, buildDatabase(1, 400, 0))).isNull();
        assertThat(compacting.compaction().isAborted()).isTrue();
        assertThat(compacting.compaction().step()).isFalse();
        assertThat(member.state.store().view().compactRevision()).isEqualTo(-1);
        assertThat(member.state.store().history(2, new History.Limits(1_000, 1 << 20, Long.MAX_VALUE)))
                .isInstanceOfSatisfying(
                        Outcome.Success.class,
                        result ->
                                assertThat(((History) result.value()).changes()).hasSize(400));
    }

    @Test
    void snapshotInstallDiscardsPendingBackendWrites() throws Exception {
        var disk = new FakeDisk(1);
        var member = new ApplyFixture(disk, Long.MAX_VALUE);
        applyPuts(member, 0, 10);
        member.apply(ApplyFixture.grant(5, 100));
        assertThat(member.state.backend().pendingChanges()).isPositive();
        var database = buildDatabase(1, 100, 0);
        install(disk, member.state, database);
        assertThat(member.state.backend().pendingChanges()).isZero();
        assertThat(member.state.lessor().list()).isEmpty();
        member.state.backend().commit();
        try (var snapshot = member.state.backend().snapshot()) {
            assertThat(snapshot.check()).isEmpty();
            assertThat(snapshot.cursor(Bucket.LEASE).first()).isFalse();
        }
        assertThat(readAll(member.state.store())).isEqualTo(1);
    }

    /// Records the store's revision at the moment when the auth state is replaced.
    private static final class RevisionRecorder implements TokenListener {
        LongSupplier revision = () -> 0;
        long revisionAtRestart;

        @Override
        public void onAuthEnabled() {}

        @Override
        public void onAuthDisabled() {}

        @Override
        public void onTokenIssued(String token, String user) {}

        @Override
        public void invalidateUser(String user) {}

        @Override
        public void reset(boolean enabled) {
            revisionAtRestart = revision.getAsLong();
        }
    }

    @Test
    void snapshotInstallReplacesAuthStateBeforeKeys() throws Exception {
        var disk = new FakeDisk(1);
        var recorder = new RevisionRecorder();
        var credentialProviders =
                new CredentialProviders(CredentialProviders.withoutTokens().passwordHasher(), recorder);
        var member = new ApplyFixture(disk, Long.MAX_VALUE, credentialProviders);
        applyPuts(member, 0, 3);
        long before = member.revision();
        recorder.revision = member::revision;
        install(disk, member.state, buildDatabase(1, 100, 0));
        assertThat(recorder.revisionAtRestart).isEqualTo(before);
        assertThat(member.revision()).isGreaterThan(before);
    }

    @Test
    void entriesInInstalledSnapshotAreNotReapplied() throws Exception {
        var disk = new FakeDisk(1);
        var member = new ApplyFixture(disk, Long.MAX_VALUE);
        applyPuts(member, 0, 3);
        install(disk, member.state, buildDatabase(1, 100, 0));
        long consistentIndex = member.state.backend().consistentIndex();
        var request = InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setID(1))
                .setPut(put("k1", "1/2"))
                .build()
                .toByteArray();
        long revision = member.revision();
        assertThat(member.state.apply(new Entry(1, consistentIndex, EntryType.NORMAL, request), 0, 0))
                .isInstanceOf(ApplyResult.NoOp.class);
        assertThat(member.revision()).isEqualTo(revision);
        assertThat(member.state.apply(new Entry(1, consistentIndex + 1, EntryType.NORMAL, request), 0, 0))
                .isInstanceOf(ApplyResult.Request.class);
        assertThat(member.revision()).isEqualTo(revision + 1);
    }
}
