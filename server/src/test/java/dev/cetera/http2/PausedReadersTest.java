package dev.cetera.http2;

import static dev.cetera.memory.ClientMemory.UNSENT_BYTES;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static dev.cetera.rpc.GrpcRequests.rangeRequest;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.heap.HeapShare;
import dev.cetera.http.LazyValues;
import dev.cetera.listener.TestServer;
import dev.cetera.memory.UnsentAccount;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.rpc.RpcLimits;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients that request a large response and do not read their socket, and the other clients beside them.
final class PausedReadersTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long FULL_BYTES = UNSENT_BYTES / 2 * 3;
    private static final RangeRequest LIST = rangeRequest(bytes("list/"), bytes("list0"));

    private final List<FrameClient> readers = new ArrayList<>();
    private TestServer server;
    private KVGrpc.KVFutureStub kv;

    @BeforeEach
    void start() throws Exception {
        server = new TestServer(new RpcLimits(4, 1 << 20));
        kv = KVGrpc.newFutureStub(server.channel()).withDeadlineAfter(TIMEOUT);
    }

    @AfterEach
    void stop() throws IOException {
        closeReaders();
        server.close();
    }

    private void closeReaders() throws IOException {
        for (var reader : readers) {
            reader.close();
        }
    }

    private void listAndPause(String method) throws Exception {
        var reader = new FrameClient(server.address(), 4096);
        readers.add(reader);
        reader.sendSetting(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE, 1 << 30);
        reader.sendFrame(Http2FrameTypes.WINDOW_UPDATE, 0, 1 << 30);
        reader.call(1, FrameClient.callHeaders(method), LIST);
        var _ = reader.readFrame();
    }

    private void put(int valueBytes) throws Exception {
        kv.put(putRequest(bytes("list/a"), ByteString.copyFrom(new byte[valueBytes])))
                .get();
    }

    @ParameterizedTest
    @ValueSource(strings = {"KV/Range", "KV/RangeStream"})
    void readersBeyondTheLimitHoldNothingAndDelayNoSmallCall(String method) throws Exception {
        long otherBytes = FULL_BYTES - 50_000;
        server.addUnsentBytes(otherBytes);
        for (int i = 0; i < 50; i++) {
            var values = new LazyValues(1_000, 20_000);
            server.node.streamedRange = values;
            listAndPause(method);
            await("it is sent or waits", TIMEOUT, () -> values.producedBytes.get() > 0 || values.closed.isDone());
            assertThat(values.producedBytes.get() > 0).isEqualTo(i == 0);
            if (i == 1) {
                server.addUnsentBytes(50_000); // full even after an eviction of the first
            }
        }
        server.node.streamedRange = null;
        for (int valueBytes : List.of(100, 60_000)) {
            put(valueBytes);
            assertThat(kv.range(LIST).get().getKvs(0).getValue().size()).isEqualTo(valueBytes);
        }
        assertThat(server.hasWaitingResponses()).isTrue();
        closeReaders();
        await("all is returned", TIMEOUT, () -> server.unsentBytes() == FULL_BYTES && !server.hasWaitingResponses());
    }

    @Test
    void responseInTheKernelCountsUntilItsConnectionIsEvicted() throws Exception {
        assumeTrue(Epoll.isAvailable());
        put(15_000);
        listAndPause("KV/Range");
        await("it counts", TIMEOUT, () -> server.unsentBytes() > 0 && server.services.unaryInFlight() == 0);
        server.addUnsentBytes(2 * UNSENT_BYTES);
        await("it is evicted", TIMEOUT, readers.getFirst()::isReset);
        assertThat(server.memory().unsentRefusals().count()).isOne();
        assertThat(server.unsentBytes()).isEqualTo(2 * UNSENT_BYTES);
    }

    @Test
    void readThatHasWaitedRunsAgain() throws Exception {
        put(100_000);
        server.addUnsentBytes(FULL_BYTES);
        var list = kv.range(LIST);
        await("it waits", TIMEOUT, server::hasWaitingResponses);
        put(100_001);
        server.addUnsentBytes(-FULL_BYTES);
        assertThat(list.get().getKvs(0).getValue().size()).isEqualTo(100_001);
        await("all is returned", TIMEOUT, () -> server.unsentBytes() == 0);
    }

    @Test
    void writeWhoseResponseHasWaitedRunsOnce() throws Exception {
        server.node.streamedRange = new LazyValues(300, 1_000);
        server.addUnsentBytes(FULL_BYTES);
        var delete = kv.deleteRange(deleteRangeRequest(LIST.getKey(), LIST.getRangeEnd()));
        await("it waits", TIMEOUT, server::hasWaitingResponses);
        server.node.streamedRange = null;
        put(1);
        server.addUnsentBytes(-FULL_BYTES);
        assertThat(delete.get().getPrevKvsCount()).isEqualTo(300);
        assertThat(kv.range(LIST).get().getKvsCount()).isOne();
    }

    @Test
    void largeWatchResponseWaitsAndDelaysOnlyItsOwnStream() {
        var channel = new EmbeddedChannel();
        var budget = new UnsentBudget(
                1 << 20,
                HeapShare.fixed(1 << 20),
                HeapShare.fixed(0),
                server.memory().unsentRefusals());
        UnsentAccount.Scheduler scheduler = (task, _) -> channel.eventLoop().execute(task);
        var others = new UnsentAccount(budget, scheduler, () -> {});
        var admission = new EventAdmission(new UnsentAccount(budget, scheduler, () -> {}));
        var written = new ArrayList<Integer>();
        others.addHeldBytes(2 << 20);
        List.of(1, 100_000, 2).forEach(size -> admission.submit(1, size, () -> written.add(size)));
        admission.submit(3, 3, () -> written.add(3));
        admission.onFlushed();
        channel.runPendingTasks();
        assertThat(written).containsExactly(1, 3);
        others.close();
        channel.runPendingTasks();
        assertThat(written).containsExactly(1, 3, 100_000, 2);
        admission.onFlushed();
        assertThat(budget.usedBytes()).isZero();
    }
}
