package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Closing a client fails its calls, watches and keep-alives, and notifies their callers.
class ClosingTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void closeFailsCallsInRetryBackoff() throws IOException {
        var member = scope.closing(new FakeMember(1));
        member.nextErrors.addAll(Collections.nCopies(2000, Status.UNAVAILABLE));
        var client = scope.closing(Client.connect(member.endpoint()));
        var calls = IntStream.range(0, 20)
                .mapToObj(i -> client.kv().async().get("a"))
                .toList();
        Await.await("all are repeated", TIMEOUT, () -> member.callCount("Range") >= 40);
        client.close();
        calls.forEach(ClosingTest::assertClosed);
    }

    /// The leak check after the class notices a request that was sent to a stopped event loop.
    @RepeatedTest(40)
    void callsStartedDuringCloseFailWithClosedException(RepetitionInfo repetition) throws IOException {
        var member = scope.closing(new FakeMember(1));
        var client = scope.closing(Client.connect(member.endpoint()));
        var writers = IntStream.range(0, 3)
                .mapToObj(i -> CompletableFuture.runAsync(
                        () -> {
                            while (true) {
                                client.kv().put("a", "b");
                            }
                        },
                        task -> new Thread(task).start()))
                .toList();
        Await.await("writes are in flight", TIMEOUT, () -> member.callCount("Put") >= 10);
        boolean interrupted = repetition.getCurrentRepetition() % 4 != 0;
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        client.close();
        assertThat(Thread.interrupted()).isEqualTo(interrupted);
        writers.forEach(ClosingTest::assertClosed);
    }

    @Test
    void closeEndsCallsOnApplicationChannelButKeepsItOpen() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(60);
        var client = scope.closing(Client.connect(member.endpoint()));
        var channel = member.newChannel();
        try {
            var watchEnd = new CompletableFuture<EtcdException>();
            Stubs.watch(WatchGrpc.newStub(channel), client)
                    .listen(KeyRange.all(), WatchOption.DEFAULTS, new WatchListener() {
                        @Override
                        public void onBatch(WatchBatch batch) {}

                        @Override
                        public void onEnd(EtcdException cause) {
                            watchEnd.complete(cause);
                        }
                    });
            assertThat(member.watchStreams.poll(30, TimeUnit.SECONDS)).isNotNull();
            var leaseLoss = new CompletableFuture<EtcdException>();
            Stubs.lease(LeaseGrpc.newStub(channel), client).keepAlive(5, leaseLoss::complete);
            Await.await("a renewal", TIMEOUT, () -> member.callCount("renewal") > 0);
            member.unresponsive.set(true);
            var kv = Stubs.kv(KVGrpc.newFutureStub(channel), client).async();
            var read = kv.get("a");
            var write = kv.put("a", "b");
            Await.await("both", TIMEOUT, () -> member.callCount("Range") > 0 && member.callCount("Put") > 0);
            client.close();
            assertThat(watchEnd.get(30, TimeUnit.SECONDS)).isInstanceOf(ClosedException.class);
            assertThat(leaseLoss.get(30, TimeUnit.SECONDS)).isInstanceOf(ClosedException.class);
            assertClosed(read);
            assertThat(write)
                    .failsWithin(TIMEOUT)
                    .withThrowableOfType(ExecutionException.class)
                    .havingCause()
                    .isInstanceOfSatisfying(
                            ClosedException.class,
                            cause -> assertThat(cause.fate()).isEqualTo(EtcdException.Fate.UNKNOWN));
            assertThat(channel.isShutdown()).isFalse();
        } finally {
            channel.shutdownNow();
        }
    }

    private static void assertClosed(CompletableFuture<?> call) {
        assertThat(call)
                .failsWithin(TIMEOUT)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(ClosedException.class);
    }
}
