package dev.cetera.lab.interop.memory;

import static dev.cetera.rpc.GrpcRequests.putRequest;
import static dev.cetera.rpc.GrpcRequests.watchRequest;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Members with a small heap refuse what they cannot hold, and keep running.
@Tag("interop")
class OverloadInteropTest {
    private static final ByteString MEGABYTE = UnsafeByteOperations.unsafeWrap(new byte[1_000_000]);
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Program program = Program.underTest().withEnvironment(Map.of("CETERA_JAVA_OPTS", "-Xmx128m"));

    private Cluster start(int size, String... flags) throws Exception {
        return scope.closing(Cluster.of(scope.directory(), size))
                .start(Collections.nCopies(size, program.withFlags(flags)));
    }

    private static Status put(RawConnection connection, ByteString key, ByteString value) {
        return put(connection, key, value, 0);
    }

    private static Status put(RawConnection connection, ByteString key, ByteString value, long lease) {
        try {
            var request = PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease);
            var _ = connection.kv(Cluster.WAIT_TIMEOUT).put(request.build());
            return Status.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus();
        }
    }

    private static long grant(RawConnection connection) {
        var request = LeaseGrantRequest.newBuilder().setTTL(3600).build();
        return connection.lease(Cluster.WAIT_TIMEOUT).leaseGrant(request).getID();
    }

    private static long refusals(Member member, String budget) throws Exception {
        return budgetMetric(member, "refusals_total", budget);
    }

    private static long budgetMetric(Member member, String name, String budget) throws Exception {
        var prefix = "cetera_memory_budget_" + name + "{budget=\"" + budget + "\"} ";
        return member.get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(prefix))
                .mapToLong(line -> Long.parseLong(line.substring(prefix.length())))
                .sum();
    }

    @Test
    @Tag("release")
    void largeRequestsQueueAndStalledRequestsAreEvicted() throws Exception {
        var cluster = start(1);
        var member = cluster.member(0);
        var request = putRequest(KEY, MEGABYTE);
        var puts = new ArrayList<Future<PutResponse>>();
        var stubs = new ArrayList<KVGrpc.KVFutureStub>();
        for (int i = 0; i < 10; i++) {
            var kv = KVGrpc.newFutureStub(
                    scope.closing(new RawConnection(member)).channel());
            stubs.add(kv);
            for (int j = 0; j < 30; j++) {
                puts.add(kv.put(request));
            }
        }
        for (var put : puts) {
            try {
                var _ = put.get(60, SECONDS);
            } catch (ExecutionException e) {
                assertThat(Status.fromThrowable(e).getDescription()).isEqualTo(Refusal.TOO_MANY_REQUESTS.text());
            }
        }

        var reads = new ArrayList<Future<RangeResponse>>();
        for (var kv : stubs) {
            for (int j = 0; j < 30; j++) {
                reads.add(kv.range(RangeRequest.newBuilder().setKey(KEY).build()));
            }
        }
        for (var read : reads) {
            try {
                assertThat(read.get(60, SECONDS).getKvs(0).getValue().size()).isEqualTo(MEGABYTE.size());
            } catch (ExecutionException e) {
                assertThat(Status.fromThrowable(e).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            }
        }

        var endpoint = URI.create(member.endpoint());
        var partialRequest =
                ("POST /v3beta/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1400000\r\n\r\n{\"value\":\""
                                + "A".repeat(700_000))
                        .getBytes(StandardCharsets.US_ASCII);
        for (int i = 0; i < 150; i++) {
            scope.closing(new Socket(endpoint.getHost(), endpoint.getPort()))
                    .getOutputStream()
                    .write(partialRequest);
        }
        cluster.eventually(
                "a large put succeeds",
                () -> put(cluster.connection(member), KEY, MEGABYTE).isOk());
        assertThat(refusals(member, "requests")).isPositive();
        assertThat(member.logFrom(0)).contains("refused a request for lack of memory: requests in progress");
    }

    private static ClientCall<WatchRequest, WatchResponse> watch(
            RawConnection connection, BlockingQueue<WatchResponse> responses, int responseCount) {
        var call = connection.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse response) {
                        responses.add(response);
                    }
                },
                new Metadata());
        call.request(responseCount);
        return call;
    }

    private static WatchRequest createRequest(ByteString key, long revision) {
        return watchRequest(WatchCreateRequest.newBuilder().setKey(key).setStartRevision(revision));
    }

    @Test
    void watchersAndUnreadEventsAreLimited() throws Exception {
        var cluster = start(1);
        var member = cluster.member(0);
        var connection = cluster.connection(member);
        var responses = new LinkedBlockingQueue<WatchResponse>();
        var stream = watch(connection, responses, 100);
        var reasons = new ArrayList<String>();
        for (int i = 0; i < 40; i++) {
            stream.sendMessage(createRequest(ByteString.copyFromUtf8("" + i).concat(MEGABYTE), 0));
            cluster.eventually("the watch is answered", () -> !responses.isEmpty());
            reasons.add(responses.remove().getCancelReason());
        }
        assertThat(reasons.getFirst()).isEmpty();
        assertThat(reasons.getLast()).contains("ResourceExhausted", "too many watchers");

        for (int i = 0; i < 24; i++) {
            cluster.eventually(
                    "a put succeeds", () -> put(connection, KEY, MEGABYTE).isOk());
        }
        var streamBytes = budgetMetric(member, "used_bytes", "streams");
        var unreadConnection = scope.closing(new RawConnection(member));
        for (int i = 0; i < 150; i++) {
            // Watchers at one revision would share its value.
            watch(unreadConnection, new LinkedBlockingQueue<>(), 1).sendMessage(createRequest(KEY, 1 + i % 24));
        }
        cluster.eventually("streams are reset", () -> refusals(member, "events") > 0);
        unreadConnection.close();
        // Until then the streams and their events hold the pool, and a new watcher would be refused.
        cluster.eventually(
                "the streams are released", () -> budgetMetric(member, "used_bytes", "streams") <= streamBytes);
        cluster.eventually("the unread events are released", () -> budgetMetric(member, "used_bytes", "events") == 0);
        stream.sendMessage(createRequest(KEY, 25));
        cluster.eventually(
                "a watcher catches up", () -> responses.stream().anyMatch(response -> response.getEventsCount() > 0));
    }

    @Test
    @Tag("release")
    void aLeaseWithMoreKeysThanATransactionHoldsSurvivesASnapshotAndIsRevoked() throws Exception {
        // A short log keeps the leader from sending entries from its WAL.
        var cluster = start(3, "--snapshot-catchup-entries=10");
        var leader = cluster.leader();
        var writer = cluster.connection(cluster.membersExcept(leader).getFirst());
        var lagging = cluster.membersExcept(leader).getLast();
        var prefix = ByteString.copyFromUtf8("large/");
        var keys = new ArrayList<ByteString>();
        long lease = grant(writer);
        for (int i = 0; i < 40; i++) {
            var key = prefix.concat(ByteString.copyFromUtf8("" + i)).concat(MEGABYTE);
            cluster.eventually(
                    "a key is attached", () -> put(writer, key, KEY, lease).isOk());
            keys.add(key);
        }
        var _ = cluster.awaitConvergence();

        lagging.kill();
        // More than the leader's log holds.
        for (int i = 0; i < 40; i++) {
            var key = ByteString.copyFromUtf8("plain/" + i).concat(MEGABYTE);
            cluster.eventually("a key is written", () -> put(writer, key, KEY).isOk());
        }
        long logOffset = lagging.logLength();
        lagging.start(program);
        var _ = cluster.awaitConvergence();
        assertThat(lagging.logFrom(logOffset)).contains("finished applying incoming snapshot");

        var kv = cluster.connection(lagging).kv(Cluster.WAIT_TIMEOUT);
        var lastKeyRequest = RangeRequest.newBuilder().setKey(keys.getLast()).build();
        assertThat(kv.range(lastKeyRequest).getCount()).isOne();
        var revokeResponse = cluster.connection(lagging)
                .lease(Cluster.WAIT_TIMEOUT)
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
        assertThat(kv.range(lastKeyRequest).getCount()).isZero();
        var _ = cluster.awaitConvergence();
        var compaction = CompactionRequest.newBuilder()
                .setRevision(revokeResponse.getHeader().getRevision())
                .build();
        assertThat(writer.kv(Cluster.WAIT_TIMEOUT).compact(compaction).hasHeader())
                .isTrue();
        assertThat(cluster.running()).hasSize(3);
    }
}
