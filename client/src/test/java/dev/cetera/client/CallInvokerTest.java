package dev.cetera.client;

import static dev.cetera.testkit.LoopbackPorts.freePort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Which requests are retried, on which member, and how they fail.
class CallInvokerTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private FakeMember member() throws IOException {
        return scope.closing(new FakeMember(1));
    }

    private Client client(FakeMember... members) {
        return scope.closing(builder(members).connect());
    }

    private static ClientBuilder builder(FakeMember... members) {
        return Client.builder()
                .endpoints(List.of(members).stream().map(FakeMember::endpoint).toList())
                .dialTimeout(TIMEOUT)
                .waitUntilConnected();
    }

    @Test
    void readIsRetriedWhenMemberIsUnavailable() throws IOException {
        var member = member();
        member.nextErrors.addAll(List.of(Refusal.NO_LEADER.status(), Status.UNAVAILABLE, Refusal.TIMED_OUT.status()));
        assertThat(client(member).kv().get("a").count()).isEqualTo(1);
        assertThat(member.callCount("Range")).isEqualTo(4);
    }

    @Test
    void outOfMemoryWhileParsingResponseIsNotRetried() throws IOException {
        var member = member();
        var channel = member.newChannel();
        scope.closing(channel::shutdownNow);
        var range = KVGrpc.getRangeMethod();
        var future = client(member)
                .invokerFor(channel, CallOptions.DEFAULT)
                .call(
                        range.toBuilder(range.getRequestMarshaller(), new OutOfMemoryMarshaller())
                                .build(),
                        RangeRequest.getDefaultInstance(),
                        RetryPolicy.ALWAYS,
                        Function.identity());
        assertThat(future).failsWithin(TIMEOUT);
        assertThat(member.callCount("Range")).isEqualTo(1);
    }

    /// Fails to parse every response with an OutOfMemoryError.
    private static final class OutOfMemoryMarshaller implements MethodDescriptor.Marshaller<RangeResponse> {
        @Override
        public InputStream stream(RangeResponse value) {
            throw new AssertionError(value);
        }

        @Override
        public RangeResponse parse(InputStream stream) {
            throw new OutOfMemoryError("injected by the test");
        }
    }

    @Test
    void outOfMemoryInResponseMapperFailsTheCall() throws IOException {
        var future = client(member())
                .invokerFor(new ScriptedChannel(), CallOptions.DEFAULT)
                .call(KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance(), RetryPolicy.ALWAYS, message -> {
                    throw new OutOfMemoryError("injected by the test");
                });
        assertThat(future).failsWithin(TIMEOUT);
    }

    @Test
    void sentWriteIsNeverRetried() throws IOException {
        var member = member();
        member.nextErrors.add(Status.UNAVAILABLE.withDescription("transport is closing"));
        var client = client(member);
        var failure = catchThrowableOfType(
                ConnectionException.class, () -> client.kv().put("a", "1"));
        assertThat(failure.fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
        assertThat(failure.isConnectionCanceled()).isTrue();
        assertThat(member.callCount("Put")).isEqualTo(1);
    }

    @Test
    void writeFailsOverWhenFirstEndpointIsDown() throws IOException {
        int closedPort = freePort();
        var member = member();
        var client = scope.closing(Client.connect("http://127.0.0.1:" + closedPort, member.endpoint()));
        for (int i = 0; i < 4; i++) {
            client.kv().within(TIMEOUT).put("a", "1");
        }
        assertThat(member.callCount("Put")).isEqualTo(4);
    }

    /// The member allows one concurrent call, so the write is queued in the client's connection. gRPC has not sent it,
    /// but closing the connection ends the first call and may flush the write.
    @Test
    void writeQueuedOnConnectionClosedByKeepAliveIsNotRetried() throws IOException {
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        var member = scope.closing(
                new FakeMember(1, false, NettyServerBuilder.forAddress(address).maxConcurrentCallsPerConnection(1)));
        var client = scope.closing(builder(member)
                .keepAlive(Duration.ofMillis(200), Duration.ofMillis(200))
                .connect());
        member.unresponsive.set(true);
        var first = client.kv().within(Duration.ofMinutes(1)).async().get("a");
        Await.await("the member is busy", TIMEOUT, () -> member.callCount("Range") >= 1);
        var failure = catchThrowableOfType(
                ConnectionException.class, () -> client.kv().within(TIMEOUT).put("a", "1"));
        assertThat(failure.fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
        assertThat(member.remoteAddressesByMethod.getOrDefault("Put", Set.of()))
                .isSubsetOf(member.remoteAddressesByMethod.get("Range"));
        first.cancel(true);
    }

    @Test
    void callsAreBalancedRoundRobin() throws IOException {
        var first = member();
        var second = scope.closing(new FakeMember(2));
        var client = client(first, second);
        Await.await("both connected", TIMEOUT, () -> client.connectedEndpoints().size() == 2);
        for (int i = 0; i < 10; i++) {
            client.kv().get("a");
        }
        assertThat(first.callCount("Range")).isEqualTo(5);
        assertThat(second.callCount("Range")).isEqualTo(5);
    }

    @Test
    void inFlightCallCompletesAfterItsEndpointIsRemoved() throws Exception {
        var first = member();
        var second = scope.closing(new FakeMember(2));
        first.blockPuts.set(true);
        var client = client(first);
        var pending = client.kv().async().put("a", "1");
        Await.await("asked", TIMEOUT, () -> first.callCount("Put") == 1);
        client.endpoints(List.of(second.endpoint()));
        assertThat(client.kv().within(TIMEOUT).get("a").header().memberId()).isEqualTo(2);
        first.putResponseLatch.countDown();
        assertThat(pending.get(30, TimeUnit.SECONDS).header().memberId()).isEqualTo(1);
    }

    @Test
    void callsFailOverFromHungMember() throws IOException {
        var hung = member();
        var healthy = scope.closing(new FakeMember(2));
        var client = scope.closing(builder(hung, healthy)
                .keepAlive(Duration.ofMillis(200), Duration.ofMillis(200))
                .connect());
        Await.await("both connected", TIMEOUT, () -> client.connectedEndpoints().size() == 2);
        hung.unresponsive.set(true);
        for (int i = 0; i < 4; i++) {
            assertThat(client.kv().within(TIMEOUT).get("a").header().memberId()).isEqualTo(2);
        }
    }

    @Test
    void keepAliveDetectsHungMemberWhileOtherCallsTimeOut() throws Exception {
        var hung = member();
        var client = scope.closing(builder(hung)
                .keepAlive(Duration.ofMillis(500), Duration.ofMillis(500))
                .connect());
        hung.unresponsive.set(true);
        var write = client.kv().async().put("a", "1");
        Await.await("the connection is given up", TIMEOUT, () -> {
            assertThatThrownBy(() -> client.kv().within(Duration.ofMillis(50)).get("a"))
                    .isInstanceOf(EtcdException.class);
            return write.isDone();
        });
        assertThat(write).isCompletedExceptionally();
    }

    @Test
    void keepAliveDetectsHungMemberWhenEveryCallTimesOutEarly() throws Exception {
        var hung = member();
        var client = scope.closing(builder(hung)
                .keepAlive(Duration.ofMillis(500), Duration.ofMillis(500))
                .connect());
        client.kv().get("a");
        assertThat(hung.connections).hasValue(1);
        hung.unresponsive.set(true);
        Await.await("the connection is made anew", TIMEOUT, () -> {
            assertThatThrownBy(() -> client.kv().within(Duration.ofMillis(50)).get("a"))
                    .isInstanceOf(EtcdException.class);
            return hung.connections.get() > 1;
        });
    }

    @Test
    void rejectedTokenIsRenewedOnceForAllCalls() throws IOException {
        var member = member();
        member.validToken = "first";
        var client = scope.closing(builder(member).login("root", "right").connect());
        assertThat(member.logins).hasValue(1);
        member.validToken = "second";
        client.kv().put("a", "1");
        client.kv().put("a", "2");
        assertThat(member.logins).hasValue(2);
    }

    @Test
    void tokenRejectedOnStreamIsRenewed() throws Exception {
        var member = member();
        member.validToken = "first";
        var client = scope.closing(builder(member).login("root", "right").connect());
        member.validToken = "second";
        assertThat(client.lease().keepAliveOnce(5).id()).isEqualTo(5);
        member.validToken = "third";
        try (var snapshot = client.maintenance().snapshot()) {
            assertThat(snapshot.read()).isEqualTo('h');
        }
        member.validToken = "fourth";
        var leader = new CompletableFuture<ElectionService.LeaderResponse>();
        try (var observation = client.election().observe(Key.of("e"), leader::complete)) {
            assertThat(leader.get(30, TimeUnit.SECONDS).leader().key()).isEqualTo(Key.of("e"));
            assertThat(observation.ended()).isNotDone();
        }
        assertThat(member.logins).hasValue(4);
    }

    /// A caller inside a gRPC handler has a context, whose cancellation ends the calls that are made in it.
    @Test
    void authenticateRunsInRootGrpcContextNotTheCallers() {
        var contexts = new ConcurrentHashMap<String, Context>();
        var channel = ClientInterceptors.intercept(new ScriptedChannel(), new ClientInterceptor() {
            @Override
            public <Q, A> ClientCall<Q, A> interceptCall(
                    MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
                contexts.put(method.getFullMethodName(), Context.current());
                return next.newCall(method, options);
            }
        });
        var config =
                Client.builder().endpoints("127.0.0.1:1").login("root", "right").config();
        var client = scope.closing(new Client(config, ClientExecutor.newCachedPool()));
        var kv = KV.over(new RemoteKV(client.invokerFor(channel, CallOptions.DEFAULT)));
        Context.ROOT.withValue(Context.key("of"), "a request").run(() -> kv.get("k"));
        assertThat(contexts).containsEntry("etcdserverpb.Auth/Authenticate", Context.ROOT);
    }

    @Test
    void aMemberLearnsTheEarlierOfTheTimeoutAndTheCallersGrpcDeadline() throws IOException {
        var member = member();
        var kv = scope.closing(builder(member).connect()).kv().within(Duration.ofMinutes(30));
        var timer = Executors.newSingleThreadScheduledExecutor();
        scope.closing(timer::shutdownNow);
        kv.get("k");
        assertThat(minutesLeft(member)).isBetween(25L, 30L);
        for (long minutes : new long[] {10, 60}) {
            Context.ROOT.withDeadlineAfter(minutes, TimeUnit.MINUTES, timer).run(() -> kv.get("k"));
            long expected = Math.min(minutes, 30);
            assertThat(minutesLeft(member)).isBetween(expected - 5, expected);
        }
    }

    private static long minutesLeft(FakeMember member) {
        return Objects.requireNonNull(member.deadlines.get("Range")).timeRemaining(TimeUnit.MINUTES);
    }

    /// Authentication may be enabled after the client has connected.
    @Test
    void maintenanceCallReauthenticatesOnEmptyUserError() throws IOException {
        var member = member();
        var client = scope.closing(builder(member).login("root", "right").connect());
        assertThat(member.logins).hasValue(1);
        member.nextErrors.add(Refusal.RAW_USER_EMPTY.status());
        assertThat(client.maintenance().status(member.endpoint()).version()).isEqualTo(member.version);
        assertThat(member.logins).hasValue(2);
    }

    @Test
    void wrongPasswordFailsConnect() throws IOException {
        var member = member();
        member.validToken = "any";
        assertThatThrownBy(() -> builder(member).login("root", "wrong").connect())
                .isInstanceOf(RefusedException.class)
                .hasMessage("etcdserver: authentication failed, invalid user ID or password");
    }

    @Test
    void credentialsAreIgnoredWhenAuthIsDisabled() throws IOException {
        var member = member();
        var client = scope.closing(builder(member).login("root", "any").connect());
        client.kv().put("a", "1");
        assertThat(member.callCount("Put")).isEqualTo(1);
    }

    @Test
    void timedOutCallThrowsDeadlineException() throws IOException {
        var member = member();
        var client = client(member);
        member.unresponsive.set(true);
        assertThatThrownBy(() -> client.kv().within(Duration.ofMillis(100)).get("a"))
                .isInstanceOf(DeadlineException.class)
                .hasMessage("context deadline exceeded");
    }

    @Test
    void interruptCancelsTheCall() throws Exception {
        var member = member();
        var client = client(member);
        member.unresponsive.set(true);
        var errors = new CopyOnWriteArrayList<Throwable>();
        var thread = new Thread(() -> {
            try {
                client.kv().get("a");
            } catch (EtcdException e) {
                errors.add(e);
            }
        });
        thread.start();
        Await.await("asked", TIMEOUT, () -> member.callCount("Range") == 1);
        thread.interrupt();
        thread.join();
        assertThat(errors).singleElement().isInstanceOf(CanceledException.class);
    }

    @Test
    void closedClientFailsPendingAndNewCalls() throws IOException {
        var member = member();
        var client = client(member);
        member.unresponsive.set(true);
        var pending = client.kv().async().get("a");
        Await.await("asked", TIMEOUT, () -> member.callCount("Range") == 1);
        client.close();
        assertThatThrownBy(pending::join).hasCauseInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> client.kv().get("a"))
                .isInstanceOf(ClosedException.class)
                .hasMessage("grpc: the client connection is closing");
    }

    @Test
    void everyEtcdErrorIsRecognizedByItsMessage() throws IOException {
        var member = member();
        var client = client(member);
        for (var refusal : Refusal.values()) {
            member.nextErrors.clear();
            // Sent under a code that is not its own, as etcd does for some of them.
            member.nextErrors.add(Status.UNKNOWN.withDescription(refusal.text()));
            var failure = catchThrowableOfType(
                    RefusedException.class, () -> client.kv().put("a", "1"));
            assertThat(failure.refusal()).contains(refusal);
            assertThat(failure.code().number()).isEqualTo(refusal.code().value());
        }
    }

    @Test
    void errorsThatCanFollowApplyHaveUnknownOutcome() {
        assertThat(new RefusedException(Refusal.ANSWER_TOO_LARGE).fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
        assertThat(new RefusedException(Refusal.NO_SPACE).fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
        assertThat(new RefusedException(Refusal.REQUEST_TOO_LARGE).fate()).isEqualTo(EtcdException.Fate.NOT_APPLIED);
    }

    @Test
    void observerGetsMethodEndpointOutcomeAndAttempts() throws IOException {
        var member = member();
        member.nextErrors.add(Status.UNAVAILABLE);
        var observedCalls = new HashSet<String>();
        var client = scope.closing(builder(member)
                .observer((method, endpoint, outcome, elapsed, attempts) ->
                        observedCalls.add(method + " " + endpoint + " " + outcome + " " + attempts))
                .connect());
        client.kv().get("a");
        assertThat(observedCalls).containsExactly("etcdserverpb.KV/Range " + member.endpoint() + " OK 2");
    }

    @Test
    void throwingObserverDoesNotFailTheCall() throws IOException {
        var client = scope.closing(builder(member())
                .observer((method, endpoint, outcome, elapsed, attempts) -> {
                    throw new IllegalStateException("injected by the test");
                })
                .connect());
        assertThat(client.kv().async().get("a")).succeedsWithin(TIMEOUT);
    }

    @Test
    void throwingMetadataSupplierFailsUnaryCallButStreamRetries() throws Exception {
        var member = member();
        var supplierCalls = new AtomicInteger();
        var client = scope.closing(builder(member)
                .metadata(() -> {
                    if (supplierCalls.incrementAndGet() <= 2) {
                        throw SneakyThrow.ioException();
                    }
                    return Map.of();
                })
                .connect());
        assertThatThrownBy(() -> client.kv().get("a"))
                .isInstanceOf(ConnectionException.class)
                .hasMessageContaining("injected by the test");
        client.watch().listen(KeyRange.all(), WatchOption.DEFAULTS, batch -> {});
        assertThat(member.watchStreams.poll(30, TimeUnit.SECONDS)).isNotNull();
    }

    @Test
    void throwingInterceptorFailsUnaryCallButStreamRetries() throws Exception {
        var member = member();
        var channel = member.newChannel();
        scope.closing(channel::shutdownNow);
        var calls = client(member)
                .invokerFor(
                        ClientInterceptors.intercept(channel, new FailFirstTwoCallsInterceptor()), CallOptions.DEFAULT);
        assertThat(new RemoteKV(calls).get(Key.of("a"))).failsWithin(TIMEOUT);
        new Watch(calls, Runnable::run).listen(KeyRange.all(), WatchOption.DEFAULTS, batch -> {});
        assertThat(member.watchStreams.poll(30, TimeUnit.SECONDS)).isNotNull();
    }

    /// Throws instead of starting the first two calls.
    private static final class FailFirstTwoCallsInterceptor implements ClientInterceptor {
        private final AtomicInteger startedCalls = new AtomicInteger();

        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            return new ForwardingClientCall.SimpleForwardingClientCall<Q, A>(next.newCall(method, options)) {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    if (startedCalls.incrementAndGet() <= 2) {
                        throw new IllegalStateException("injected by the test");
                    }
                    super.start(listener, headers);
                }
            };
        }
    }

    /// An etcd member that loses its leader ends the stream with "context canceled".
    @Test
    void electionObserveReopensWhenMemberLosesItsLeader() throws Exception {
        var member = member();
        member.nextErrors.add(Status.CANCELLED.withDescription("context canceled"));
        var leader = new CompletableFuture<ElectionService.LeaderResponse>();
        try (var observation = client(member).election().observe(Key.of("e"), leader::complete)) {
            assertThat(leader.get(30, TimeUnit.SECONDS).leader().key()).isEqualTo(Key.of("e"));
            assertThat(observation.ended()).isNotDone();
        }
        assertThat(member.leaderRequiredMethods).containsExactly("Observe");
    }
}
