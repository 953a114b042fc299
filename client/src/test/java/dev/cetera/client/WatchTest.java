package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.client.leasing.Leasing;
import dev.cetera.client.mirror.Mirror;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Watches against a scripted member.
class WatchTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final KeyRange KEYS = KeyRange.prefix("k");

    @RegisterExtension
    final TestScope scope = new TestScope();

    private FakeMember member;
    private Client client;

    @BeforeEach
    void start() throws IOException {
        member = scope.closing(new FakeMember(1));
        client = scope.closing(Client.connect(member.endpoint()));
    }

    @Test
    void brokenStreamResumesAfterLastEvent() throws Exception {
        var revisions = new CopyOnWriteArrayList<Long>();
        var watcher = client.watch()
                .listen(
                        KEYS,
                        WatchOption.DEFAULTS,
                        batch -> batch.events().forEach(event -> revisions.add(event.revision())));
        var stream = nextStream();
        assertThat(takeCreateRequest(stream).getStartRevision()).isZero();
        stream.send(createdResponse(5, 10));
        assertThat(watcher.created().get(30, TimeUnit.SECONDS).revision()).isEqualTo(10);
        stream.send(eventsResponse(5, 11, 12));
        Await.await("two events", TIMEOUT, () -> revisions.size() == 2);
        stream.fail(Status.UNAVAILABLE);

        var secondStream = nextStream();
        assertThat(takeCreateRequest(secondStream).getStartRevision()).isEqualTo(13);
        secondStream.send(createdResponse(0, 20));
        // An event that the member sends again is skipped.
        secondStream.send(eventsResponse(0, 12));
        secondStream.send(eventsResponse(0, 13));
        Await.await("three events", TIMEOUT, () -> revisions.size() == 3);
        assertThat(revisions).containsExactly(11L, 12L, 13L);
    }

    @Test
    void outOfMemoryWhileSignalingLosesNoBatch() throws Exception {
        var channel = member.newChannel();
        scope.closing(channel::shutdownNow);
        var failNextSignal = new AtomicBoolean(true);
        var signals = new Semaphore(0);
        var watcher = new Watcher(
                new WatchMultiplexer(client.invokerFor(channel, CallOptions.DEFAULT)),
                KeyPrefix.NONE,
                KEYS,
                WatchOption.DEFAULTS,
                () -> {
                    if (failNextSignal.compareAndSet(true, false)) {
                        throw new OutOfMemoryError("injected by the test");
                    }
                    signals.release();
                });
        watcher.start();
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(0, 10));
        stream.send(eventsResponse(0, 11));

        var secondStream = nextStream();
        assertThat(takeCreateRequest(secondStream).getStartRevision()).isEqualTo(12);
        secondStream.send(createdResponse(0, 20));
        secondStream.send(eventsResponse(0, 12));
        assertThat(signals.tryAcquire(2, 30, TimeUnit.SECONDS)).isTrue();
        for (long revision = 11; revision <= 12; revision++) {
            var batch = Objects.requireNonNull(watcher.poll());
            assertThat(batch.events())
                    .singleElement()
                    .extracting(WatchEvent::revision)
                    .isEqualTo(revision);
        }
    }

    @Test
    void outOfMemoryWhileParsingResponseBacksOffBeforeResuming() throws Exception {
        var channel = member.newChannel();
        scope.closing(channel::shutdownNow);
        var calls = client.invokerFor(
                ClientInterceptors.intercept(channel, new SecondResponseOomInterceptor()), CallOptions.DEFAULT);
        new Watcher(new WatchMultiplexer(calls), KeyPrefix.NONE, KEYS, WatchOption.DEFAULTS, () -> {}).start();
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(0, 10));
        long sentNanos = System.nanoTime();
        stream.send(eventsResponse(0, 11));
        assertThat(takeCreateRequest(nextStream()).getStartRevision()).isEqualTo(11);
        assertThat(System.nanoTime() - sentNanos).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(400));
    }

    /// Fails to parse the second response with an OutOfMemoryError.
    private static final class SecondResponseOomInterceptor implements ClientInterceptor {
        private final AtomicInteger responseCount = new AtomicInteger();

        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(
                MethodDescriptor<Q, A> method, CallOptions options, Channel nextRevision) {
            var marshaller = new MethodDescriptor.Marshaller<A>() {
                @Override
                public InputStream stream(A value) {
                    throw new AssertionError(value);
                }

                @Override
                public A parse(InputStream stream) {
                    if (responseCount.incrementAndGet() == 2) {
                        throw new OutOfMemoryError("injected by the test");
                    }
                    return method.parseResponse(stream);
                }
            };
            return nextRevision.newCall(
                    method.toBuilder(method.getRequestMarshaller(), marshaller).build(), options);
        }
    }

    @Test
    void permissionDeniedEndsWatchOnlyAfterRetryWithNewToken() throws Exception {
        member.validToken = "first";
        var authClient = scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .login("root", "right")
                .connect());
        var endCause = new CompletableFuture<EtcdException>();
        authClient.watch().listen(KEYS, WatchOption.DEFAULTS, new WatchListener() {
            @Override
            public void onBatch(WatchBatch batch) {}

            @Override
            public void onEnd(EtcdException cause) {
                endCause.complete(cause);
            }
        });
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(0, 10));
        stream.fail(Status.UNAVAILABLE);

        // The member has restarted and lost its tokens.
        var secondStream = nextStream();
        takeCreateRequest(secondStream);
        member.validToken = "second";
        secondStream.send(permissionDeniedResponse());
        var thirdStream = nextStream();
        assertThat(takeCreateRequest(thirdStream).getStartRevision()).isEqualTo(11);
        assertThat(member.logins).hasValue(2);
        assertThat(endCause).isNotDone();
        thirdStream.send(permissionDeniedResponse());
        assertThat(endCause.get(30, TimeUnit.SECONDS)).hasMessageEndingWith("etcdserver: permission denied");
    }

    /// A token becomes stale when users or roles change, or when authentication is enabled after connecting.
    @Test
    void watchRejectedForStaleTokenIsRecreatedWithNewToken() throws Exception {
        member.validToken = "first";
        var authClient = scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .login("root", "right")
                .connect());
        authClient.watch().listen(KEYS, WatchOption.DEFAULTS.withStartRevision(11), batch -> {});
        var stream = nextStream();
        takeCreateRequest(stream);
        member.validToken = "second";
        stream.send(
                rejectedResponse("rpc error: code = InvalidArgument desc = etcdserver: revision of auth store is old"));
        var secondStream = nextStream();
        takeCreateRequest(secondStream);
        member.validToken = "third";
        secondStream.send(rejectedResponse("rpc error: code = InvalidArgument desc = etcdserver: user name is empty"));
        assertThat(takeCreateRequest(nextStream()).getStartRevision()).isEqualTo(11);
        assertThat(member.logins).hasValue(3);
    }

    private static WatchResponse permissionDeniedResponse() {
        return rejectedResponse("rpc error: code = PermissionDenied desc = etcdserver: permission denied");
    }

    private static WatchResponse rejectedResponse(String reason) {
        return WatchResponse.newBuilder()
                .setHeader(header(20))
                .setWatchId(-1)
                .setCreated(true)
                .setCanceled(true)
                .setCancelReason(reason)
                .build();
    }

    @Test
    void tooManyRequestsDoesNotEndWatch() throws Exception {
        member.nextErrors.add(Refusal.TOO_MANY_REQUESTS.status());
        client.watch().listen(KEYS, WatchOption.DEFAULTS, batch -> {});
        takeCreateRequest(nextStream());
    }

    @Test
    void mirrorWatchRequiresLeader() throws Exception {
        var openFuture =
                CompletableFuture.supplyAsync(() -> Mirror.at(client, KEYS, 10).changes());
        var stream = nextStream();
        assertThat(takeCreateRequest(stream).getStartRevision()).isEqualTo(11);
        stream.send(createdResponse(0, 20));
        openFuture.get(30, TimeUnit.SECONDS).close();
        assertThat(member.leaderRequiredMethods).containsExactly("Watch");
    }

    @Test
    void idleWatchResumesAfterItsCreationRevision() throws Exception {
        client.watch().listen(KEYS, WatchOption.DEFAULTS, batch -> {});
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(0, 10));
        stream.fail(Status.INTERNAL);
        assertThat(takeCreateRequest(nextStream()).getStartRevision()).isEqualTo(11);
    }

    @Test
    void progressNotificationAdvancesResumeRevision() throws Exception {
        var batches = new CopyOnWriteArrayList<WatchBatch>();
        client.watch().listen(KEYS, WatchOption.DEFAULTS.withProgress(), batches::add);
        var stream = nextStream();
        assertThat(takeCreateRequest(stream).getProgressNotify()).isTrue();
        stream.send(createdResponse(0, 10));
        stream.send(
                WatchResponse.newBuilder().setHeader(header(30)).setWatchId(0).build());
        Await.await("progress", TIMEOUT, () -> batches.size() == 1);
        assertThat(batches.get(0).isProgress()).isTrue();
        stream.fail(Status.UNAVAILABLE);
        assertThat(takeCreateRequest(nextStream()).getStartRevision()).isEqualTo(31);
    }

    @Test
    void undeliveredProgressNotificationAdvancesResumeRevision() throws Exception {
        var batches = new CopyOnWriteArrayList<WatchBatch>();
        client.watch().listen(KEYS, WatchOption.DEFAULTS, batches::add);
        var stream = nextStream();
        assertThat(takeCreateRequest(stream).getProgressNotify()).isTrue();
        stream.send(createdResponse(0, 10));
        stream.send(
                WatchResponse.newBuilder().setHeader(header(30)).setWatchId(0).build());
        stream.fail(Status.UNAVAILABLE);
        assertThat(takeCreateRequest(nextStream()).getStartRevision()).isEqualTo(31);
        assertThat(batches).isEmpty();
    }

    @Test
    void fragmentsFormOneBatchAndPartialBatchIsDroppedOnResume() throws Exception {
        var batches = new CopyOnWriteArrayList<WatchBatch>();
        client.watch().listen(KEYS, WatchOption.DEFAULTS, batches::add);
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(0, 10));
        stream.send(eventsResponse(0, 11).toBuilder().setFragment(true).build());
        stream.send(eventsResponse(0, 11).toBuilder().setFragment(true).build());
        stream.send(eventsResponse(0, 11));
        Await.await("a batch", TIMEOUT, () -> batches.size() == 1);
        assertThat(batches.get(0).events()).hasSize(3);
        stream.send(eventsResponse(0, 12).toBuilder().setFragment(true).build());
        stream.fail(Status.UNAVAILABLE);
        var secondStream = nextStream();
        assertThat(takeCreateRequest(secondStream).getStartRevision()).isEqualTo(12);
        secondStream.send(createdResponse(0, 20));
        secondStream.send(eventsResponse(0, 12));
        Await.await("another batch", TIMEOUT, () -> batches.size() == 2);
        assertThat(batches.get(1).events()).hasSize(1);
    }

    @Test
    void compactionEndsWatchWithCompactRevision() throws Exception {
        try (var reader = new WatchReader()) {
            var stream = nextStream();
            takeCreateRequest(stream);
            stream.send(createdResponse(0, 10));
            stream.send(eventsResponse(0, 11));
            stream.send(WatchResponse.newBuilder()
                    .setHeader(header(90))
                    .setWatchId(0)
                    .setCanceled(true)
                    .setCompactRevision(80)
                    .build());
            reader.join();
            assertThat(reader.batches).hasSize(1);
            assertThat(reader.endCause).isInstanceOfSatisfying(CompactedException.class, e -> {
                assertThat(e.compactRevision()).isEqualTo(80);
                assertThat(e.header().revision()).isEqualTo(90);
                assertThat(e).hasMessage("etcdserver: mvcc: required revision has been compacted");
            });
        }
    }

    @Test
    void watchesShareOneStreamAndAreCreatedSequentially() throws Exception {
        var notifiedWatches = new CopyOnWriteArrayList<String>();
        for (var name : List.of("a", "b", "c")) {
            client.watch().listen(KeyRange.of(name), WatchOption.DEFAULTS, batch -> notifiedWatches.add(name));
        }
        var stream = nextStream();
        long id = 40;
        for (int i = 0; i < 3; i++) {
            takeCreateRequest(stream);
            assertThat(stream.requests).isEmpty();
            stream.send(createdResponse(id++, 10));
        }
        stream.send(eventsResponse(41, 11));
        Await.await("an event", TIMEOUT, () -> !notifiedWatches.isEmpty());
        assertThat(notifiedWatches).containsExactly("b");
        assertThat(member.watchStreams).isEmpty();
    }

    @Test
    void rejectedWatchReportsCancelReason() throws Exception {
        try (var reader = new WatchReader()) {
            var stream = nextStream();
            takeCreateRequest(stream);
            stream.send(WatchResponse.newBuilder()
                    .setHeader(header(10))
                    .setWatchId(-1)
                    .setCreated(true)
                    .setCanceled(true)
                    .setCancelReason("etcdserver: permission denied")
                    .build());
            reader.join();
            assertThat(reader.endCause)
                    .isInstanceOf(RefusedException.class)
                    .hasMessage("etcdserver: permission denied");
        }
    }

    @Test
    void closingWatchSendsCancelRequest() throws Exception {
        var watcher = client.watch().listen(KEYS, WatchOption.DEFAULTS, batch -> {});
        client.watch().listen(KEYS, WatchOption.DEFAULTS, batch -> {});
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(3, 10));
        takeCreateRequest(stream);
        stream.send(createdResponse(4, 10));
        watcher.close();
        var request = Objects.requireNonNull(stream.requests.poll(30, TimeUnit.SECONDS));
        assertThat(request.getCancelRequest().getWatchId()).isEqualTo(3);
    }

    @Test
    void subscriberGetsNoMoreBatchesThanRequested() throws Exception {
        var batches = new CopyOnWriteArrayList<WatchBatch>();
        var subscriptions = new CopyOnWriteArrayList<Flow.Subscription>();
        client.watch().publisher(KEYS, WatchOption.DEFAULTS).subscribe(new Flow.Subscriber<>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscriptions.add(subscription);
                subscription.request(1);
            }

            @Override
            public void onNext(WatchBatch batch) {
                batches.add(batch);
            }

            @Override
            public void onError(Throwable cause) {}

            @Override
            public void onComplete() {}
        });
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(0, 10));
        stream.send(eventsResponse(0, 11));
        stream.send(eventsResponse(0, 12));
        Await.await("one", TIMEOUT, () -> batches.size() == 1);
        subscriptions.get(0).request(5);
        Await.await("the other", TIMEOUT, () -> batches.size() == 2);
        subscriptions.get(0).cancel();
    }

    @Test
    void slowConsumerPausesWatchAndResumesWithoutGap() throws Exception {
        var thread = Thread.currentThread();
        assertThat(thread.isInterrupted()).isFalse();
        var openFuture = java.util.concurrent.CompletableFuture.supplyAsync(
                () -> client.watch().open(KEYS, WatchOption.DEFAULTS));
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(0, 0));
        try (var batches = openFuture.get(30, TimeUnit.SECONDS)) {
            var largeValue = ByteString.copyFrom(new byte[1 << 20]);
            int sentCount = 0;
            while (stream.requests.isEmpty() && sentCount < 100) {
                sentCount++;
                stream.send(event(0, sentCount, largeValue));
                if (sentCount >= 17) {
                    var request = stream.requests.poll(100, TimeUnit.MILLISECONDS);
                    if (request != null) {
                        assertThat(request.hasCancelRequest()).isTrue();
                        break;
                    }
                }
            }
            long lastRevision = 0;
            for (int i = 0; i < 14; i++) {
                lastRevision = batches.next().events().get(0).revision();
            }
            assertThat(lastRevision).isEqualTo(14);
            // The events that were in flight when the watch was paused are sent again.
            long resumeRevision = takeCreateRequest(stream).getStartRevision();
            assertThat(resumeRevision).isBetween(17L, 19L);
            stream.send(createdResponse(1, 50));
            stream.send(event(1, resumeRevision, ByteString.EMPTY));
            while (lastRevision < resumeRevision) {
                long nextRevision = batches.next().events().get(0).revision();
                assertThat(nextRevision).isEqualTo(lastRevision + 1);
                lastRevision = nextRevision;
            }
        }
    }

    @Test
    void aClosedClientEndsItsWatches() throws Exception {
        var endCauses = new CopyOnWriteArrayList<EtcdException>();
        var watcher = client.watch().listen(KEYS, WatchOption.DEFAULTS, new WatchListener() {
            @Override
            public void onBatch(WatchBatch batch) {}

            @Override
            public void onEnd(EtcdException cause) {
                endCauses.add(cause);
            }
        });
        takeCreateRequest(nextStream());
        client.close();
        Await.await("the end", TIMEOUT, () -> !endCauses.isEmpty());
        assertThat(endCauses).singleElement().isInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> watcher.created().join()).hasCauseInstanceOf(ClosedException.class);
    }

    @Test
    void leasingKeyIsReleasedWhileApplicationExecutorIsBusy() throws Exception {
        var busyClient = scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .executor(task -> {})
                .connect());
        var openFuture = CompletableFuture.supplyAsync(() -> Leasing.open(busyClient, "leasing/"));
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(0, 10));
        scope.closing(openFuture.get(30, TimeUnit.SECONDS));
        var revokeEvent = event(11, ByteString.copyFromUtf8("REVOKE")).toBuilder();
        revokeEvent.getKvBuilder().setKey(ByteString.copyFromUtf8("leasing/k")).setLease(FakeMember.GRANTED_LEASE_ID);
        stream.send(WatchResponse.newBuilder()
                .setHeader(header(11))
                .setWatchId(0)
                .addEvents(revokeEvent)
                .build());
        Await.await("it is to be deleted", TIMEOUT, () -> member.callCount("Txn") > 0);
    }

    @Test
    void leasingOpenFailsWhenWatchIsDenied() throws Exception {
        var openFuture = CompletableFuture.supplyAsync(() -> catchThrowable(() -> Leasing.open(client, "leasing/")));
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(permissionDeniedResponse());
        assertThat(openFuture.get(30, TimeUnit.SECONDS)).isInstanceOf(RefusedException.class);
    }

    @Test
    void busyListenerYieldsExecutorThreadToOtherWatches() throws Exception {
        assertYieldsExecutorThread((watch, work) -> watch.listen(KEYS, WatchOption.DEFAULTS, batch -> work.run()));
    }

    @Test
    void busySubscriberYieldsExecutorThreadToOtherWatches() throws Exception {
        assertYieldsExecutorThread((watch, work) -> watch.publisher(KEYS, WatchOption.DEFAULTS)
                .subscribe(new Flow.Subscriber<>() {
                    @Override
                    public void onSubscribe(Flow.Subscription subscription) {
                        subscription.request(Long.MAX_VALUE);
                    }

                    @Override
                    public void onNext(WatchBatch batch) {
                        work.run();
                    }

                    @Override
                    public void onError(Throwable cause) {}

                    @Override
                    public void onComplete() {}
                }));
    }

    /// @param startWatch starts a watch that runs the given work for each batch
    private void assertYieldsExecutorThread(BiConsumer<Watch, Runnable> startWatch) throws Exception {
        var pool = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
        scope.closing(pool::shutdown);
        var pooledClient = scope.closing(
                Client.builder().endpoints(member.endpoint()).executor(pool).connect());
        var notifiedWatches = new CopyOnWriteArrayList<String>();
        startWatch.accept(pooledClient.watch(), () -> {
            notifiedWatches.add("busy");
            long startNanos = System.nanoTime();
            while (System.nanoTime() - startNanos < TimeUnit.MILLISECONDS.toNanos(20)) {
                Thread.onSpinWait();
            }
        });
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(0, 10));
        pooledClient.watch().listen(KeyRange.of("other"), WatchOption.DEFAULTS, batch -> notifiedWatches.add("other"));
        takeCreateRequest(stream);
        stream.send(createdResponse(1, 10));
        // The blocking task must leave the queue before the tasks in it are counted.
        var blocked = new CompletableFuture<Boolean>();
        var resume = new CompletableFuture<String>();
        pool.execute(() -> {
            blocked.complete(true);
            assertThat(resume).succeedsWithin(TIMEOUT);
        });
        assertThat(blocked).succeedsWithin(TIMEOUT);
        stream.send(eventsResponse(0, 11));
        stream.send(eventsResponse(0, 12));
        stream.send(eventsResponse(0, 13));
        Await.await("the busy watch is queued", TIMEOUT, () -> pool.getQueue().size() == 1);
        stream.send(eventsResponse(1, 14));
        Await.await("the other watch is queued", TIMEOUT, () -> pool.getQueue().size() == 2);
        resume.complete("all at once");
        Await.await("all are seen", TIMEOUT, () -> notifiedWatches.size() == 4);
        assertThat(notifiedWatches).containsExactly("busy", "other", "busy", "busy");
    }

    @Test
    void throwingSubscriberCancelsItsWatch() throws Exception {
        var batches = new CopyOnWriteArrayList<WatchBatch>();
        client.watch().publisher(KEYS, WatchOption.DEFAULTS).subscribe(new Flow.Subscriber<>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(WatchBatch batch) {
                batches.add(batch);
                throw SneakyThrow.ioException();
            }

            @Override
            public void onError(Throwable cause) {}

            @Override
            public void onComplete() {}
        });
        var stream = nextStream();
        takeCreateRequest(stream);
        stream.send(createdResponse(3, 10));
        client.watch().listen(KeyRange.of("other"), WatchOption.DEFAULTS, batch -> {}); // keeps the stream
        takeCreateRequest(stream);
        stream.send(createdResponse(4, 10));
        stream.send(eventsResponse(3, 11));
        stream.send(eventsResponse(3, 12));
        var request = Objects.requireNonNull(stream.requests.poll(30, TimeUnit.SECONDS), "the watch goes on");
        assertThat(request.getCancelRequest().getWatchId()).isEqualTo(3);
        assertThat(batches).hasSize(1);
    }

    private FakeMember.WatchStream nextStream() throws InterruptedException {
        return Objects.requireNonNull(member.watchStreams.poll(30, TimeUnit.SECONDS), "no watch stream");
    }

    private static WatchCreateRequest takeCreateRequest(FakeMember.WatchStream stream) throws InterruptedException {
        var request = Objects.requireNonNull(stream.requests.poll(30, TimeUnit.SECONDS), "no request");
        assertThat(request.hasCreateRequest()).isTrue();
        return request.getCreateRequest();
    }

    private static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    private static WatchResponse createdResponse(long id, long revision) {
        return WatchResponse.newBuilder()
                .setHeader(header(revision))
                .setWatchId(id)
                .setCreated(true)
                .build();
    }

    private static WatchResponse eventsResponse(long id, long... revisions) {
        var response = WatchResponse.newBuilder()
                .setHeader(header(revisions[revisions.length - 1]))
                .setWatchId(id);
        for (long revision : revisions) {
            response.addEvents(event(revision, ByteString.EMPTY));
        }
        return response.build();
    }

    private static WatchResponse event(long id, long revision, ByteString value) {
        return WatchResponse.newBuilder()
                .setHeader(header(revision))
                .setWatchId(id)
                .addEvents(event(revision, value))
                .build();
    }

    private static Event event(long revision, ByteString value) {
        return Event.newBuilder()
                .setKv(dev.cetera.api.mvccpb.KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setValue(value)
                        .setModRevision(revision))
                .build();
    }

    /// Reads a watch to its end.
    private final class WatchReader implements AutoCloseable {
        final List<WatchBatch> batches = new CopyOnWriteArrayList<>();
        volatile @org.jspecify.annotations.Nullable EtcdException endCause;
        private final Thread thread = new Thread(this::read);

        WatchReader() {
            thread.start();
        }

        private void read() {
            try (var iterator = client.watch().open(KEYS, WatchOption.DEFAULTS)) {
                while (iterator.hasNext()) {
                    batches.add(iterator.next());
                }
            } catch (EtcdException e) {
                endCause = e;
            }
        }

        void join() throws InterruptedException {
            thread.join(TIMEOUT.toMillis());
            assertThat(thread.isAlive()).isFalse();
        }

        @Override
        public void close() {
            thread.interrupt();
        }
    }

    @Test
    void laggingMemberDoesNotEndAWatch() throws Exception {
        var batches = client.watch().begin(KEYS, WatchOption.DEFAULTS);
        for (long revision : List.of(10, 4)) {
            var stream = nextStream();
            takeCreateRequest(stream);
            var created = createdResponse(0, revision).toBuilder();
            created.getHeaderBuilder().setClusterId(1);
            stream.send(created.build());
            if (revision == 10) {
                batches.watcher().created().get(30, TimeUnit.SECONDS);
                stream.fail(Status.UNAVAILABLE);
            }
        }
        Await.await("the revision is read", TIMEOUT, () -> member.callCount("Range") == 1);
        assertThat(batches.poll(Duration.ofMillis(300))).isEmpty();
    }

    @Test
    void endThatNoListenerHandlesIsLogged() throws Exception {
        getClass()
                .getModule()
                .addReads(ModuleLayer.boot().findModule("java.logging").orElseThrow());
        var logger = java.util.logging.Logger.getLogger("dev.cetera.client");
        var lines = new CopyOnWriteArrayList<String>();
        logger.setFilter(line -> !lines.add(line.getMessage()));
        scope.closing(() -> logger.setFilter(null));
        client.watch().listen(KEYS, WatchOption.DEFAULTS, batch -> {});
        nextStream().fail(Refusal.PERMISSION_DENIED.status());
        Await.await(
                "the warning",
                TIMEOUT,
                () -> lines.toString().contains("gets no more events: etcdserver: permission denied"));
    }
}
