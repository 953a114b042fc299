package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// How a view recovers from compaction.
class KeyViewTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final ScriptedKV scriptedKv = new ScriptedKV();
    private FakeMember member;
    private Client client;

    @BeforeEach
    void start() throws Exception {
        member = scope.closing(new FakeMember(1));
        client = scope.closing(Client.connect(member.endpoint()));
    }

    private KeyView openView() {
        return scope.closing(KeyView.open(KV.over(scriptedKv), client.watch(), KeyRange.all()));
    }

    @Test
    void listRestartsWhenCompactedBetweenPages() {
        scriptedKv.respond(page(10, true, "a"));
        scriptedKv.fail(new RefusedException(Refusal.COMPACTED));
        scriptedKv.respond(page(20, true, "a"));
        scriptedKv.respond(page(21, false, "b"));
        var view = openView();
        assertThat(view.all()).extracting(KeyValue::key).containsExactly(Key.of("a"), Key.of("b"));
        assertThat(view.revision()).isEqualTo(20);
        assertThat(scriptedKv.requests)
                .extracting(get -> get.option().revision())
                .containsExactly(0L, 10L, 0L, 20L);
    }

    @Test
    void relistAfterCompactionRetriesConnectionFailures() throws Exception {
        scriptedKv.respond(page(10, false, "a"));
        var view = openView();
        var events = new CopyOnWriteArrayList<WatchEvent>();
        view.onChange(events::addAll);
        var stream = member.watchStreams.poll(30, TimeUnit.SECONDS);
        assertThat(stream).isNotNull();
        scriptedKv.fail(new ConnectionException("io exception", EtcdException.Fate.UNKNOWN));
        scriptedKv.fail(new ConnectionException("io exception", EtcdException.Fate.UNKNOWN));
        scriptedKv.respond(page(40, false, "b"));
        rejectAsCompacted(stream);
        Await.await("listed again", TIMEOUT, () -> view.revision() == 40);
        assertThat(view.all()).extracting(KeyValue::key).containsExactly(Key.of("b"));
        Await.await("told", TIMEOUT, () -> events.size() == 2);
        assertThat(events).extracting(event -> event.kind() + " " + event.key()).containsExactly("PUT b", "DELETE a");
        assertThat(view.ended()).isNotDone();
        var nextRequest = stream.requests.poll(30, TimeUnit.SECONDS);
        assertThat(nextRequest).isNotNull();
        assertThat(nextRequest.getCreateRequest().getStartRevision()).isEqualTo(41);
    }

    @Test
    void closingClientEndsViewDuringRelist() throws Exception {
        scriptedKv.respond(page(10, false, "a"));
        var view = openView();
        var stream = member.watchStreams.poll(30, TimeUnit.SECONDS);
        assertThat(stream).isNotNull();
        scriptedKv.fail(new ConnectionException("io exception", EtcdException.Fate.UNKNOWN));
        scriptedKv.fail(new ClosedException(EtcdException.Fate.NOT_APPLIED));
        rejectAsCompacted(stream);
        Await.await("a first attempt", TIMEOUT, () -> scriptedKv.requests.size() == 2);
        client.close();
        assertThat(view.ended()).succeedsWithin(TIMEOUT);
    }

    @Test
    void relistDoesNotNeedTheApplicationExecutor() throws Exception {
        var busyClient = scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .executor(task -> {})
                .connect());
        scope.closing(busyClient.view(KeyRange.all()));
        var stream = member.watchStreams.poll(30, TimeUnit.SECONDS);
        assertThat(stream).isNotNull();
        rejectAsCompacted(stream);
        assertThat(stream.requests.poll(30, TimeUnit.SECONDS)).isNotNull();
    }

    @Test
    void awaitRevisionReturnsFalseOnceViewHasEnded() {
        scriptedKv.respond(page(10, false, "a"));
        var view = openView();
        var awaitResult = view.ended().thenApply(cause -> view.awaitRevision(11, Duration.ofDays(1)));
        client.close();
        assertThat(awaitResult).succeedsWithin(TIMEOUT).isEqualTo(false);
    }

    @Test
    void throwingListenerDoesNotAffectOtherListeners() throws Exception {
        scriptedKv.respond(page(10, false, "a"));
        var view = openView();
        view.onChange(changes -> {
            throw new IllegalStateException("injected by the test");
        });
        var events = new CopyOnWriteArrayList<WatchEvent>();
        view.onChange(events::addAll);
        var stream = member.watchStreams.poll(30, TimeUnit.SECONDS);
        assertThat(stream).isNotNull();
        scriptedKv.respond(page(40, false, "b"));
        rejectAsCompacted(stream);
        Await.await("told", TIMEOUT, () -> events.size() == 2);
    }

    @Test
    void interruptedOpenRequestsNoMorePages() {
        scriptedKv.respond(page(10, true, "a"));
        var secondPage = new CompletableFuture<GetResponse>();
        scriptedKv.responses.add(secondPage);
        Thread.currentThread().interrupt();
        assertThatThrownBy(this::openView).isInstanceOf(CanceledException.class);
        assertThat(Thread.interrupted()).isTrue();
        secondPage.complete(page(10, true, "b"));
        assertThat(scriptedKv.requests).hasSize(2);
    }

    @Test
    void closedViewIgnoresLateListing() throws Exception {
        scriptedKv.respond(page(10, false, "a"));
        var view = openView();
        var stream = member.watchStreams.poll(30, TimeUnit.SECONDS);
        assertThat(stream).isNotNull();
        var latePage = new CompletableFuture<GetResponse>();
        scriptedKv.responses.add(latePage);
        rejectAsCompacted(stream);
        Await.await("listed again", TIMEOUT, () -> latePage.getNumberOfDependents() > 0);
        view.close();
        latePage.complete(page(40, false, "b"));
        assertThat(view.revision()).isEqualTo(10);
        assertThat(view.ended()).isNotDone();
    }

    /// Rejects the next watch request as compacted.
    private static void rejectAsCompacted(FakeMember.WatchStream stream) throws InterruptedException {
        stream.requests.poll(30, TimeUnit.SECONDS);
        stream.send(WatchResponse.newBuilder()
                .setWatchId(0)
                .setCreated(true)
                .setCanceled(true)
                .setCompactRevision(30)
                .build());
    }

    private static GetResponse page(long revision, boolean more, String key) {
        var kv = new KeyValue(Key.of(key), Value.EMPTY, 1, 1, 1, 0);
        return new GetResponse(new Header(1, 1, revision, 1), List.of(kv), more, 1);
    }

    /// Returns the scripted responses in order.
    private static final class ScriptedKV implements AsyncKV {
        private final ConcurrentLinkedQueue<CompletableFuture<GetResponse>> responses = new ConcurrentLinkedQueue<>();
        private final List<Op.Get> requests = new CopyOnWriteArrayList<>();

        void respond(GetResponse page) {
            responses.add(CompletableFuture.completedFuture(page));
        }

        void fail(EtcdException cause) {
            responses.add(CompletableFuture.failedFuture(cause));
        }

        @Override
        public CompletableFuture<GetResponse> get(Op.Get get) {
            requests.add(get);
            return responses.remove();
        }

        @Override
        public CompletableFuture<PutResponse> put(Op.Put put) {
            throw new AssertionError(put);
        }

        @Override
        public CompletableFuture<DeleteResponse> delete(Op.Delete delete) {
            throw new AssertionError(delete);
        }

        @Override
        public CompletableFuture<TxnResponse> commit(Txn txn) {
            throw new AssertionError(txn);
        }

        @Override
        public CompletableFuture<CompactResponse> compact(long revision, CompactOption option) {
            throw new AssertionError(revision);
        }

        @Override
        public AsyncKV within(Duration timeout) {
            return this;
        }
    }
}
