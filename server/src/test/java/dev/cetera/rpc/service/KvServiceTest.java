package dev.cetera.rpc.service;

import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static dev.cetera.rpc.GrpcRequests.rangeOp;
import static dev.cetera.testkit.Await.await;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc.KVBlockingStub;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.listener.TestServer;
import dev.cetera.logs.LogLines;
import dev.cetera.node.Availability;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.rpc.RequestParser;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

final class KvServiceTest {
    private TestServer server;
    private KVBlockingStub kv;

    @BeforeEach
    void start() throws Exception {
        server = new TestServer();
        kv = KVGrpc.newBlockingStub(server.channel());
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private static PutRequest put(String key) {
        return putRequest(bytes(key), bytes("v"));
    }

    private static RequestOp putOp(String key) {
        return RequestOp.newBuilder().setRequestPut(put(key)).build();
    }

    private static RequestOp ignoreValuePutOp(String key) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(bytes(key)).setIgnoreValue(true))
                .build();
    }

    private static RequestOp getOp(String key) {
        return rangeOp(RangeRequest.newBuilder().setKey(bytes(key)));
    }

    private static RequestOp deleteOp(String key, String end) {
        return RequestOp.newBuilder()
                .setRequestDeleteRange(deleteRangeRequest(bytes(key), bytes(end)))
                .build();
    }

    private static RequestOp txnOp(List<RequestOp> success, List<RequestOp> failure) {
        return RequestOp.newBuilder()
                .setRequestTxn(TxnRequest.newBuilder().addAllSuccess(success).addAllFailure(failure))
                .build();
    }

    private static TxnRequest txn(RequestOp... success) {
        return TxnRequest.newBuilder().addAllSuccess(List.of(success)).build();
    }

    private static Status errorStatus(Runnable call) {
        return catchThrowableOfType(StatusRuntimeException.class, call::run).getStatus();
    }

    private void assertRefused(Refusal error, Runnable call) {
        var status = errorStatus(call);
        assertThat(status.getDescription()).isEqualTo(error.text());
        assertThat(status.getCode()).isEqualTo(error.code());
        assertThat(server.node.requests).isEmpty();
    }

    @Test
    void rangeReturnsPutKeysWithTheMembersHeader() {
        var putResponse = kv.put(put("a"));
        assertThat(putResponse.getHeader().getRevision()).isEqualTo(2);
        assertThat(putResponse.getHeader().getClusterId()).isEqualTo(0xc1);
        assertThat(putResponse.getHeader().getMemberId()).isEqualTo(0xa1);
        assertThat(putResponse.getHeader().getRaftTerm()).isEqualTo(2);
        kv.put(put("b"));
        var rangeResponse = kv.range(RangeRequest.newBuilder()
                .setKey(bytes("a"))
                .setRangeEnd(bytes("z"))
                .setLimit(1)
                .build());
        assertThat(rangeResponse.getHeader().getRevision()).isEqualTo(3);
        assertThat(rangeResponse.getCount()).isEqualTo(2);
        assertThat(rangeResponse.getMore()).isTrue();
        assertThat(rangeResponse.getKvs(0).getKey()).isEqualTo(bytes("a"));
        assertThat(rangeResponse.getKvs(0).getValue()).isEqualTo(bytes("v"));
        assertThat(rangeResponse.getKvs(0).getModRevision()).isEqualTo(2);
    }

    /// Without its lease the put would be permanent, and without its comparison the transaction unconditional.
    @Test
    void aFieldWithTheWrongWireTypeIsRefusedAtAnyDepth() {
        var text = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(bytes("7"))
                .build();
        var number = UnknownFieldSet.Field.newBuilder().addVarint(7).build();
        var leased = put("b").toBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(PutRequest.LEASE_FIELD_NUMBER, text)
                        .build())
                .build();
        var nested = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(leased))
                .build();
        var compared = TxnRequest.newBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(TxnRequest.COMPARE_FIELD_NUMBER, number)
                        .build())
                .addSuccess(putOp("b"))
                .build();

        for (Runnable call : List.<Runnable>of(() -> kv.put(leased), () -> kv.txn(nested), () -> kv.txn(compared))) {
            assertThatThrownBy(call::run).hasMessageContainingAll("INTERNAL", "proto: wrong wireType");
        }
        assertThat(kv.range(RangeRequest.newBuilder().setKey(bytes("b")).build())
                        .getCount())
                .isZero();
    }

    @Test
    void unknownRequestFieldsAreDropped() throws Exception {
        var unknownFields = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addFixed32(7).build())
                .build();
        var inner = put("b").toBuilder().setUnknownFields(unknownFields).build();
        var request = TxnRequest.newBuilder()
                .setUnknownFields(unknownFields)
                .addSuccess(RequestOp.newBuilder().setRequestPut(inner))
                .build();
        var parsed = RequestParser.parse(new ByteArrayInputStream(request.toByteArray()), TxnRequest.parser(), 1000);
        assertThat(parsed)
                .isEqualTo(TxnRequest.newBuilder().addSuccess(putOp("b")).build());
    }

    @Test
    void keysOnlyLeavesTheValuesOut() {
        kv.put(put("a"));
        var response = kv.range(
                RangeRequest.newBuilder().setKey(bytes("a")).setKeysOnly(true).build());
        assertThat(response.getKvs(0).getValue()).isEqualTo(ByteString.EMPTY);
        assertThat(response.getKvs(0).getVersion()).isEqualTo(1);
    }

    @Test
    void noOpDeleteAndCompactReportTheCurrentRevision() {
        kv.put(put("a"));
        var deleted = kv.deleteRange(
                DeleteRangeRequest.newBuilder().setKey(bytes("nope")).build());
        assertThat(deleted.getHeader().getRevision()).isEqualTo(2);
        assertThat(kv.compact(CompactionRequest.newBuilder().setRevision(2).build())
                        .getHeader()
                        .getRevision())
                .isEqualTo(2);
    }

    @Test
    void nestedTxnResponseHeadersHaveOnlyTheRevision() {
        var response = kv.txn(txn(putOp("a")));
        assertThat(response.getHeader().getMemberId()).isEqualTo(0xa1);
        assertThat(response.getResponses(0).getResponsePut().getHeader().getMemberId())
                .isZero();
        assertThat(response.getResponses(0).getResponsePut().getHeader().getRevision())
                .isEqualTo(2);
    }

    @Test
    void nodeErrorKeepsItsMessageAndGrpcCode() {
        var status = errorStatus(() -> kv.range(
                RangeRequest.newBuilder().setKey(bytes("a")).setRevision(99).build()));
        assertThat(status.getDescription()).isEqualTo(Refusal.FUTURE_REVISION.text());
        assertThat(status.getCode()).isEqualTo(Status.Code.OUT_OF_RANGE);
    }

    @TestFactory
    Stream<DynamicTest> invalidRequestsAreRejectedBeforeReachingTheNode() {
        record Case(String name, Refusal error, Runnable call) {}
        var emptyOp = RequestOp.getDefaultInstance();
        var compare = Compare.newBuilder().setKey(bytes("k")).build();
        var unknownSortTarget = RangeRequest.newBuilder().setKey(bytes("a")).setSortTargetValue(9);
        return Stream.of(
                        new Case(
                                "range without key",
                                Refusal.EMPTY_KEY,
                                () -> kv.range(RangeRequest.getDefaultInstance())),
                        new Case("put without key", Refusal.EMPTY_KEY, () -> kv.put(PutRequest.getDefaultInstance())),
                        new Case(
                                "delete without key",
                                Refusal.EMPTY_KEY,
                                () -> kv.deleteRange(DeleteRangeRequest.getDefaultInstance())),
                        new Case(
                                "value with ignore_value",
                                Refusal.VALUE_PROVIDED,
                                () -> kv.put(put("a").toBuilder()
                                        .setIgnoreValue(true)
                                        .build())),
                        new Case(
                                "lease with ignore_lease",
                                Refusal.LEASE_PROVIDED,
                                () -> kv.put(put("a").toBuilder()
                                        .setLease(1)
                                        .setIgnoreLease(true)
                                        .build())),
                        new Case("an op of no kind", Refusal.KEY_NOT_FOUND, () -> kv.txn(txn(emptyOp))),
                        new Case(
                                "an order that nobody knows",
                                Refusal.INVALID_SORT_OPTION,
                                () -> kv.range(RangeRequest.newBuilder()
                                        .setKey(bytes("a"))
                                        .setSortOrderValue(9)
                                        .build())),
                        new Case(
                                "a nested range sorted by what nobody knows",
                                Refusal.INVALID_SORT_OPTION,
                                () -> kv.txn(txn(txnOp(
                                        List.of(RequestOp.newBuilder()
                                                .setRequestRange(unknownSortTarget)
                                                .build()),
                                        List.of())))),
                        new Case(
                                "compare without key",
                                Refusal.EMPTY_KEY,
                                () -> kv.txn(TxnRequest.newBuilder()
                                        .addCompare(Compare.getDefaultInstance())
                                        .build())),
                        new Case(
                                "too many ops",
                                Refusal.TOO_MANY_OPS,
                                () -> kv.txn(txn(putOp("1"), putOp("2"), putOp("3"), putOp("4"), putOp("5")))),
                        new Case(
                                "too many compares",
                                Refusal.TOO_MANY_OPS,
                                () -> kv.txn(TxnRequest.newBuilder()
                                        .addAllCompare(List.of(compare, compare, compare, compare, compare))
                                        .build())),
                        new Case(
                                "more ops than the outer txn left",
                                Refusal.TOO_MANY_OPS,
                                () -> kv.txn(txn(
                                        txnOp(List.of(putOp("1"), putOp("2"), putOp("3"), putOp("4")), List.of())))),
                        new Case("a key twice", Refusal.DUPLICATE_KEY, () -> kv.txn(txn(putOp("a"), putOp("a")))),
                        new Case(
                                "a key put and deleted",
                                Refusal.DUPLICATE_KEY,
                                () -> kv.txn(txn(putOp("b"), deleteOp("a", "c")))),
                        new Case(
                                "a key put and deleted alone",
                                Refusal.DUPLICATE_KEY,
                                () -> kv.txn(txn(deleteOp("b", ""), putOp("b")))),
                        new Case(
                                "a nested key put twice",
                                Refusal.DUPLICATE_KEY,
                                () -> kv.txn(txn(putOp("a"), txnOp(List.of(), List.of(putOp("a")))))),
                        new Case(
                                "twice within the one that changes anything",
                                Refusal.DUPLICATE_KEY,
                                () -> kv.txn(txn(getOp("x"), txnOp(List.of(putOp("a"), putOp("a")), List.of())))),
                        new Case(
                                "a nested key deleted outside",
                                Refusal.DUPLICATE_KEY,
                                () -> kv.txn(txn(deleteOp("a", "b"), txnOp(List.of(putOp("a")), List.of())))),
                        new Case(
                                "a key deleted inside",
                                Refusal.DUPLICATE_KEY,
                                () -> kv.txn(txn(putOp("a"), txnOp(List.of(deleteOp("a", "b")), List.of())))),
                        new Case(
                                "a key kept that an open end deletes",
                                Refusal.DUPLICATE_KEY,
                                () -> kv.txn(txn(deleteOp("a", "\0"), ignoreValuePutOp("b")))),
                        new Case(
                                "a nested key kept that an open end deletes",
                                Refusal.DUPLICATE_KEY,
                                () -> kv.txn(
                                        txn(deleteOp("a", "\0"), txnOp(List.of(), List.of(ignoreValuePutOp("a")))))),
                        new Case(
                                "a key kept that an open end deletes inside",
                                Refusal.DUPLICATE_KEY,
                                () -> kv.txn(
                                        txn(txnOp(List.of(deleteOp("a", "\0")), List.of()), ignoreValuePutOp("b")))),
                        new Case(
                                "the failure branch too",
                                Refusal.DUPLICATE_KEY,
                                () -> kv.txn(TxnRequest.newBuilder()
                                        .addFailure(putOp("a"))
                                        .addFailure(putOp("a"))
                                        .build())),
                        new Case(
                                "too large a put",
                                Refusal.REQUEST_TOO_LARGE,
                                () -> kv.put(put("a").toBuilder()
                                        .setValue(ByteString.copyFrom(new byte[1000]))
                                        .build())),
                        new Case(
                                "too large a txn",
                                Refusal.REQUEST_TOO_LARGE,
                                () -> kv.txn(txn(RequestOp.newBuilder()
                                        .setRequestPut(
                                                put("a").toBuilder().setValue(ByteString.copyFrom(new byte[1000])))
                                        .build()))))
                .map(testCase ->
                        DynamicTest.dynamicTest(testCase.name, () -> assertRefused(testCase.error, testCase.call)));
    }

    @TestFactory
    Stream<DynamicTest> validTxnsWithinTheLimitsAreAccepted() {
        record Case(String name, TxnRequest txn) {}
        return Stream.of(
                        new Case("nothing at all", TxnRequest.getDefaultInstance()),
                        new Case("as many ops as allowed", txn(putOp("1"), putOp("2"), putOp("3"), putOp("4"))),
                        new Case(
                                "a nested txn that fills what is left",
                                txn(txnOp(List.of(putOp("1"), putOp("2"), putOp("3")), List.of()))),
                        new Case("overlapping deletions", txn(deleteOp("a", "c"), deleteOp("b", "d"))),
                        new Case(
                                "either branch of one txn puts the key",
                                txn(txnOp(List.of(putOp("a")), List.of(putOp("a"))))),
                        new Case("put beside a deleted range", txn(putOp("c"), deleteOp("a", "c"))),
                        new Case("an open end counts literally", txn(putOp("c"), deleteOp("a", "\0"))),
                        new Case("a key kept before an open end", txn(ignoreValuePutOp("a"), deleteOp("b", "\0"))),
                        new Case(
                                "either branch of one txn keeps or deletes",
                                txn(txnOp(List.of(deleteOp("a", "\0")), List.of(ignoreValuePutOp("b"))))),
                        new Case(
                                "the outer branches exclude each other",
                                TxnRequest.newBuilder()
                                        .addSuccess(putOp("a"))
                                        .addFailure(putOp("a"))
                                        .build()))
                .map(testCase -> DynamicTest.dynamicTest(
                        testCase.name,
                        () -> assertThat(kv.txn(testCase.txn).getSucceeded()).isTrue()));
    }

    @Test
    void totalOpsOfNestedTxnsAreLimited() {
        var eightGets = Collections.nCopies(8, getOp("k"));
        var txnOfSixteenGets = txnOp(eightGets, eightGets);
        var compare = Compare.newBuilder().setKey(bytes("k")).build();
        // 15 transactions, what is in them, and a compare: 256.
        var largestAllowed = TxnRequest.newBuilder()
                .addCompare(compare)
                .addAllSuccess(Collections.nCopies(8, txnOfSixteenGets))
                .addAllFailure(Collections.nCopies(7, txnOfSixteenGets))
                .build();
        assertThat(RequestValidator.validateTxn(largestAllowed, 16)).isNull();
        assertThat(RequestValidator.validateTxn(
                        largestAllowed.toBuilder().addCompare(compare).build(), 16))
                .isEqualTo(Refusal.TOO_MANY_OPS);
    }

    @Test
    void oversizedMessageIsRejectedWithEtcdsErrorText() {
        int limit = TestServer.LIMITS.maxMessageBytes();
        var large = put("a").toBuilder()
                .setValue(ByteString.copyFrom(new byte[limit]))
                .build();
        var status = errorStatus(() -> kv.put(large));
        assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(status.getDescription())
                .isEqualTo(
                        "grpc: received message larger than max (" + large.getSerializedSize() + " vs. " + limit + ")");
    }

    @Test
    void messageFarOverTheLimitGetsResourceExhausted() {
        var enormous = put("a").toBuilder()
                .setValue(ByteString.copyFrom(new byte[5 * TestServer.LIMITS.maxMessageBytes()]))
                .build();
        assertThat(errorStatus(() -> kv.put(enormous)).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    }

    @Test
    void requireLeaderCallFailsWithoutALeader() {
        server.node.hasLeader = false;
        var metadata = new Metadata();
        metadata.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        var requireLeaderStub = kv.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata));
        assertRefused(Refusal.NO_LEADER, () -> requireLeaderStub.put(put("a")));
        assertThat(kv.put(put("a")).getHeader().getRevision()).isEqualTo(2);
    }

    @Test
    void everyCallIsLoggedAtDebugLevel() {
        var logger = Logger.getLogger("etcdserver/api/v3rpc");
        try (var log = new LogLines("etcdserver/api/v3rpc")) {
            kv.put(put("a"));
            assertThat(log.lines).isEmpty();
            logger.setLevel(Level.FINE);
            kv.put(put("a"));
            assertThat(log.lines)
                    .singleElement()
                    .asString()
                    .matches(
                            "start time = .*, time spent = .*s, remote = 127\\.0\\.0\\.1:\\d+, "
                                    + "response type = /etcdserverpb\\.KV/Put, request count = 1, request size = 6, "
                                    + "response count = 0, response size = \\d+, request content = key:\"a\" value_size:1 , client = 127\\.0\\.0\\.1");
        } finally {
            logger.setLevel(null);
        }
    }

    @Test
    void aStreamThatEndsOnAnOversizedRequestCountsAsAFailure() throws Exception {
        var series = "etcd_network_server_stream_failures_total{API=\"lease-keepalive\",Type=\"receive\"} ";
        assertThat(server.metrics.registry().text()).contains(series + "0\n");
        var padding = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(ByteString.copyFrom(new byte[1 << 20]))
                .build();
        var call = LeaseGrpc.newBlockingV2Stub(kv.getChannel()).leaseKeepAlive();
        var _ = call.write(LeaseKeepAliveRequest.newBuilder()
                .setUnknownFields(
                        UnknownFieldSet.newBuilder().addField(99, padding).build())
                .build());
        assertThatThrownBy(call::read).hasMessageContaining("larger than max");
        assertThat(server.metrics.registry().text()).contains(series + "1\n");
    }

    @Test
    void callsAndMessagesAreCounted() {
        kv.put(put("a"));
        errorStatus(() -> kv.put(PutRequest.getDefaultInstance()));
        var text = server.metrics.registry().text();
        assertThat(text)
                .contains(
                        "grpc_server_started_total{grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 2\n")
                .contains(
                        "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1\n")
                .contains(
                        "grpc_server_handled_total{grpc_code=\"InvalidArgument\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1\n")
                .contains(
                        "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"AuthEnable\",grpc_service=\"etcdserverpb.Auth\",grpc_type=\"unary\"} 0\n")
                .contains("etcd_server_client_requests_total{client_api_version=\"unknown\",type=\"unary\"} 2\n");
        assertThat(server.metrics.server.clientReceivedBytes.value()).isEqualTo(put("a").getSerializedSize());
        assertThat(server.services.unaryInFlight()).isZero();
    }

    @Test
    void timedOutCallIsCountedAsDeadlineExceeded() {
        kv.put(put("a")); // connects
        server.node.unresponsive = true;
        var request = RangeRequest.newBuilder().setKey(bytes("a")).build();
        var status = errorStatus(() -> kv.withDeadlineAfter(500, MILLISECONDS).range(request));
        assertThat(status.getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
        await(
                "the member has noticed",
                Duration.ofSeconds(10),
                () -> server.metrics
                        .registry()
                        .text()
                        .contains(
                                "grpc_server_handled_total{grpc_code=\"DeadlineExceeded\",grpc_method=\"Range\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1\n"));
    }

    @Test
    void onlyCallsThatNeedAQuorumAndWillBeRetriedAreRedirected() {
        var availability = server.node.availability();
        availability.set(Availability.State.NO_QUORUM);
        var metadata = new Metadata();
        metadata.put(MetadataKeys.FAILOVER, "true");
        var retrying = kv.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata));
        try (var clock = Executors.newSingleThreadScheduledExecutor()) {
            var _ = clock.scheduleAtFixedRate(() -> availability.tick(System.nanoTime()), 0, 10, TimeUnit.MILLISECONDS);

            assertThat(errorStatus(() -> retrying.put(put("a"))).getDescription())
                    .isEqualTo(Refusal.REDIRECTED);
            var compareOnly = TxnRequest.newBuilder()
                    .addCompare(Compare.newBuilder().setKey(bytes("a")))
                    .build();
            assertThat(errorStatus(() -> retrying.txn(compareOnly)).getDescription())
                    .isEqualTo(Refusal.REDIRECTED);
            var serializable = RangeRequest.newBuilder().setKey(bytes("a")).setSerializable(true);
            assertThat(retrying.range(serializable.build()).getCount()).isZero();
            assertThat(kv.put(put("a")).getHeader().getRevision()).isEqualTo(2);
        }
    }
}
