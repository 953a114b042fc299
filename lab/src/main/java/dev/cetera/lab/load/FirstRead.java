package dev.cetera.lab.load;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.lab.cluster.Member;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Times a member from its launch to its first successful read. Stateless.
final class FirstRead {
    /// Long enough to index or to receive tens of gigabytes.
    private static final Duration TIMEOUT = Duration.ofHours(1);

    private static final Duration MIN_POLL = Duration.ofMillis(10);

    /// The poll interval grows to this fraction of the elapsed time, which bounds both the error and the load.
    private static final int POLL_DIVISOR = 100;

    private FirstRead() {}

    /// Runs `launch`, and returns the seconds until `member` gives an `expected` response to `read`.
    ///
    /// @throws IOException if the member exits or the timeout expires
    static double measureSeconds(
            Member member, Stopwatch.Step launch, RangeRequest read, Predicate<RangeResponse> expected)
            throws IOException, InterruptedException {
        var endpoint = Connections.parse(member.endpoint());
        ManagedChannel channel = NettyChannelBuilder.forAddress(endpoint.getHost(), endpoint.getPort())
                .usePlaintext()
                .build();
        try {
            var kv = KVGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
            long start = System.nanoTime();
            launch.run();
            String lastResponse = "none";
            for (long elapsedNanos = 0;
                    member.isAlive() && elapsedNanos < TIMEOUT.toNanos();
                    elapsedNanos = System.nanoTime() - start) {
                try {
                    RangeResponse response = kv.range(read);
                    if (expected.test(response)) {
                        return (System.nanoTime() - start) / 1e9;
                    }
                    lastResponse = "revision " + response.getHeader().getRevision();
                } catch (StatusRuntimeException e) {
                    lastResponse =
                            e.getStatus().getCode() + ": " + e.getStatus().getDescription();
                }
                TimeUnit.NANOSECONDS.sleep(Math.max(MIN_POLL.toNanos(), elapsedNanos / POLL_DIVISOR));
                channel.resetConnectBackoff();
            }
            throw new IOException(member.name() + " served no read; last response: " + lastResponse
                    + "; its log ends:\n" + member.logTail());
        } finally {
            channel.shutdownNow();
        }
    }
}
