package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Lease renewal, failover, and when a lease counts as lost.
class LeaseTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void leaseIsLostWhenNoRenewalGetsAResponse() throws Exception {
        var member = scope.closing(new FakeMember(1));
        var client = scope.closing(Client.connect(member.endpoint()));
        var grant = client.lease().grant(Duration.ofSeconds(1));
        member.unresponsive.set(true);
        var lossCause = new CompletableFuture<EtcdException>();
        var keepAlive = client.lease().keepAlive(grant, lossCause::complete);
        assertThat(lossCause.get(30, TimeUnit.SECONDS)).hasMessageStartingWith("lease 4d was not renewed in time: ");
        assertThat(keepAlive.isAlive()).isFalse();
        assertThat(keepAlive.lost()).isDone();
    }

    @Test
    void expiredLeaseIsReportedAtNextRenewal() throws Exception {
        var member = scope.closing(new FakeMember(1));
        var client = scope.closing(Client.connect(member.endpoint()));
        var lossCause = new CompletableFuture<EtcdException>();
        client.lease().hold(Duration.ofSeconds(3), lossCause::complete);
        Await.await("a renewal", TIMEOUT, () -> member.callCount("renewal") > 0);
        member.keepAliveTtl.set(0);
        assertThat(lossCause.get(30, TimeUnit.SECONDS)).isInstanceOf(RefusedException.class);
    }

    @Test
    void renewalsFailOverFromUnresponsiveMember() throws Exception {
        var first = scope.closing(new FakeMember(1));
        var second = scope.closing(new FakeMember(2));
        first.keepAliveTtl.set(6);
        second.keepAliveTtl.set(6);
        var client = scope.closing(Client.connect(first.endpoint(), second.endpoint()));
        Await.await("both connected", TIMEOUT, () -> client.connectedEndpoints().size() == 2);
        var keepAlive = client.lease().hold(Duration.ofSeconds(6), cause -> {});
        Await.await("a renewal", TIMEOUT, () -> first.callCount("renewal") + second.callCount("renewal") > 0);
        var silentMember = first.callCount("renewal") > 0 ? first : second;
        var otherMember = silentMember == first ? second : first;
        silentMember.unresponsive.set(true);
        Await.await("a renewal over the other", TIMEOUT, () -> otherMember.callCount("renewal") > 0);
        assertThat(keepAlive.isAlive()).isTrue();
    }

    /// A leader is revoked when its lease is at risk.
    @Test
    void oneUnresponsiveMemberPutsNoLeaseAtRisk() throws Exception {
        var first = scope.closing(new FakeMember(1));
        var second = scope.closing(new FakeMember(2));
        first.keepAliveTtl.set(30);
        second.keepAliveTtl.set(30);
        var client = scope.closing(Client.connect(first.endpoint(), second.endpoint()));
        Await.await("both connected", TIMEOUT, () -> client.connectedEndpoints().size() == 2);
        client.lease().keepAlive(4, cause -> {});
        Await.await("a renewal", TIMEOUT, () -> first.callCount("renewal") + second.callCount("renewal") > 0);
        (first.callCount("renewal") > 0 ? first : second).unresponsive.set(true);
        var outcome = new CompletableFuture<String>();

        client.lease().keepAlive(pastGrant(5, 30, 10), new LeaseListener() {
            @Override
            public void onRenewed(Lease.KeepAliveResponse response) {
                outcome.complete("renewed");
            }

            @Override
            public void onAtRisk() {
                outcome.complete("at risk");
            }

            @Override
            public void onLost(EtcdException cause) {
                outcome.complete("lost");
            }
        });

        assertThat(outcome).succeedsWithin(TIMEOUT).isEqualTo("renewed");
    }

    @Test
    void shortLeaseFailsOverInTimeDespitePendingLongLeaseRenewal() throws Exception {
        var first = scope.closing(new FakeMember(1));
        var second = scope.closing(new FakeMember(2));
        first.keepAliveTtl.set(60);
        second.keepAliveTtl.set(60);
        var client = scope.closing(Client.connect(first.endpoint(), second.endpoint()));
        Await.await("both connected", TIMEOUT, () -> client.connectedEndpoints().size() == 2);
        client.lease().keepAlive(4, cause -> {});
        Await.await("a renewal", TIMEOUT, () -> first.callCount("renewal") + second.callCount("renewal") > 0);
        var silentMember = first.callCount("renewal") > 0 ? first : second;
        var otherMember = silentMember == first ? second : first;
        silentMember.unresponsive.set(true);
        client.lease().keepAlive(pastGrant(5, 60, 30), cause -> {});
        // This lease expires before the 5 s timeout of the long lease's renewal.
        var keepAlive = client.lease().keepAlive(pastGrant(6, 8, 3), cause -> {});
        Await.await("a renewal over the other", TIMEOUT, () -> otherMember.callCount("renewal of 6") > 0);
        assertThat(keepAlive.isAlive()).isTrue();
    }

    @Test
    void deniedRenewalDoesNotBlockOtherLeases() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(60);
        member.deniedLeases.add(5L);
        var client = scope.closing(Client.connect(member.endpoint()));
        client.lease().keepAlive(pastGrant(5, 60, 30), cause -> {});
        var keepAlive = client.lease().keepAlive(pastGrant(6, 60, 30), cause -> {});
        Await.await("a renewal of the other", TIMEOUT, () -> member.callCount("renewal of 6") > 0);
        assertThat(keepAlive.isAlive()).isTrue();
    }

    @Test
    void ttlCountsFromTheSuccessfulGrantAttempt() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.nextErrors.add(Status.UNAVAILABLE);
        var lastAttemptNanos = new AtomicLong();
        var client = scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .metadata(() -> {
                    lastAttemptNanos.set(System.nanoTime());
                    return Map.of();
                })
                .connect());
        var grant = client.lease().grant(Duration.ofSeconds(1));
        assertThat(member.callCount("LeaseGrant")).isEqualTo(2);
        assertThat(grant.askedNanos()).isBetween(lastAttemptNanos.get(), member.lastGrantNanos.get());
    }

    /// A lease that was granted some seconds ago.
    private static Lease.GrantResponse pastGrant(long id, long ttl, long secondsAgo) {
        long requestedNanos = System.nanoTime() - TimeUnit.SECONDS.toNanos(secondsAgo);
        return new Lease.GrantResponse(new Header(1, 1, 1, 1), id, ttl, requestedNanos);
    }

    @Test
    void keepAliveOnceFailsForExpiredLease() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(0);
        var client = scope.closing(Client.connect(member.endpoint()));
        assertThatThrownBy(() -> client.lease().keepAliveOnce(5)).hasMessage("etcdserver: requested lease not found");
        member.keepAliveTtl.set(9);
        assertThat(client.lease().keepAliveOnce(5).ttl()).isEqualTo(9);
    }

    @Test
    void keepAliveOnceCanceledDuringBackoffIsNotRetried() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.nextErrors.add(Status.UNAVAILABLE);
        var thread = Executors.newSingleThreadExecutor();
        scope.closing(thread::shutdown);
        var scheduledRetry = new CompletableFuture<Runnable>();
        Executor executor = task -> {
            if (Thread.currentThread().getName().equals("cetera-client-timer")) {
                scheduledRetry.complete(task);
            } else {
                thread.execute(task);
            }
        };
        var client = scope.closing(
                new Client(Client.builder().endpoints(member.endpoint()).config(), executor));
        var renewal = client.lease().async().keepAliveOnce(5);
        var retryTask = scheduledRetry.get(30, TimeUnit.SECONDS);
        renewal.cancel(true);
        retryTask.run();
        assertThat(client.lease().keepAliveOnce(6).id()).isEqualTo(6);
        assertThat(member.callCount("LeaseKeepAlive")).isEqualTo(2);
    }

    @Test
    void renewalsContinueWhileApplicationExecutorIsBusy() throws Exception {
        var member = scope.closing(new FakeMember(1));
        var pool = Executors.newFixedThreadPool(1);
        scope.closing(pool::shutdown);
        member.keepAliveTtl.set(3);
        var client = client(member, pool);
        client.lease().keepAlive(5, cause -> {});
        Await.await("a renewal", TIMEOUT, () -> member.callCount("renewal") > 0);
        var resumeLatch = new CountDownLatch(1);
        scope.closing(resumeLatch::countDown);
        pool.execute(() -> awaitUninterruptibly(resumeLatch));
        int renewalsBefore = member.callCount("renewal");
        Await.await("more renewals", TIMEOUT, () -> member.callCount("renewal") >= renewalsBefore + 2);
    }

    @Test
    void blockingCallOnSingleThreadExecutorDoesNotDeadlock() throws Exception {
        var member = scope.closing(new FakeMember(1));
        var pool = Executors.newFixedThreadPool(1);
        scope.closing(pool::shutdown);
        var client = client(member, pool);
        var future = pool.submit(() -> client.kv().get("a"));
        assertThat(future.get(30, TimeUnit.SECONDS).count()).isEqualTo(1);
    }

    @Test
    void blockedListenerOnCallerRunsExecutorDelaysNoOtherLease() throws Exception {
        var member = scope.closing(new FakeMember(1));
        var pool = newCallerRunsPool();
        scope.closing(pool::shutdown);
        var resumeLatch = new CountDownLatch(1);
        scope.closing(resumeLatch::countDown);
        pool.execute(() -> awaitUninterruptibly(resumeLatch));
        member.keepAliveTtl.set(3);
        var client = client(member, pool);
        client.lease().keepAlive(5, renewalListener(() -> awaitUninterruptibly(resumeLatch)));
        client.lease().keepAlive(6, cause -> {});
        Await.await("the other goes on", TIMEOUT, () -> member.callCount("renewal of 6") >= 4);
    }

    @Test
    void listenerRunsEvenIfExecutorRejectsOrDropsTasks() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(3);
        Executor rejectingExecutor = task -> {
            throw new RejectedExecutionException("injected by the test");
        };
        var shutDownPool = newCallerRunsPool();
        shutDownPool.shutdown();
        for (Executor executor : List.of(rejectingExecutor, shutDownPool)) {
            var renewals = new CountDownLatch(2);
            client(member, executor).lease().keepAlive(5, renewalListener(renewals::countDown));
            assertThat(renewals.await(30, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void onLostRunsAfterExecutorDroppedEarlierCallbacks() throws Exception {
        var member = scope.closing(new FakeMember(1));
        var pool = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
        scope.closing(pool::shutdownNow);
        pool.execute(() -> awaitUninterruptibly(new CountDownLatch(1)));
        var lossCause = new CompletableFuture<EtcdException>();
        client(member, pool).lease().keepAlive(5, lossCause::complete);
        Await.await("a renewal is to be told", TIMEOUT, () -> pool.getQueue().size() == 1);
        assertThat(pool.shutdownNow()).hasSize(1);
        member.expiredLeases.add(5L);
        assertThat(lossCause.get(30, TimeUnit.SECONDS)).isInstanceOf(RefusedException.class);
    }

    @Test
    void listenerThrowingCheckedExceptionGetsLaterCallbacks() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(3);
        var client = scope.closing(Client.connect(member.endpoint()));
        var renewals = new CountDownLatch(2);
        client.lease().keepAlive(5, renewalListener(() -> {
            renewals.countDown();
            throw SneakyThrow.ioException();
        }));
        assertThat(renewals.await(30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void renewalsContinueAfterThreadCreationFailure() throws Exception {
        assertRenewalsContinueAfter(new OutOfMemoryError("unable to create native thread"));
    }

    /// With a full heap, the task cannot be postponed either.
    @Test
    void renewalsContinueAfterExecutorThrowsError() throws Exception {
        assertRenewalsContinueAfter(new InternalError("injected by the test"));
    }

    /// @param failure thrown once by the executor
    private void assertRenewalsContinueAfter(Error failure) throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(3);
        var pool = Executors.newCachedThreadPool();
        scope.closing(pool::shutdown);
        var shouldFail = new AtomicBoolean();
        Executor executor = task -> {
            // The timer thread submits the delayed tasks.
            if (Thread.currentThread().getName().equals("cetera-client-timer")
                    && shouldFail.compareAndSet(true, false)) {
                throw failure;
            }
            pool.execute(task);
        };
        var client = scope.closing(
                new Client(Client.builder().endpoints(member.endpoint()).config(), executor));
        client.lease().keepAlive(5, cause -> {});
        Await.await("a renewal", TIMEOUT, () -> member.callCount("renewal") > 0);
        shouldFail.set(true);
        Await.await("the moment has been", TIMEOUT, () -> !shouldFail.get());
        int renewalsBefore = member.callCount("renewal");
        Await.await("more renewals", TIMEOUT, () -> member.callCount("renewal") >= renewalsBefore + 2);
    }

    /// The close callback can be lost when memory runs out.
    @Test
    void renewalsContinueWhenStreamCloseCallbackIsLost() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.nextErrors.add(Status.UNAVAILABLE);
        var channel = member.newChannel();
        scope.closing(channel::shutdownNow);
        var calls = scope.closing(Client.connect(member.endpoint()))
                .invokerFor(
                        ClientInterceptors.intercept(channel, new DropFirstCloseInterceptor()), CallOptions.DEFAULT);

        new KeepAliveManager(calls, Runnable::run).keepAlive(pastGrant(5, 12, 5), cause -> {}, Runnable::run);
        Await.await("a renewal", TIMEOUT, () -> member.callCount("renewal") > 0);
    }

    /// Drops the close callback of the first call.
    private static final class DropFirstCloseInterceptor implements ClientInterceptor {
        private final AtomicBoolean hasDropped = new AtomicBoolean();

        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            return new ForwardingClientCall.SimpleForwardingClientCall<Q, A>(next.newCall(method, options)) {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    super.start(
                            new ForwardingClientCallListener.SimpleForwardingClientCallListener<A>(listener) {
                                @Override
                                public void onClose(Status status, Metadata trailers) {
                                    if (hasDropped.getAndSet(true)) {
                                        super.onClose(status, trailers);
                                    }
                                }
                            },
                            headers);
                }
            };
        }
    }

    private Client client(FakeMember member, Executor executor) {
        return scope.closing(
                Client.builder().endpoints(member.endpoint()).executor(executor).connect());
    }

    /// Runs a task on the submitting thread when its own is busy, and drops it after shutdown.
    private static ThreadPoolExecutor newCallerRunsPool() {
        return new ThreadPoolExecutor(
                1, 1, 0, TimeUnit.SECONDS, new SynchronousQueue<>(), new ThreadPoolExecutor.CallerRunsPolicy());
    }

    private static LeaseListener renewalListener(Runnable action) {
        return new LeaseListener() {
            @Override
            public void onRenewed(Lease.KeepAliveResponse renewal) {
                action.run();
            }

            @Override
            public void onLost(EtcdException cause) {}
        };
    }

    @Test
    void closingClientReportsLeasesAsLost() throws Exception {
        var member = scope.closing(new FakeMember(1));
        var client = scope.closing(Client.connect(member.endpoint()));
        var lossCause = new CompletableFuture<EtcdException>();
        client.lease().hold(Duration.ofSeconds(60), lossCause::complete);
        client.close();
        assertThat(lossCause.get(30, TimeUnit.SECONDS)).isInstanceOf(ClosedException.class);
    }

    @Test
    void blockingDependentOfLostLeaseDelaysNoOtherLease() throws Exception {
        var member = scope.closing(new FakeMember(1));
        member.keepAliveTtl.set(3);
        var client = scope.closing(Client.connect(member.endpoint()));
        client.lease().keepAlive(6, cause -> {});
        var expiringLease = client.lease().keepAlive(5, cause -> {});
        var resumeLatch = new CountDownLatch(1);
        var blockedDependent = expiringLease.lost().thenRun(() -> awaitUninterruptibly(resumeLatch));
        member.expiredLeases.add(5L);
        Await.await("one is lost", TIMEOUT, () -> expiringLease.lost().isDone());
        int renewalsBefore = member.callCount("renewal of 6");
        Await.await("the other goes on", TIMEOUT, () -> member.callCount("renewal of 6") >= renewalsBefore + 3);
        assertThat(blockedDependent).isNotDone();
        resumeLatch.countDown();
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// With a cost that grows for each lease, the last one would wait for minutes.
    @Test
    void leaseIsRenewedBehindManyNewOnes() throws Exception {
        var member = scope.closing(new FakeMember(1));
        var client = scope.closing(Client.connect(member.endpoint()));
        var others = LongStream.range(100, 200_100)
                .mapToObj(id -> client.lease().keepAlive(pastGrant(id, 3600, 0), cause -> {}))
                .toList();
        client.lease().keepAlive(pastGrant(5, 60, 30), cause -> {});
        Await.await("its renewal", TIMEOUT, () -> member.callCount("renewal of 5") > 0);
        others.forEach(KeepAlive::close);
    }
}
