package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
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
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Which requests are retried, on which member, and how they fail.
class CallInvokerTest {
    private static final Duration SOON = Duration.ofSeconds(30);

    @RegisterExtension
    final Evidence evidence = new Evidence();

    private FakeMember member() throws IOException {
        return evidence.closing(new FakeMember(1));
    }

    private Client client(FakeMember... members) {
        return evidence.closing(builder(members).connect());
    }

    private static ClientBuilder builder(FakeMember... members) {
        return Client.builder()
                .endpoints(List.of(members).stream().map(FakeMember::endpoint).toList())
                .dialTimeout(SOON)
                .waitUntilConnected();
    }

    @Test
    void aReadIsRepeatedWhenAMemberIsNotAvailable() throws IOException {
        var member = member();
        member.refusals.addAll(List.of(Refusal.NO_LEADER.status(), Status.UNAVAILABLE, Refusal.TIMED_OUT.status()));
        assertThat(client(member).kv().get("a").count()).isEqualTo(1);
        assertThat(member.count("Range")).isEqualTo(4);
    }

    @Test
    void anAnswerThatThereIsNoMemoryForIsNotAskedForAgain() throws IOException {
        var member = member();
        var channel = NettyChannelBuilder.forAddress("127.0.0.1", member.port())
                .usePlaintext()
                .build();
        evidence.closing(channel::shutdownNow);
        var range = KVGrpc.getRangeMethod();
        var answer = client(member)
                .over(channel, CallOptions.DEFAULT)
                .call(
                        range.toBuilder(range.getRequestMarshaller(), new TooLarge())
                                .build(),
                        RangeRequest.getDefaultInstance(),
                        RetryPolicy.ALWAYS,
                        Function.identity());
        assertThat(answer).failsWithin(SOON);
        assertThat(member.count("Range")).isEqualTo(1);
    }

    /// Fails to parse every response with an OutOfMemoryError.
    private static final class TooLarge implements MethodDescriptor.Marshaller<RangeResponse> {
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
    void aCallEndsThoughThereIsNoMemoryForWhatIsMadeOfItsAnswer() throws IOException {
        var answer = client(member())
                .over(new ScriptedChannel(), CallOptions.DEFAULT)
                .call(KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance(), RetryPolicy.ALWAYS, message -> {
                    throw new OutOfMemoryError("injected by the test");
                });
        assertThat(answer).failsWithin(SOON);
    }

    @Test
    void aWriteThatWasSentIsNeverRepeated() throws IOException {
        var member = member();
        member.refusals.add(Status.UNAVAILABLE.withDescription("transport is closing"));
        var client = client(member);
        var failure = catchThrowableOfType(
                ConnectionException.class, () -> client.kv().put("a", "1"));
        assertThat(failure.fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
        assertThat(failure.isConnectionCanceled()).isTrue();
        assertThat(member.count("Put")).isEqualTo(1);
    }

    @Test
    void aWriteGoesToAnotherMemberWhenTheFirstIsDown() throws IOException {
        int nobody = freePort();
        var member = member();
        var client = evidence.closing(Client.connect("http://127.0.0.1:" + nobody, member.endpoint()));
        for (int i = 0; i < 4; i++) {
            client.kv().within(SOON).put("a", "1");
        }
        assertThat(member.count("Put")).isEqualTo(4);
    }

    /// The member allows one concurrent call, so the write is queued in the client's connection. gRPC has not sent it,
    /// but closing the connection ends the first call and may flush the write.
    @Test
    void aWriteOnAConnectionThatIsGivenUpIsNotRepeated() throws IOException {
        var here = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        var member = evidence.closing(
                new FakeMember(1, false, NettyServerBuilder.forAddress(here).maxConcurrentCallsPerConnection(1)));
        var client = evidence.closing(builder(member)
                .keepAlive(Duration.ofMillis(200), Duration.ofMillis(200))
                .connect());
        member.silent.set(true);
        var first = client.kv().within(Duration.ofMinutes(1)).async().get("a");
        Await.await("the member is busy", SOON, () -> member.count("Range") >= 1);
        var failure = catchThrowableOfType(
                ConnectionException.class, () -> client.kv().within(SOON).put("a", "1"));
        assertThat(failure.fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
        assertThat(member.callers.getOrDefault("Put", Set.of())).isSubsetOf(member.callers.get("Range"));
        first.cancel(true);
    }

    @Test
    void membersTakeTurns() throws IOException {
        var first = member();
        var second = evidence.closing(new FakeMember(2));
        var client = client(first, second);
        Await.await("both connected", SOON, () -> client.connectedEndpoints().size() == 2);
        for (int i = 0; i < 10; i++) {
            client.kv().get("a");
        }
        assertThat(first.count("Range")).isEqualTo(5);
        assertThat(second.count("Range")).isEqualTo(5);
    }

    @Test
    void anEndpointThatIsTakenAwayMayStillAnswer() throws Exception {
        var first = member();
        var second = evidence.closing(new FakeMember(2));
        first.slowPuts.set(true);
        var client = client(first);
        var pending = client.kv().async().put("a", "1");
        Await.await("asked", SOON, () -> first.count("Put") == 1);
        client.endpoints(List.of(second.endpoint()));
        assertThat(client.kv().within(SOON).get("a").header().memberId()).isEqualTo(2);
        first.mayAnswerPuts.countDown();
        assertThat(pending.get(30, TimeUnit.SECONDS).header().memberId()).isEqualTo(1);
    }

    @Test
    void aMemberThatHangsIsFoundOutAndLeft() throws IOException {
        var hung = member();
        var well = evidence.closing(new FakeMember(2));
        var client = evidence.closing(builder(hung, well)
                .keepAlive(Duration.ofMillis(200), Duration.ofMillis(200))
                .connect());
        Await.await("both connected", SOON, () -> client.connectedEndpoints().size() == 2);
        hung.silent.set(true);
        for (int i = 0; i < 4; i++) {
            assertThat(client.kv().within(SOON).get("a").header().memberId()).isEqualTo(2);
        }
    }

    @Test
    void aMemberThatHangsIsFoundOutThoughOthersGiveTheirCallsUpSooner() throws Exception {
        var hung = member();
        var client = evidence.closing(builder(hung)
                .keepAlive(Duration.ofMillis(500), Duration.ofMillis(500))
                .connect());
        hung.silent.set(true);
        var write = client.kv().async().put("a", "1");
        Await.await("the connection is given up", SOON, () -> {
            assertThatThrownBy(() -> client.kv().within(Duration.ofMillis(50)).get("a"))
                    .isInstanceOf(EtcdException.class);
            return write.isDone();
        });
        assertThat(write).isCompletedExceptionally();
    }

    @Test
    void aMemberThatHangsIsFoundOutThoughEachCallIsGivenUpBeforeTheNext() throws Exception {
        var hung = member();
        var client = evidence.closing(builder(hung)
                .keepAlive(Duration.ofMillis(500), Duration.ofMillis(500))
                .connect());
        client.kv().get("a");
        assertThat(hung.connections).hasValue(1);
        hung.silent.set(true);
        Await.await("the connection is made anew", SOON, () -> {
            assertThatThrownBy(() -> client.kv().within(Duration.ofMillis(50)).get("a"))
                    .isInstanceOf(EtcdException.class);
            return hung.connections.get() > 1;
        });
    }

    @Test
    void aRefusedTokenIsReplacedOnceForAll() throws IOException {
        var member = member();
        member.goodToken = "first";
        var client = evidence.closing(builder(member).login("root", "right").connect());
        assertThat(member.logins).hasValue(1);
        member.goodToken = "second";
        client.kv().put("a", "1");
        client.kv().put("a", "2");
        assertThat(member.logins).hasValue(2);
    }

    @Test
    void aTokenThatIsRefusedToAStreamIsReplacedToo() throws Exception {
        var member = member();
        member.goodToken = "first";
        var client = evidence.closing(builder(member).login("root", "right").connect());
        member.goodToken = "second";
        assertThat(client.lease().keepAliveOnce(5).id()).isEqualTo(5);
        member.goodToken = "third";
        try (var snapshot = client.maintenance().snapshot()) {
            assertThat(snapshot.read()).isEqualTo('h');
        }
        member.goodToken = "fourth";
        var leader = new CompletableFuture<ElectionService.LeaderResponse>();
        try (var observing = client.election().observe(Key.of("e"), leader::complete)) {
            assertThat(leader.get(30, TimeUnit.SECONDS).leader().key()).isEqualTo(Key.of("e"));
            assertThat(observing.ended()).isNotDone();
        }
        assertThat(member.logins).hasValue(4);
    }

    /// A caller inside a gRPC handler has a context, whose cancellation ends the calls that are made in it.
    @Test
    void theLoginOfAllIsNotMadeInTheContextOfWhoeverNeedsItFirst() {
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
        var client = evidence.closing(new Client(config, ClientExecutor.asNeeded()));
        var kv = KV.over(new RemoteKV(client.over(channel, CallOptions.DEFAULT)));
        Context.ROOT.withValue(Context.key("of"), "a request").run(() -> kv.get("k"));
        assertThat(contexts).containsEntry("etcdserverpb.Auth/Authenticate", Context.ROOT);
    }

    /// Authentication may be enabled after the client has connected.
    @Test
    void aMemberThatAsksWhoItIsIsToldInMaintenanceToo() throws IOException {
        var member = member();
        var client = evidence.closing(builder(member).login("root", "right").connect());
        assertThat(member.logins).hasValue(1);
        member.refusals.add(Refusal.RAW_USER_EMPTY.status());
        assertThat(client.maintenance().status(member.endpoint()).version()).isEqualTo(member.version);
        assertThat(member.logins).hasValue(2);
    }

    @Test
    void aWrongPasswordIsReportedWhenConnecting() throws IOException {
        var member = member();
        member.goodToken = "any";
        assertThatThrownBy(() -> builder(member).login("root", "wrong").connect())
                .isInstanceOf(RefusedException.class)
                .hasMessage("etcdserver: authentication failed, invalid user ID or password");
    }

    @Test
    void aLoginIsNotNeededWhereThereAreNoUsers() throws IOException {
        var member = member();
        var client = evidence.closing(builder(member).login("root", "any").connect());
        client.kv().put("a", "1");
        assertThat(member.count("Put")).isEqualTo(1);
    }

    @Test
    void aCallThatRunsOutOfTimeIsTheDeadlineError() throws IOException {
        var member = member();
        var client = client(member);
        member.silent.set(true);
        assertThatThrownBy(() -> client.kv().within(Duration.ofMillis(100)).get("a"))
                .isInstanceOf(DeadlineException.class)
                .hasMessage("context deadline exceeded");
    }

    @Test
    void anInterruptGivesUpTheCall() throws Exception {
        var member = member();
        var client = client(member);
        member.silent.set(true);
        var seen = new CopyOnWriteArrayList<Throwable>();
        var thread = new Thread(() -> {
            try {
                client.kv().get("a");
            } catch (EtcdException e) {
                seen.add(e);
            }
        });
        thread.start();
        Await.await("asked", SOON, () -> member.count("Range") == 1);
        thread.interrupt();
        thread.join();
        assertThat(seen).singleElement().isInstanceOf(CanceledException.class);
    }

    @Test
    void aClosedClientSaysSo() throws IOException {
        var member = member();
        var client = client(member);
        member.silent.set(true);
        var pending = client.kv().async().get("a");
        Await.await("asked", SOON, () -> member.count("Range") == 1);
        client.close();
        assertThatThrownBy(pending::join).hasCauseInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> client.kv().get("a"))
                .isInstanceOf(ClosedException.class)
                .hasMessage("grpc: the client connection is closing");
    }

    @Test
    void everyRefusalIsKnownByItsText() throws IOException {
        var member = member();
        var client = client(member);
        for (var refusal : Refusal.values()) {
            member.refusals.clear();
            // Sent under a code that is not its own, as etcd does for some of them.
            member.refusals.add(Status.UNKNOWN.withDescription(refusal.text()));
            var failure = catchThrowableOfType(
                    RefusedException.class, () -> client.kv().put("a", "1"));
            assertThat(failure.refusal()).contains(refusal);
            assertThat(failure.code().number()).isEqualTo(refusal.code().value());
        }
    }

    @Test
    void whatIsRefusedAfterTheChangeMayHaveBeenApplied() {
        assertThat(new RefusedException(Refusal.ANSWER_TOO_LARGE).fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
        assertThat(new RefusedException(Refusal.NO_SPACE).fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
        assertThat(new RefusedException(Refusal.REQUEST_TOO_LARGE).fate()).isEqualTo(EtcdException.Fate.NOT_APPLIED);
    }

    @Test
    void theObserverHearsOfEveryCall() throws IOException {
        var member = member();
        member.refusals.add(Status.UNAVAILABLE);
        var heard = new HashSet<String>();
        var client = evidence.closing(builder(member)
                .observer((method, endpoint, outcome, took, attempts) ->
                        heard.add(method + " " + endpoint + " " + outcome + " " + attempts))
                .connect());
        client.kv().get("a");
        assertThat(heard).containsExactly("etcdserverpb.KV/Range " + member.endpoint() + " OK 2");
    }

    @Test
    void anObserverThatThrowsIsInNobodysWay() throws IOException {
        var client = evidence.closing(builder(member())
                .observer((method, endpoint, outcome, took, attempts) -> {
                    throw new IllegalStateException("injected by the test");
                })
                .connect());
        assertThat(client.kv().async().get("a")).succeedsWithin(SOON);
    }

    @Test
    void metadataThatCannotBeHadFailsACallAndDelaysAStream() throws Exception {
        var member = member();
        var asked = new AtomicInteger();
        var client = evidence.closing(builder(member)
                .metadata(() -> {
                    if (asked.incrementAndGet() <= 2) {
                        throw Undeclared.exception();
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
    void anInterceptorThatThrowsFailsACallAndDelaysAStream() throws Exception {
        var member = member();
        var channel = NettyChannelBuilder.forAddress("127.0.0.1", member.port())
                .usePlaintext()
                .build();
        evidence.closing(channel::shutdownNow);
        var calls =
                client(member).over(ClientInterceptors.intercept(channel, new FirstTwoNotTaken()), CallOptions.DEFAULT);
        assertThat(new RemoteKV(calls).get(Key.of("a"))).failsWithin(SOON);
        new Watch(calls, Runnable::run).listen(KeyRange.all(), WatchOption.DEFAULTS, batch -> {});
        assertThat(member.watchStreams.poll(30, TimeUnit.SECONDS)).isNotNull();
    }

    /// Throws instead of starting the first two calls.
    private static final class FirstTwoNotTaken implements ClientInterceptor {
        private final AtomicInteger started = new AtomicInteger();

        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            return new ForwardingClientCall.SimpleForwardingClientCall<Q, A>(next.newCall(method, options)) {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    if (started.incrementAndGet() <= 2) {
                        throw new IllegalStateException("injected by the test");
                    }
                    super.start(listener, headers);
                }
            };
        }
    }

    /// An etcd member that loses its leader ends the stream with "context canceled".
    @Test
    void whoObservesAnElectionLeavesAMemberThatHasLostItsLeader() throws Exception {
        var member = member();
        member.refusals.add(Status.CANCELLED.withDescription("context canceled"));
        var leader = new CompletableFuture<ElectionService.LeaderResponse>();
        try (var observing = client(member).election().observe(Key.of("e"), leader::complete)) {
            assertThat(leader.get(30, TimeUnit.SECONDS).leader().key()).isEqualTo(Key.of("e"));
            assertThat(observing.ended()).isNotDone();
        }
        assertThat(member.needLeader).containsExactly("Observe");
    }

    private static int freePort() throws IOException {
        try (var socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }
}
