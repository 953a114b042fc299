package dev.cetera.proxy.grpc;

import static dev.cetera.proxy.grpc.RunningProxy.put;
import static dev.cetera.proxy.grpc.WatchCoalescingTest.key;
import static dev.cetera.proxy.grpc.WatchCoalescingTest.stream;
import static dev.cetera.proxy.grpc.WatchCoalescingTest.subscribe;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static dev.cetera.rpc.GrpcRequests.rangeRequest;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.embed.RunningMember;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Responses that the proxy spools to a file, from a real member.
class LargeResponsesTest {
    private static final int KEY_COUNT = 100;
    private static final String VALUE = "v".repeat(100_000);
    private static final List<String> NAMES =
            IntStream.range(0, KEY_COUNT).mapToObj("k%03d"::formatted).toList();
    private static final RangeRequest ALL_KEYS = rangeRequest(bytes("k"), bytes("l"));

    private static RunningMember member;

    @BeforeAll
    static void startMember(@TempDir Path dir) throws Exception {
        member = new RunningMember(dir, "--unsafe-no-fsync");
    }

    @AfterAll
    static void stopMember() {
        member.close();
    }

    private static RunningProxy filledProxy(String... flags) throws IOException {
        var proxy = new RunningProxy(member.address(), flags);
        NAMES.forEach(name -> put(proxy.channel(), name, VALUE));
        return proxy;
    }

    private static boolean hasSpoolFile() {
        try {
            return Files.readString(Path.of("/proc/self/maps")).contains("cetera-proxy-");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void assertAllKeys(List<KeyValue> kvs) {
        assertThat(kvs.stream().map(kv -> kv.getKey().toStringUtf8())).containsExactlyElementsOf(NAMES);
        assertThat(kvs.stream().allMatch(kv -> kv.getValue().equals(bytes(VALUE))))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "space/"})
    void spooledUnaryResponsesArriveComplete(String namespace) throws Exception {
        try (var proxy = filledProxy("--namespace=" + namespace, "--experimental-serializable-ordering")) {
            var kv = KVGrpc.newBlockingStub(proxy.channel());
            var range = kv.range(ALL_KEYS);
            assertAllKeys(range.getKvsList());
            assertThat(range.getCount()).isEqualTo(KEY_COUNT);

            var read = RequestOp.newBuilder().setRequestRange(ALL_KEYS);
            var nested =
                    RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addSuccess(read));
            // A request of several frames takes the path through grpc-java.
            var absent = Compare.newBuilder().setKey(bytes("x".repeat(100_000))).setVersion(0);
            var txn = kv.txn(TxnRequest.newBuilder()
                    .addCompare(absent)
                    .addSuccess(read)
                    .addSuccess(nested)
                    .build());
            assertThat(txn.getSucceeded()).isTrue();
            assertThat(txn.getResponsesCount()).isEqualTo(2);
            assertAllKeys(txn.getResponses(0).getResponseRange().getKvsList());
            assertAllKeys(txn.getResponses(1)
                    .getResponseTxn()
                    .getResponses(0)
                    .getResponseRange()
                    .getKvsList());
            await("the files are freed", Duration.ofSeconds(30), () -> !hasSpoolFile());
        }
    }

    @Test
    void theReceiveLimitAppliesToSpooledResponses() throws Exception {
        try (var proxy = filledProxy("--max-recv-bytes=5000000")) {
            assertThatThrownBy(() -> KVGrpc.newBlockingStub(proxy.channel()).range(ALL_KEYS))
                    .hasMessageContaining("larger than max");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "space/"})
    void aLargeRevisionReachesWatchersWithAndWithoutFragments(String namespace) throws Exception {
        try (var proxy = filledProxy("--namespace=" + namespace);
                var stream = stream(proxy.channel())) {
            var watch = key("k").setRangeEnd(bytes("l")).setPrevKv(true);
            subscribe(stream, watch);
            long fragmentedWatchId = subscribe(stream, watch.setFragment(true)).getWatchId();
            var _ = KVGrpc.newBlockingStub(proxy.channel())
                    .deleteRange(deleteRangeRequest(ALL_KEYS.getKey(), ALL_KEYS.getRangeEnd()));
            for (int i = 0; i < 2; i++) {
                var fragments = nextFragments(stream);
                assertThat(i > 0 || hasSpoolFile())
                        .as("spooled while a watcher needs it")
                        .isTrue();
                assertThat(fragments.size() > 1).isEqualTo(fragments.getFirst().getWatchId() == fragmentedWatchId);
                assertAllKeys(fragments.stream()
                        .flatMap(fragment -> fragment.getEventsList().stream())
                        .map(Event::getPrevKv)
                        .toList());
            }

            long nextRevision = put(proxy.channel(), "k000", "v");
            assertThat(stream.next().getEvents(0).getKv().getModRevision()).isEqualTo(nextRevision);
            await("the files are freed", Duration.ofSeconds(30), () -> !hasSpoolFile());
        }
    }

    private static List<WatchResponse> nextFragments(TestStream<WatchRequest, WatchResponse> stream)
            throws InterruptedException {
        var fragments = new ArrayList<WatchResponse>();
        do {
            fragments.add(stream.next());
            assertThat(fragments.getLast().getWatchId())
                    .isEqualTo(fragments.getFirst().getWatchId());
        } while (fragments.getLast().getFragment());
        return fragments;
    }
}
