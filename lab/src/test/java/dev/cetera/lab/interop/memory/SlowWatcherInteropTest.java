package dev.cetera.lab.interop.memory;

import static dev.cetera.rpc.GrpcRequests.putRequest;
import static dev.cetera.rpc.GrpcRequests.watchRequest;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Slow watchers affect only themselves: no put waits for them, and the server does not buffer their
/// events.
///
/// The bounds are wide, because the machine may be busy. They catch a put that waits for a watcher to
/// catch up, which takes seconds, and buffering of unread events, which takes gigabytes.
@Tag("interop")
class SlowWatcherInteropTest {
    private static final long MAX_PUT_NANOS = 2_000_000_000;
    private static final long MAX_RESIDENT_BYTES = 1_600_000_000;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Member member;
    private RawConnection rawConnection;

    @BeforeEach
    void start() throws IOException, InterruptedException {
        member = scope.closing(Member.create(scope.directory(), "solo"));
        // With a small heap, a server that buffers unread events fails instead of growing.
        member.start(Program.asShipped().withEnvironment(Map.of("CETERA_JAVA_OPTS", "-Xmx512m")));
        rawConnection = scope.closing(new RawConnection(member));
    }

    @Test
    @Tag("release")
    void aWatcherFarBehindCatchesUpWithoutDelayingPuts() throws Exception {
        int backlog = 200_000;
        rawConnection.putAll(backlog, i -> put("w/" + i % 1000, "%08d".formatted(i)));
        Histogram baseline = measureSequentialPuts(500);

        var watcher = new CatchUpWatcher(rawConnection);
        Histogram withWatchers = new Histogram(3);
        do {
            withWatchers.add(measureSequentialPuts(100));
            watcher.check();
        } while (watcher.eventCount() < backlog);
        await("the watcher has caught up", Duration.ofSeconds(60), () -> watcher.eventCount() >= backlog + 500);
        watcher.check();
        assertThat(withWatchers.getMaxValue()).as("slowest put, ns").isLessThan(MAX_PUT_NANOS);
        assertThat(withWatchers.getValueAtPercentile(50))
                .as("median put, ns")
                .isLessThan(10 * baseline.getValueAtPercentile(50) + 20_000_000);
        assertThat(residentBytes()).as("resident memory").isLessThan(MAX_RESIDENT_BYTES);
    }

    @Test
    void stalledWatchersNeitherDelayPutsNorGrowMemory() throws Exception {
        Histogram baseline = measureSequentialPuts(500);
        List<ClientCall<WatchRequest, WatchResponse>> stalledWatchers = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            stalledWatchers.add(startStalledWatcher());
        }
        // 160 MB of events for each of them, 3.2 GB together.
        ByteString largeValue = ByteString.copyFrom(new byte[8192]);
        rawConnection.putAll(20_000, i -> putRequest(ByteString.copyFromUtf8("w/" + i % 100), largeValue));
        Histogram withWatchers = measureSequentialPuts(500);
        assertThat(withWatchers.getMaxValue()).as("slowest put, ns").isLessThan(MAX_PUT_NANOS);
        assertThat(withWatchers.getValueAtPercentile(50))
                .as("median put, ns")
                .isLessThan(10 * baseline.getValueAtPercentile(50) + 20_000_000);
        assertThat(residentBytes()).as("resident memory").isLessThan(MAX_RESIDENT_BYTES);
        assertThat(member.get("/health").body()).contains("true");
        // A new watcher that reads gets every event, in order.
        var newWatcher = new CatchUpWatcher(rawConnection);
        await("a new watcher is served beside them", Duration.ofSeconds(60), () -> newWatcher.eventCount() >= 21_000);
        newWatcher.check();
        stalledWatchers.forEach(call -> call.cancel("the test is over", null));
    }

    /// Latencies of puts by one client, one after the other.
    private Histogram measureSequentialPuts(int count) {
        var kv = KVGrpc.newBlockingStub(rawConnection.channel());
        var latency = new Histogram(3);
        for (int i = 0; i < count; i++) {
            long startNanos = System.nanoTime();
            long revision = kv.put(put("w/one", "value " + i)).getHeader().getRevision();
            latency.recordValue(System.nanoTime() - startNanos);
            assertThat(revision).isPositive();
        }
        return latency;
    }

    private static PutRequest put(String key, String value) {
        return putRequest(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value));
    }

    /// Opens a watch stream that reads the create response and nothing more.
    private ClientCall<WatchRequest, WatchResponse> startStalledWatcher() {
        var call = rawConnection.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        var created = new AtomicLong();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse response) {
                        created.incrementAndGet();
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(watchRequestFrom(0));
        await("the watcher is created", Duration.ofSeconds(30), () -> created.get() == 1);
        return call;
    }

    private static WatchRequest watchRequestFrom(long revision) {
        return watchRequest(WatchCreateRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("w/"))
                .setRangeEnd(ByteString.copyFromUtf8("w0"))
                .setStartRevision(revision));
    }

    private long residentBytes() throws IOException {
        String status = Files.readString(Path.of("/proc", Long.toString(member.pid()), "status"));
        String line = status.lines()
                .filter(candidate -> candidate.startsWith("VmRSS:"))
                .findFirst()
                .orElseThrow();
        return Long.parseLong(line.replaceAll("\\D+", "")) * 1024;
    }

    /// Reads everything since the first put, and looks whether any revision is missing, repeated or out of
    /// order.
    private static final class CatchUpWatcher extends ClientCall.Listener<WatchResponse> {
        private final ClientCall<WatchRequest, WatchResponse> call;
        private final AtomicLong eventCount = new AtomicLong();
        private final AtomicReference<@Nullable String> violation = new AtomicReference<>();

        CatchUpWatcher(RawConnection rawConnection) {
            this.call = rawConnection.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
            call.start(this, new Metadata());
            call.request(1);
            call.sendMessage(watchRequestFrom(1));
        }

        /// Revision of the last event less one: the first put makes revision 2.
        long eventCount() {
            return eventCount.get();
        }

        void check() {
            assertThat(violation.get()).isNull();
        }

        @Override
        public void onMessage(WatchResponse response) {
            for (Event event : response.getEventsList()) {
                long expectedRevision = eventCount.get() + 2;
                if (event.getKv().getModRevision() != expectedRevision) {
                    violation.compareAndSet(
                            null, "revision " + event.getKv().getModRevision() + " instead of " + expectedRevision);
                }
                eventCount.incrementAndGet();
            }
            if (response.getCanceled()) {
                violation.compareAndSet(null, "cancelled: " + response.getCancelReason());
            }
            call.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            violation.compareAndSet(null, "ended: " + status);
        }
    }
}
