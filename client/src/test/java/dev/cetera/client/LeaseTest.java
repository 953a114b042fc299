package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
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
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Lease renewal, failover, and when a lease counts as lost.
class LeaseTest {
    private static final Duration SOON = Duration.ofSeconds(30);

    @RegisterExtension
    final Evidence evidence = new Evidence();

    @Test
    void aLeaseIsLostWhenNobodyAnswers() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        var client = evidence.closing(Client.connect(member.endpoint()));
        var granted = client.lease().grant(Duration.ofSeconds(1));
        member.silent.set(true);
        var lost = new CompletableFuture<EtcdException>();
        var held = client.lease().keepAlive(granted, lost::complete);
        assertThat(lost.get(30, TimeUnit.SECONDS)).hasMessage("etcdserver: requested lease not found");
        assertThat(held.isAlive()).isFalse();
        assertThat(held.lost()).isDone();
    }

    @Test
    void aLeaseThatIsGoneIsReportedAtTheNextRenewal() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        var client = evidence.closing(Client.connect(member.endpoint()));
        var lost = new CompletableFuture<EtcdException>();
        client.lease().hold(Duration.ofSeconds(3), lost::complete);
        Await.await("a renewal", SOON, () -> member.count("renewal") > 0);
        member.keepAliveTtl.set(0);
        assertThat(lost.get(30, TimeUnit.SECONDS)).isInstanceOf(RefusedException.class);
    }

    @Test
    void renewalsGoOnOverAnotherMemberWhenOneIsSilent() throws Exception {
        var first = evidence.closing(new FakeMember(1));
        var second = evidence.closing(new FakeMember(2));
        first.keepAliveTtl.set(6);
        second.keepAliveTtl.set(6);
        var client = evidence.closing(Client.connect(first.endpoint(), second.endpoint()));
        Await.await("both connected", SOON, () -> client.connectedEndpoints().size() == 2);
        var held = client.lease().hold(Duration.ofSeconds(6), why -> {});
        Await.await("a renewal", SOON, () -> first.count("renewal") + second.count("renewal") > 0);
        var silent = first.count("renewal") > 0 ? first : second;
        var other = silent == first ? second : first;
        silent.silent.set(true);
        Await.await("a renewal over the other", SOON, () -> other.count("renewal") > 0);
        assertThat(held.isAlive()).isTrue();
    }

    @Test
    void aShortLeaseIsNotLostBehindALongOneWhenAMemberIsSilent() throws Exception {
        var first = evidence.closing(new FakeMember(1));
        var second = evidence.closing(new FakeMember(2));
        first.keepAliveTtl.set(60);
        second.keepAliveTtl.set(60);
        var client = evidence.closing(Client.connect(first.endpoint(), second.endpoint()));
        Await.await("both connected", SOON, () -> client.connectedEndpoints().size() == 2);
        client.lease().keepAlive(4, why -> {});
        Await.await("a renewal", SOON, () -> first.count("renewal") + second.count("renewal") > 0);
        var silent = first.count("renewal") > 0 ? first : second;
        var other = silent == first ? second : first;
        silent.silent.set(true);
        client.lease().keepAlive(granted(5, 60, 30), why -> {});
        // This lease expires before the 5 s timeout of the long lease's renewal.
        var held = client.lease().keepAlive(granted(6, 8, 3), why -> {});
        Await.await("a renewal over the other", SOON, () -> other.count("renewal of 6") > 0);
        assertThat(held.isAlive()).isTrue();
    }

    @Test
    void aLeaseThatNobodyMayRenewTakesNoOtherWithIt() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.keepAliveTtl.set(60);
        member.denied.add(5L);
        var client = evidence.closing(Client.connect(member.endpoint()));
        client.lease().keepAlive(granted(5, 60, 30), why -> {});
        var held = client.lease().keepAlive(granted(6, 60, 30), why -> {});
        Await.await("a renewal of the other", SOON, () -> member.count("renewal of 6") > 0);
        assertThat(held.isAlive()).isTrue();
    }

    @Test
    void aLeaseCountsFromTheAttemptThatWasAnswered() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.refusals.add(Status.UNAVAILABLE);
        var lastAttempt = new AtomicLong();
        var client = evidence.closing(Client.builder()
                .endpoints(member.endpoint())
                .metadata(() -> {
                    lastAttempt.set(System.nanoTime());
                    return Map.of();
                })
                .connect());
        var granted = client.lease().grant(Duration.ofSeconds(1));
        assertThat(member.count("LeaseGrant")).isEqualTo(2);
        assertThat(granted.askedNanos()).isBetween(lastAttempt.get(), member.askedForLease.get());
    }

    /// A lease that was granted some seconds ago.
    private static Lease.GrantResponse granted(long id, long ttl, long secondsAgo) {
        long asked = System.nanoTime() - TimeUnit.SECONDS.toNanos(secondsAgo);
        return new Lease.GrantResponse(new Header(1, 1, 1, 1), id, ttl, asked);
    }

    @Test
    void renewingOnceSaysThatALeaseIsGone() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.keepAliveTtl.set(0);
        var client = evidence.closing(Client.connect(member.endpoint()));
        assertThatThrownBy(() -> client.lease().keepAliveOnce(5)).hasMessage("etcdserver: requested lease not found");
        member.keepAliveTtl.set(9);
        assertThat(client.lease().keepAliveOnce(5).ttl()).isEqualTo(9);
    }

    @Test
    void aRenewalThatIsGivenUpBetweenTwoTriesIsNotTriedAgain() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.refusals.add(Status.UNAVAILABLE);
        var thread = Executors.newSingleThreadExecutor();
        evidence.closing(thread::shutdown);
        var secondTry = new CompletableFuture<Runnable>();
        Executor executor = task -> {
            if (Thread.currentThread().getName().equals("cetera-client-timer")) {
                secondTry.complete(task);
            } else {
                thread.execute(task);
            }
        };
        var client = evidence.closing(
                new Client(Client.builder().endpoints(member.endpoint()).config(), executor));
        var renewal = client.lease().async().keepAliveOnce(5);
        var pauseIsOver = secondTry.get(30, TimeUnit.SECONDS);
        renewal.cancel(true);
        pauseIsOver.run();
        assertThat(client.lease().keepAliveOnce(6).id()).isEqualTo(6);
        assertThat(member.count("LeaseKeepAlive")).isEqualTo(2);
    }

    @Test
    void renewalsGoOnWhileTheApplicationsThreadsAreBusy() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        var pool = Executors.newFixedThreadPool(1);
        evidence.closing(pool::shutdown);
        member.keepAliveTtl.set(3);
        var client = client(member, pool);
        client.lease().keepAlive(5, why -> {});
        Await.await("a renewal", SOON, () -> member.count("renewal") > 0);
        var mayGoOn = new CountDownLatch(1);
        evidence.closing(mayGoOn::countDown);
        pool.execute(() -> awaitUninterruptibly(mayGoOn));
        int before = member.count("renewal");
        Await.await("more renewals", SOON, () -> member.count("renewal") >= before + 2);
    }

    @Test
    void theOnlyThreadOfAnApplicationMayWaitForAnAnswer() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        var pool = Executors.newFixedThreadPool(1);
        evidence.closing(pool::shutdown);
        var client = client(member, pool);
        var answer = pool.submit(() -> client.kv().get("a"));
        assertThat(answer.get(30, TimeUnit.SECONDS).count()).isEqualTo(1);
    }

    @Test
    void aListenerHoldsUpNoOtherLeaseThoughWhoHandsOverMustRunIt() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        var pool = withoutQueue();
        evidence.closing(pool::shutdown);
        var mayGoOn = new CountDownLatch(1);
        evidence.closing(mayGoOn::countDown);
        pool.execute(() -> awaitUninterruptibly(mayGoOn));
        member.keepAliveTtl.set(3);
        var client = client(member, pool);
        client.lease().keepAlive(5, renewed(() -> awaitUninterruptibly(mayGoOn)));
        client.lease().keepAlive(6, why -> {});
        Await.await("the other goes on", SOON, () -> member.count("renewal of 6") >= 4);
    }

    @Test
    void listenersHearWhatTheExecutorRefusesOrDrops() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.keepAliveTtl.set(3);
        Executor full = task -> {
            throw new RejectedExecutionException("injected by the test");
        };
        var over = withoutQueue();
        over.shutdown();
        for (Executor executor : List.of(full, over)) {
            var heard = new CountDownLatch(2);
            client(member, executor).lease().keepAlive(5, renewed(heard::countDown));
            assertThat(heard.await(30, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void aListenerHearsTheLossThoughItsPoolHasDroppedWhatCameBefore() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        var pool = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
        evidence.closing(pool::shutdownNow);
        pool.execute(() -> awaitUninterruptibly(new CountDownLatch(1)));
        var lost = new CompletableFuture<EtcdException>();
        client(member, pool).lease().keepAlive(5, lost::complete);
        Await.await("a renewal is to be told", SOON, () -> pool.getQueue().size() == 1);
        assertThat(pool.shutdownNow()).hasSize(1);
        member.gone.add(5L);
        assertThat(lost.get(30, TimeUnit.SECONDS)).isInstanceOf(RefusedException.class);
    }

    @Test
    void aListenerThatThrowsWhatItDoesNotDeclareHearsMore() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.keepAliveTtl.set(3);
        var client = evidence.closing(Client.connect(member.endpoint()));
        var heard = new CountDownLatch(2);
        client.lease().keepAlive(5, renewed(() -> {
            heard.countDown();
            throw Undeclared.exception();
        }));
        assertThat(heard.await(30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void renewalsGoOnAfterAMomentInWhichThereWasNoThread() throws Exception {
        assertRenewalsGoOnAfter(new OutOfMemoryError("unable to create native thread"));
    }

    /// With a full heap, the task cannot be postponed either.
    @Test
    void renewalsGoOnAfterAMomentInWhichNothingWorked() throws Exception {
        assertRenewalsGoOnAfter(new InternalError("injected by the test"));
    }

    /// @param failure thrown once by the executor
    private void assertRenewalsGoOnAfter(Error failure) throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.keepAliveTtl.set(3);
        var pool = Executors.newCachedThreadPool();
        evidence.closing(pool::shutdown);
        var fails = new AtomicBoolean();
        Executor executor = task -> {
            // The timer thread submits the delayed tasks.
            if (Thread.currentThread().getName().equals("cetera-client-timer") && fails.compareAndSet(true, false)) {
                throw failure;
            }
            pool.execute(task);
        };
        var client = evidence.closing(
                new Client(Client.builder().endpoints(member.endpoint()).config(), executor));
        client.lease().keepAlive(5, why -> {});
        Await.await("a renewal", SOON, () -> member.count("renewal") > 0);
        fails.set(true);
        Await.await("the moment has been", SOON, () -> !fails.get());
        int before = member.count("renewal");
        Await.await("more renewals", SOON, () -> member.count("renewal") >= before + 2);
    }

    /// The close callback can be lost when memory runs out.
    @Test
    void renewalsGoOnThoughNobodySaysThatTheirStreamHasEnded() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.refusals.add(Status.UNAVAILABLE);
        var channel = NettyChannelBuilder.forAddress("127.0.0.1", member.port())
                .usePlaintext()
                .build();
        evidence.closing(channel::shutdownNow);
        var calls = evidence.closing(Client.connect(member.endpoint()))
                .over(ClientInterceptors.intercept(channel, new FirstEndUntold()), CallOptions.DEFAULT);
        long asked = System.nanoTime() - TimeUnit.SECONDS.toNanos(5);
        new KeepAliveManager(calls, Runnable::run).keep(5, asked, 12, why -> {});
        Await.await("a renewal", SOON, () -> member.count("renewal") > 0);
    }

    /// Drops the close callback of the first call.
    private static final class FirstEndUntold implements ClientInterceptor {
        private final AtomicBoolean told = new AtomicBoolean();

        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            return new ForwardingClientCall.SimpleForwardingClientCall<Q, A>(next.newCall(method, options)) {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    super.start(
                            new ForwardingClientCallListener.SimpleForwardingClientCallListener<A>(listener) {
                                @Override
                                public void onClose(Status status, Metadata trailers) {
                                    if (told.getAndSet(true)) {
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
        return evidence.closing(
                Client.builder().endpoints(member.endpoint()).executor(executor).connect());
    }

    /// Runs a task on the submitting thread when its own is busy, and drops it after shutdown.
    private static ThreadPoolExecutor withoutQueue() {
        return new ThreadPoolExecutor(
                1, 1, 0, TimeUnit.SECONDS, new SynchronousQueue<>(), new ThreadPoolExecutor.CallerRunsPolicy());
    }

    private static LeaseListener renewed(Runnable what) {
        return new LeaseListener() {
            @Override
            public void onRenewed(Lease.KeepAliveResponse renewal) {
                what.run();
            }

            @Override
            public void onLost(EtcdException why) {}
        };
    }

    @Test
    void aClosedClientLosesItsLeases() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        var client = evidence.closing(Client.connect(member.endpoint()));
        var lost = new CompletableFuture<EtcdException>();
        client.lease().hold(Duration.ofSeconds(60), lost::complete);
        client.close();
        assertThat(lost.get(30, TimeUnit.SECONDS)).isInstanceOf(ClosedException.class);
    }

    @Test
    void whatAUserDoesAboutALostLeaseHoldsUpNoOther() throws Exception {
        var member = evidence.closing(new FakeMember(1));
        member.keepAliveTtl.set(3);
        var client = evidence.closing(Client.connect(member.endpoint()));
        client.lease().keepAlive(6, why -> {});
        var doomed = client.lease().keepAlive(5, why -> {});
        var mayGoOn = new CountDownLatch(1);
        var busy = doomed.lost().thenRun(() -> awaitUninterruptibly(mayGoOn));
        member.gone.add(5L);
        Await.await("one is lost", SOON, () -> doomed.lost().isDone());
        int before = member.count("renewal of 6");
        Await.await("the other goes on", SOON, () -> member.count("renewal of 6") >= before + 3);
        assertThat(busy).isNotDone();
        mayGoOn.countDown();
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
