package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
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
    private static final Duration SOON = Duration.ofSeconds(30);

    @RegisterExtension
    final Evidence evidence = new Evidence();

    private final Pages pages = new Pages();
    private FakeMember member;
    private Client client;

    @BeforeEach
    void start() throws Exception {
        member = evidence.closing(new FakeMember(1));
        client = evidence.closing(Client.connect(member.endpoint()));
    }

    private KeyView view() {
        return evidence.closing(KeyView.open(KV.over(pages), client.watch(), KeyRange.all()));
    }

    @Test
    void aListWhoseRevisionIsCompactedInBetweenIsBegunAnew() {
        pages.answer(page(10, true, "a"));
        pages.fail(new RefusedException(Refusal.COMPACTED));
        pages.answer(page(20, true, "a"));
        pages.answer(page(21, false, "b"));
        var view = view();
        assertThat(view.all()).extracting(KeyValue::key).containsExactly(Key.of("a"), Key.of("b"));
        assertThat(view.revision()).isEqualTo(20);
        assertThat(pages.asked).extracting(get -> get.option().revision()).containsExactly(0L, 10L, 0L, 20L);
    }

    @Test
    void aViewIsListedAgainHoweverLongMembersAreAway() throws Exception {
        pages.answer(page(10, false, "a"));
        var view = view();
        var told = new CopyOnWriteArrayList<WatchEvent>();
        view.onChange(told::addAll);
        var stream = member.watchStreams.poll(30, TimeUnit.SECONDS);
        assertThat(stream).isNotNull();
        pages.fail(new ConnectionException("io exception", EtcdException.Fate.UNKNOWN));
        pages.fail(new ConnectionException("io exception", EtcdException.Fate.UNKNOWN));
        pages.answer(page(40, false, "b"));
        refuseAsCompacted(stream);
        Await.await("listed again", SOON, () -> view.revision() == 40);
        assertThat(view.all()).extracting(KeyValue::key).containsExactly(Key.of("b"));
        Await.await("told", SOON, () -> told.size() == 2);
        assertThat(told).extracting(event -> event.kind() + " " + event.key()).containsExactly("PUT b", "DELETE a");
        assertThat(view.ended()).isNotDone();
        var next = stream.requests.poll(30, TimeUnit.SECONDS);
        assertThat(next).isNotNull();
        assertThat(next.getCreateRequest().getStartRevision()).isEqualTo(41);
    }

    @Test
    void aViewThatIsToBeListedAgainEndsWithItsClient() throws Exception {
        pages.answer(page(10, false, "a"));
        var view = view();
        var stream = member.watchStreams.poll(30, TimeUnit.SECONDS);
        assertThat(stream).isNotNull();
        pages.fail(new ConnectionException("io exception", EtcdException.Fate.UNKNOWN));
        pages.fail(new ClosedException(EtcdException.Fate.NOT_APPLIED));
        refuseAsCompacted(stream);
        Await.await("a first attempt", SOON, () -> pages.asked.size() == 2);
        client.close();
        assertThat(view.ended()).succeedsWithin(SOON);
    }

    @Test
    void aViewIsListedAgainThoughTheApplicationHasNoThreadToSpare() throws Exception {
        var busy = evidence.closing(Client.builder()
                .endpoints(member.endpoint())
                .executor(task -> {})
                .connect());
        evidence.closing(busy.view(KeyRange.all()));
        var stream = member.watchStreams.poll(30, TimeUnit.SECONDS);
        assertThat(stream).isNotNull();
        refuseAsCompacted(stream);
        assertThat(stream.requests.poll(30, TimeUnit.SECONDS)).isNotNull();
    }

    @Test
    void whoHearsOfTheEndNeedNotWaitForMore() {
        pages.answer(page(10, false, "a"));
        var view = view();
        var waiting = view.ended().thenApply(why -> view.awaitRevision(11, Duration.ofDays(1)));
        client.close();
        assertThat(waiting).succeedsWithin(SOON).isEqualTo(false);
    }

    @Test
    void whatOneListenerThrowsKeepsNothingFromTheOthers() throws Exception {
        pages.answer(page(10, false, "a"));
        var view = view();
        view.onChange(changes -> {
            throw new IllegalStateException("injected by the test");
        });
        var told = new CopyOnWriteArrayList<WatchEvent>();
        view.onChange(told::addAll);
        var stream = member.watchStreams.poll(30, TimeUnit.SECONDS);
        assertThat(stream).isNotNull();
        pages.answer(page(40, false, "b"));
        refuseAsCompacted(stream);
        Await.await("told", SOON, () -> told.size() == 2);
    }

    @Test
    void aViewThatIsGivenUpIsListedNoFurther() {
        pages.answer(page(10, true, "a"));
        var second = new CompletableFuture<GetResponse>();
        pages.answers.add(second);
        Thread.currentThread().interrupt();
        assertThatThrownBy(this::view).isInstanceOf(CanceledException.class);
        assertThat(Thread.interrupted()).isTrue();
        second.complete(page(10, true, "b"));
        assertThat(pages.asked).hasSize(2);
    }

    @Test
    void aClosedViewStaysAsItWas() throws Exception {
        pages.answer(page(10, false, "a"));
        var view = view();
        var stream = member.watchStreams.poll(30, TimeUnit.SECONDS);
        assertThat(stream).isNotNull();
        var late = new CompletableFuture<GetResponse>();
        pages.answers.add(late);
        refuseAsCompacted(stream);
        Await.await("listed again", SOON, () -> late.getNumberOfDependents() > 0);
        view.close();
        late.complete(page(40, false, "b"));
        assertThat(view.revision()).isEqualTo(10);
        assertThat(view.ended()).isNotDone();
    }

    /// Rejects the next watch request as compacted.
    private static void refuseAsCompacted(FakeMember.WatchStream stream) throws InterruptedException {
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
    private static final class Pages implements AsyncKV {
        private final ConcurrentLinkedQueue<CompletableFuture<GetResponse>> answers = new ConcurrentLinkedQueue<>();
        private final List<Op.Get> asked = new CopyOnWriteArrayList<>();

        void answer(GetResponse page) {
            answers.add(CompletableFuture.completedFuture(page));
        }

        void fail(EtcdException why) {
            answers.add(CompletableFuture.failedFuture(why));
        }

        @Override
        public CompletableFuture<GetResponse> get(Op.Get get) {
            asked.add(get);
            return answers.remove();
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
