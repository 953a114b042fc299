package dev.cetera.lab.interop.api;

import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Invalid requests: each gets etcd's error code and text and changes nothing. The member keeps running
/// and can restart.
@Tag("interop")
class BadInputInteropTest {
    private static final String FUTURE_REVISION =
            "OUT_OF_RANGE: etcdserver: mvcc: required revision is a future revision";
    private static final String COMPACTED = "OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted";
    private static final String EMPTY_KEY = "INVALID_ARGUMENT: etcdserver: key is not provided";
    private static final String DUPLICATE_KEY = "INVALID_ARGUMENT: etcdserver: duplicate key given in txn request";
    private static final String TOO_MANY_OPS = "INVALID_ARGUMENT: etcdserver: too many operations in txn request";
    private static final String LEASE_NOT_FOUND = "NOT_FOUND: etcdserver: requested lease not found";
    private static final String KEY_NOT_FOUND = "INVALID_ARGUMENT: etcdserver: key not found";
    private static final long REVISION = 5;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Member member;
    private RawConnection rawConnection;
    private KVGrpc.KVBlockingStub kv;

    private final SoftAssertions softly = new SoftAssertions();

    @BeforeEach
    void start() throws IOException, InterruptedException {
        member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(Program.underTest());
        rawConnection = scope.closing(new RawConnection(member));
        kv = KVGrpc.newBlockingStub(rawConnection.channel());
        for (int i = 0; i < REVISION - 1; i++) {
            var _ = kv.put(put("a").setValue(key("v" + i)).build());
        }
        var _ = kv.compact(CompactionRequest.newBuilder().setRevision(3).build());
    }

    @Test
    void invalidRequestsGetEtcdErrorsAndChangeNothing() {
        int hash = rawConnection.hash().getHash();
        checkInvalidReads();
        checkInvalidWrites();
        checkInvalidTxns();
        checkInvalidLeaseAndMaintenanceRequests();
        softly.assertAll();
        assertThat(rawConnection.hash().getHash()).isEqualTo(hash);
        assertThat(rawConnection.hash().getHeader().getRevision()).isEqualTo(REVISION);
    }

    private void checkInvalidReads() {
        assertRejected(EMPTY_KEY, () -> kv.range(RangeRequest.getDefaultInstance()));
        assertRejected(FUTURE_REVISION, () -> kv.range(range().setRevision(99).build()));
        assertRejected(
                FUTURE_REVISION,
                () -> kv.range(range().setRevision(Long.MAX_VALUE).build()));
        assertRejected(COMPACTED, () -> kv.range(range().setRevision(2).build()));
        // As in etcd, a negative revision means the current one.
        softly.assertThat(kv.range(range().setRevision(-5).build()).getCount()).isEqualTo(1);
        softly.assertThat(kv.range(range().setRevision(Long.MIN_VALUE).build()).getCount())
                .isEqualTo(1);
        // etcd 3.3 panics on this request.
        assertRejected(
                "INVALID_ARGUMENT: etcdserver: invalid sort option",
                () -> kv.range(range().setSortTargetValue(7).build()));
        softly.assertThat(kv.range(range().setLimit(-1).build()).getKvsCount()).isEqualTo(1);
        softly.assertThat(kv.range(range().setRangeEnd(key("A")).build()).getCount())
                .isZero();
    }

    private void checkInvalidWrites() {
        assertRejected(EMPTY_KEY, () -> kv.put(PutRequest.getDefaultInstance()));
        assertRejected(
                "INVALID_ARGUMENT: etcdserver: value is provided",
                () -> kv.put(put("a").setValue(key("x")).setIgnoreValue(true).build()));
        assertRejected(
                "INVALID_ARGUMENT: etcdserver: lease is provided",
                () -> kv.put(put("a").setLease(5).setIgnoreLease(true).build()));
        assertRejected(
                KEY_NOT_FOUND, () -> kv.put(put("none").setIgnoreValue(true).build()));
        assertRejected(
                KEY_NOT_FOUND, () -> kv.put(put("none").setIgnoreLease(true).build()));
        assertRejected(LEASE_NOT_FOUND, () -> kv.put(put("a").setLease(77).build()));
        assertRejected(LEASE_NOT_FOUND, () -> kv.put(put("a").setLease(-1).build()));
        assertRejected(
                "INVALID_ARGUMENT: etcdserver: request is too large",
                () -> kv.put(put("a").setValue(zeros(1_572_864)).build()));
        assertRejected(
                "RESOURCE_EXHAUSTED: grpc: received message larger than max (3000008 vs. 2097152)",
                () -> kv.put(put("a").setValue(zeros(3_000_000)).build()));
        assertRejected(EMPTY_KEY, () -> kv.deleteRange(DeleteRangeRequest.getDefaultInstance()));
        assertRejected(FUTURE_REVISION, () -> kv.compact(compaction(99)));
        assertRejected(COMPACTED, () -> kv.compact(compaction(3)));
        assertRejected(COMPACTED, () -> kv.compact(compaction(-1)));
        for (byte[] malformed : List.of(new byte[] {10, 50, 1}, new byte[] {-1, -1, -1})) {
            String status = statusOf(() -> callWithRawBody("etcdserverpb.KV/Put", malformed));
            softly.assertThat(status).startsWith("INTERNAL: grpc: error unmarshalling request: ");
        }
        softly.assertThat(statusOf(() -> callWithRawBody("etcdserverpb.KV/Nothing", new byte[0])))
                .startsWith("UNIMPLEMENTED: ");
    }

    private void checkInvalidTxns() {
        RequestOp putX = op(put("x"));
        RequestOp deleteX = RequestOp.newBuilder()
                .setRequestDeleteRange(deleteRangeRequest(key("w"), key("z")))
                .build();
        RequestOp rangeA = RequestOp.newBuilder().setRequestRange(range()).build();
        assertRejected(DUPLICATE_KEY, () -> kv.txn(txn(putX, putX)));
        assertRejected(DUPLICATE_KEY, () -> kv.txn(txn(putX, deleteX)));
        assertRejected(DUPLICATE_KEY, () -> kv.txn(txn(putX, nested(txn(putX)))));
        assertRejected(
                DUPLICATE_KEY,
                () -> kv.txn(TxnRequest.newBuilder()
                        .addFailure(putX)
                        .addFailure(putX)
                        .build()));
        assertRejected(TOO_MANY_OPS, () -> kv.txn(txn(repeated(rangeA, 129))));
        assertRejected(TOO_MANY_OPS, () -> kv.txn(txn(nested(txn(repeated(rangeA, 129))))));
        assertRejected(EMPTY_KEY, () -> kv.txn(txn(op(PutRequest.newBuilder()))));
        assertRejected(
                EMPTY_KEY,
                () -> kv.txn(TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setVersion(1))
                        .build()));
        assertRejected(LEASE_NOT_FOUND, () -> kv.txn(txn(putX, op(put("y").setLease(99)))));
        assertRejected(KEY_NOT_FOUND, () -> kv.txn(txn(putX, op(put("y").setIgnoreValue(true)))));
        var futureRange = RequestOp.newBuilder().setRequestRange(range().setRevision(99));
        assertRejected(FUTURE_REVISION, () -> kv.txn(txn(putX, futureRange.build())));
        var compactedRange = RequestOp.newBuilder().setRequestRange(range().setRevision(2));
        assertRejected(COMPACTED, () -> kv.txn(txn(putX, compactedRange.build())));
    }

    private void checkInvalidLeaseAndMaintenanceRequests() {
        var leases = LeaseGrpc.newBlockingStub(rawConnection.channel());
        var maintenance = MaintenanceGrpc.newBlockingStub(rawConnection.channel());
        assertRejected(
                "OUT_OF_RANGE: etcdserver: too large lease TTL",
                () -> leases.leaseGrant(
                        LeaseGrantRequest.newBuilder().setTTL(Long.MAX_VALUE).build()));
        assertRejected(
                LEASE_NOT_FOUND,
                () -> leases.leaseRevoke(
                        LeaseRevokeRequest.newBuilder().setID(4242).build()));
        assertRejected(
                FUTURE_REVISION,
                () -> maintenance.hashKV(
                        HashKVRequest.newBuilder().setRevision(99).build()));
        assertRejected(
                COMPACTED,
                () -> maintenance.hashKV(
                        HashKVRequest.newBuilder().setRevision(2).build()));
    }

    /// WAL entries are replayed at every start, so one that crashes the member would crash it each time.
    @Test
    void unknownAlarmTypesCrashNeitherTheMemberNorItsRestart() throws Exception {
        var maintenance = MaintenanceGrpc.newBlockingStub(rawConnection.channel());
        for (int type : List.of(0, 9, -1)) {
            for (int action : List.of(0, 1, 2, 7)) {
                var _ = maintenance.alarm(AlarmRequest.newBuilder()
                        .setActionValue(action)
                        .setAlarmValue(type)
                        .build());
            }
        }
        assertThat(maintenance.alarm(AlarmRequest.getDefaultInstance()).getAlarmsCount())
                .isZero();
        member.kill();
        member.start(Program.underTest());
        assertThat(member.get("/health").body()).contains("true");
    }

    private void assertRejected(String expected, Runnable request) {
        softly.assertThat(statusOf(request)).isEqualTo(expected);
    }

    private static String statusOf(Runnable request) {
        try {
            request.run();
            return "accepted";
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() + ": " + e.getStatus().getDescription();
        }
    }

    private void callWithRawBody(String method, byte[] body) {
        var descriptor = MethodDescriptor.<byte[], byte[]>newBuilder(
                        new ByteArrayMarshaller(), new ByteArrayMarshaller())
                .setFullMethodName(method)
                .setType(MethodDescriptor.MethodType.UNARY)
                .build();
        var _ = ClientCalls.blockingUnaryCall(rawConnection.channel(), descriptor, CallOptions.DEFAULT, body);
    }

    private record ByteArrayMarshaller() implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static ByteString key(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static ByteString zeros(int count) {
        return ByteString.copyFrom(new byte[count]);
    }

    private static RangeRequest.Builder range() {
        return RangeRequest.newBuilder().setKey(key("a"));
    }

    private static PutRequest.Builder put(String key) {
        return PutRequest.newBuilder().setKey(key(key));
    }

    private static CompactionRequest compaction(long revision) {
        return CompactionRequest.newBuilder().setRevision(revision).build();
    }

    private static RequestOp op(PutRequest.Builder put) {
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    private static RequestOp nested(TxnRequest txn) {
        return RequestOp.newBuilder().setRequestTxn(txn).build();
    }

    private static TxnRequest txn(RequestOp... operations) {
        return TxnRequest.newBuilder().addAllSuccess(List.of(operations)).build();
    }

    private static RequestOp[] repeated(RequestOp operation, int count) {
        var operations = new ArrayList<RequestOp>();
        IntStream.range(0, count).forEach(_ -> operations.add(operation));
        return operations.toArray(RequestOp[]::new);
    }
}
