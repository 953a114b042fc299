package dev.cetera.apply;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RequestHeader;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.auth.CredentialProviders;
import dev.cetera.cluster.Members;
import dev.cetera.disk.NoSyncDisk;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.schema.Backend;
import dev.cetera.v2.V2Store;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.infra.Blackhole;

/// Measures decoding and applying a committed entry and building its response. The time includes a backend commit every
/// 5,000 entries and a compaction every 20,000, on the same thread. There are 20,000 keys of 8 bytes with values of 256
/// bytes; nothing is synced.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class StateMachineBench {
    static final int KEYS = 20_000;

    private static final int COMMIT_EVERY = 5_000;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

    private NoSyncDisk disk;
    private StateMachine machine;
    private final SplittableRandom random = new SplittableRandom(1);
    private final byte[][] puts = new byte[KEYS][];
    private final byte[][] txns = new byte[KEYS][];
    private long index;

    @Setup
    public void open() throws IOException {
        disk = new NoSyncDisk();
        var v2Store = new V2Store();
        machine = StateMachine.open(
                        Backend.open(disk, disk.directory().resolve("db")),
                        v2Store,
                        new Members(v2Store),
                        2,
                        Long.MAX_VALUE,
                        ApplyFixture.RELEASE,
                        CredentialProviders.withoutTokens(),
                        _ -> {})
                .machine();
        for (int i = 0; i < KEYS; i++) {
            puts[i] = encoded(InternalRaftRequest.newBuilder().setPut(put(i)));
            txns[i] = encoded(InternalRaftRequest.newBuilder().setTxn(txn(i)));
            if (!(apply(puts[i]) instanceof ApplyResult.Request)) {
                throw new IllegalStateException("a put was refused");
            }
        }
        machine.backend().commit();
    }

    @TearDown
    public void close() throws IOException {
        machine.backend().close();
        disk.close();
    }

    @Benchmark
    @OperationsPerInvocation(KEYS)
    public void put(Blackhole blackhole) throws IOException {
        applyAll(puts, blackhole);
    }

    /// A comparison and a put.
    @Benchmark
    @OperationsPerInvocation(KEYS)
    public void txn(Blackhole blackhole) throws IOException {
        applyAll(txns, blackhole);
    }

    /// Applies as many random requests as there are keys, and then compacts, which restores the store's size.
    private void applyAll(byte[][] requests, Blackhole blackhole) throws IOException {
        for (int i = 1; i <= KEYS; i++) {
            blackhole.consume(apply(requests[random.nextInt(KEYS)]));
            if (i % COMMIT_EVERY == 0) {
                machine.backend().commit();
            }
        }
        compact(blackhole);
    }

    private ApplyResult apply(byte[] data) throws IOException {
        return machine.apply(new Entry(1, ++index, EntryType.NORMAL, data), 0, 0);
    }

    private void compact(Blackhole blackhole) throws IOException {
        var request = CompactionRequest.newBuilder()
                .setRevision(machine.store().view().revision());
        var result = apply(encoded(InternalRaftRequest.newBuilder().setCompaction(request)));
        if (!(result instanceof ApplyResult.Compacting compacting)) {
            throw new IllegalStateException("the compaction was refused: " + result);
        }
        while (compacting.compaction().step()) {
            blackhole.consume(index);
        }
    }

    private static byte[] encoded(InternalRaftRequest.Builder request) {
        return request.setHeader(RequestHeader.newBuilder().setID(0x1234_5678_9abcL))
                .build()
                .toByteArray();
    }

    private static PutRequest.Builder put(int n) {
        return PutRequest.newBuilder().setKey(key(n)).setValue(VALUE);
    }

    private static TxnRequest.Builder txn(int n) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key(n))
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setResult(Compare.CompareResult.GREATER)
                        .setCreateRevision(0))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(n)));
    }

    private static ByteString key(int n) {
        return ByteString.copyFrom(ByteBuffer.allocate(8).putLong(n).array());
    }
}
