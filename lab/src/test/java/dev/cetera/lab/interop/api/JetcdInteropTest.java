package dev.cetera.lab.interop.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.GetOption.SortOrder;
import io.etcd.jetcd.options.GetOption.SortTarget;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The JVM's best known etcd client, with every option that it offers.
@Tag("interop")
class JetcdInteropTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final ByteSequence FIRST_KEY = bytes("\0");

    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static Member member;
    private static Client client;
    private static KV kv;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        member = SCOPE.closing(Member.create(SCOPE.directory(), "solo"));
        member.start(Program.underTest());
        client = SCOPE.closing(Client.builder().endpoints(member.endpoint()).build());
        kv = client.getKVClient();
    }

    /// All tests share the member, and each finds it empty.
    @BeforeEach
    void removeAllKeys() {
        get(kv.delete(FIRST_KEY, DeleteOption.builder().withRange(FIRST_KEY).build()));
    }

    @Test
    void putIncrementsTheRevisionAndReturnsPrevKv() {
        long firstRevision = get(kv.put(bytes("a"), bytes("1"))).getHeader().getRevision();
        var secondPut = get(
                kv.put(bytes("a"), bytes("2"), PutOption.builder().withPrevKV().build()));
        assertThat(secondPut.getHeader().getRevision()).isEqualTo(firstRevision + 1);
        assertThat(secondPut.hasPrevKv()).isTrue();
        assertThat(secondPut.getPrevKv().getValue()).isEqualTo(bytes("1"));
        assertThat(secondPut.getPrevKv().getModRevision()).isEqualTo(firstRevision);
        KeyValue current = get(kv.get(bytes("a"))).getKvs().getFirst();
        assertThat(current.getCreateRevision()).isEqualTo(firstRevision);
        assertThat(current.getModRevision()).isEqualTo(firstRevision + 1);
        assertThat(current.getVersion()).isEqualTo(2);
    }

    @Test
    void rangeHonorsEveryOption() {
        // Values fall while keys and revisions rise, so that orders differ.
        long baseRevision = get(kv.put(bytes("k0"), bytes("v9"))).getHeader().getRevision();
        for (int i = 1; i < 10; i++) {
            put("k" + i, "v" + (9 - i));
        }
        put("k3", "v6b");
        put("l0", "other");

        assertThat(keys(GetOption.builder().isPrefix(true), "k")).hasSize(10);
        assertThat(keys(GetOption.builder().withRange(bytes("k3")), "k1")).containsExactly("k1", "k2");
        assertThat(keys(GetOption.builder().withRange(bytes("\0")), "k8")).containsExactly("k8", "k9", "l0");
        assertThat(keys(sorted(SortTarget.KEY, SortOrder.DESCEND).withLimit(2), "k"))
                .containsExactly("k9", "k8");
        assertThat(keys(sorted(SortTarget.VALUE, SortOrder.ASCEND).withLimit(1), "k"))
                .containsExactly("k9");
        assertThat(keys(sorted(SortTarget.MOD, SortOrder.DESCEND).withLimit(1), "k"))
                .containsExactly("k3");
        assertThat(keys(sorted(SortTarget.VERSION, SortOrder.DESCEND).withLimit(1), "k"))
                .containsExactly("k3");
        assertThat(keys(sorted(SortTarget.CREATE, SortOrder.ASCEND).withLimit(1), "k"))
                .containsExactly("k0");
        assertThat(keys(GetOption.builder().isPrefix(true).withMinModRevision(baseRevision + 10), "k"))
                .containsExactly("k3");
        assertThat(keys(GetOption.builder().isPrefix(true).withMaxModRevision(baseRevision + 1), "k"))
                .containsExactly("k0", "k1");
        assertThat(keys(GetOption.builder().isPrefix(true).withMinCreateRevision(baseRevision + 8), "k"))
                .containsExactly("k8", "k9");
        assertThat(keys(GetOption.builder().isPrefix(true).withMaxCreateRevision(baseRevision), "k"))
                .containsExactly("k0");

        GetResponse limited = get(kv.get(
                bytes("k"), GetOption.builder().isPrefix(true).withLimit(4).build()));
        assertThat(limited.isMore()).isTrue();
        assertThat(limited.getCount()).isEqualTo(10);
        assertThat(limited.getKvs()).hasSize(4);
        GetResponse counted = get(kv.get(
                bytes("k"),
                GetOption.builder().isPrefix(true).withCountOnly(true).build()));
        assertThat(counted.getCount()).isEqualTo(10);
        assertThat(counted.getKvs()).isEmpty();
        GetResponse keysOnly =
                get(kv.get(bytes("k3"), GetOption.builder().withKeysOnly(true).build()));
        assertThat(keysOnly.getKvs().getFirst().getValue().isEmpty()).isTrue();
        GetResponse historical = get(kv.get(
                bytes("k3"),
                GetOption.builder()
                        .withRevision(baseRevision + 9)
                        .withSerializable(true)
                        .build()));
        assertThat(historical.getKvs().getFirst().getValue()).isEqualTo(bytes("v6"));
    }

    @Test
    void deleteReturnsTheCountAndPrevKvs() {
        put("d/1", "a");
        put("d/2", "b");
        put("e", "c");
        var response = get(kv.delete(
                bytes("d/"),
                DeleteOption.builder().isPrefix(true).withPrevKV(true).build()));
        assertThat(response.getDeleted()).isEqualTo(2);
        assertThat(response.getPrevKvs()).extracting(JetcdInteropTest::value).containsExactly("a", "b");
        long revision = response.getHeader().getRevision();
        assertThat(get(kv.delete(bytes("none"))).getHeader().getRevision()).isEqualTo(revision);
        assertThat(get(kv.get(bytes("e"))).getKvs()).hasSize(1);
    }

    @Test
    void transactionsCompareEveryTargetAndNest() {
        long revision = get(kv.put(bytes("t"), bytes("one"))).getHeader().getRevision();
        var succeededTxn = get(kv.txn()
                .If(
                        new Cmp(bytes("t"), Cmp.Op.EQUAL, CmpTarget.value(bytes("one"))),
                        new Cmp(bytes("t"), Cmp.Op.EQUAL, CmpTarget.version(1)),
                        new Cmp(bytes("t"), Cmp.Op.EQUAL, CmpTarget.createRevision(revision)),
                        new Cmp(bytes("t"), Cmp.Op.LESS, CmpTarget.modRevision(revision + 1)),
                        new Cmp(bytes("t"), Cmp.Op.GREATER, CmpTarget.modRevision(revision - 1)),
                        new Cmp(bytes("none"), Cmp.Op.EQUAL, CmpTarget.version(0)))
                .Then(
                        Op.put(bytes("t"), bytes("two"), PutOption.DEFAULT),
                        Op.txn(
                                new Cmp[] {new Cmp(bytes("t"), Cmp.Op.EQUAL, CmpTarget.value(bytes("one")))},
                                new Op[] {Op.put(bytes("inner"), bytes("then"), PutOption.DEFAULT)},
                                new Op[] {Op.put(bytes("inner"), bytes("else"), PutOption.DEFAULT)}),
                        Op.get(bytes("t"), GetOption.DEFAULT),
                        Op.delete(bytes("none"), DeleteOption.DEFAULT))
                .Else(Op.put(bytes("t"), bytes("wrong"), PutOption.DEFAULT))
                .commit());
        assertThat(succeededTxn.isSucceeded()).isTrue();
        assertThat(succeededTxn.getGetResponses().getFirst().getKvs())
                .extracting(JetcdInteropTest::value)
                .containsExactly("two");
        assertThat(succeededTxn.getDeleteResponses().getFirst().getDeleted()).isZero();
        assertThat(succeededTxn.getTxnResponses()).hasSize(1);
        // All operations of a transaction share one revision.
        KeyValue outer = get(kv.get(bytes("t"))).getKvs().getFirst();
        KeyValue inner = get(kv.get(bytes("inner"))).getKvs().getFirst();
        assertThat(outer.getModRevision()).isEqualTo(revision + 1);
        assertThat(inner.getModRevision()).isEqualTo(revision + 1);
        // Compares are all made on the state before the transaction, those of nested ones too.
        assertThat(value(inner)).isEqualTo("then");
        var failedTxn = get(kv.txn()
                .If(new Cmp(bytes("t"), Cmp.Op.NOT_EQUAL, CmpTarget.value(bytes("two"))))
                .Then(Op.put(bytes("t"), bytes("wrong"), PutOption.DEFAULT))
                .commit());
        assertThat(failedTxn.isSucceeded()).isFalse();
        assertThat(failedTxn.getHeader().getRevision()).isEqualTo(revision + 1);
    }

    @Test
    void rangeAtCompactedOrFutureRevisionFailsWithEtcdError() {
        put("a", "1");
        long revision = get(kv.put(bytes("a"), bytes("2"))).getHeader().getRevision();
        get(kv.compact(revision));
        var atCompactedRevision = GetOption.builder().withRevision(revision - 1).build();
        assertThatThrownBy(() -> get(kv.get(bytes("a"), atCompactedRevision)))
                .hasMessageContaining("etcdserver: mvcc: required revision has been compacted");
        var atFutureRevision = GetOption.builder().withRevision(revision + 1).build();
        assertThatThrownBy(() -> get(kv.get(bytes("a"), atFutureRevision)))
                .hasMessageContaining("etcdserver: mvcc: required revision is a future revision");
        assertThat(get(kv.get(bytes("a"))).getKvs()).hasSize(1);
    }

    @Test
    void watchResumesAfterTheServerIsKilled() throws Exception {
        var dedicatedMember = scope.closing(Member.create(scope.directory(), "mortal"));
        dedicatedMember.start(Program.underTest());
        var dedicatedClient = scope.closing(
                Client.builder().endpoints(dedicatedMember.endpoint()).build());
        var events = new CopyOnWriteArrayList<WatchEvent>();
        var errors = new ConcurrentLinkedQueue<Throwable>();
        try (var _ = dedicatedClient
                .getWatchClient()
                .watch(
                        bytes("w/"),
                        WatchOption.builder().isPrefix(true).withRevision(1).build(),
                        Watch.listener(response -> events.addAll(response.getEvents()), errors::add))) {
            for (int i = 0; i < 20; i++) {
                get(dedicatedClient.getKVClient().put(bytes("w/" + i), bytes("before")));
            }
            Await.await("events before", TIMEOUT, () -> events.size() == 20);
            for (int restart = 1; restart <= 2; restart++) {
                dedicatedMember.kill();
                dedicatedMember.start(Program.underTest());
                int round = restart;
                Await.await(
                        "a put after restart " + restart,
                        TIMEOUT,
                        () -> !get(dedicatedClient.getKVClient().put(bytes("w/r"), bytes("round " + round)))
                                .hasPrevKv());
                Await.await(
                        "the event of restart " + restart,
                        TIMEOUT,
                        () -> value(events.getLast().getKeyValue()).equals("round " + round));
            }
            // jetcd reports each broken connection, and no other error.
            assertThat(errors)
                    .allSatisfy(error -> assertThat(error)
                            .isInstanceOfSatisfying(
                                    EtcdException.class,
                                    e -> assertThat(e.getErrorCode()).isEqualTo(ErrorCode.UNAVAILABLE)));
            assertThat(events)
                    .extracting(event -> event.getKeyValue().getModRevision())
                    .as("each revision once, in order")
                    .isSorted()
                    .doesNotHaveDuplicates();
            assertThat(events.subList(0, 20))
                    .extracting(event -> event.getKeyValue().getKey().toString(UTF_8))
                    .containsExactlyElementsOf(java.util.stream.IntStream.range(0, 20)
                            .mapToObj(i -> "w/" + i)
                            .toList());
        }
    }

    @Test
    void watchHonorsEveryOption() {
        long startRevision = get(kv.put(bytes("o"), bytes("1"))).getHeader().getRevision();
        var allEvents = new CopyOnWriteArrayList<WatchEvent>();
        var puts = new CopyOnWriteArrayList<WatchEvent>();
        var deletes = new CopyOnWriteArrayList<WatchEvent>();
        var notifications = new CopyOnWriteArrayList<String>();
        var watchClient = client.getWatchClient();
        var baseOptions = WatchOption.builder().withRevision(startRevision);
        try (var watcher = watchClient.watch(
                        bytes("o"),
                        baseOptions
                                .withPrevKV(true)
                                .withCreateNotify(true)
                                .withProgressNotify(true)
                                .withRange(bytes("p"))
                                .withRequireLeader(true)
                                .build(),
                        response -> {
                            allEvents.addAll(response.getEvents());
                            if (response.isCreatedNotify()) {
                                notifications.add("created");
                            } else if (response.isProgressNotify()) {
                                notifications.add(
                                        "progress " + response.getHeader().getRevision());
                            }
                        });
                var _ = watchClient.watch(
                        bytes("o"),
                        WatchOption.builder()
                                .withRevision(startRevision)
                                .withNoDelete(true)
                                .build(),
                        response -> puts.addAll(response.getEvents()));
                var _ = watchClient.watch(
                        bytes("o"),
                        WatchOption.builder()
                                .withRevision(startRevision)
                                .withNoPut(true)
                                .build(),
                        response -> deletes.addAll(response.getEvents()))) {
            put("o", "2");
            get(kv.delete(bytes("o")));
            put("oo", "3");
            Await.await("all events", TIMEOUT, () -> allEvents.size() == 4 && puts.size() == 2 && deletes.size() == 1);
            assertThat(allEvents)
                    .extracting(WatchEvent::getEventType)
                    .containsExactly(
                            WatchEvent.EventType.PUT,
                            WatchEvent.EventType.PUT,
                            WatchEvent.EventType.DELETE,
                            WatchEvent.EventType.PUT);
            assertThat(value(allEvents.get(2).getPrevKV())).isEqualTo("2");
            assertThat(deletes.getFirst().getEventType()).isEqualTo(WatchEvent.EventType.DELETE);
            assertThat(notifications).contains("created");
            watcher.requestProgress();
            Await.await("a progress notice", TIMEOUT, () -> notifications.contains("progress " + (startRevision + 3)));
        }
    }

    @Test
    void watchFromACompactedRevisionFailsAsCompacted() {
        put("a", "1");
        long revision = get(kv.put(bytes("a"), bytes("2"))).getHeader().getRevision();
        get(kv.compact(revision));
        var errors = new ConcurrentLinkedQueue<Throwable>();
        try (var _ = client.getWatchClient()
                .watch(
                        bytes("a"),
                        WatchOption.builder().withRevision(1).build(),
                        Watch.listener(_ -> {}, errors::add))) {
            Await.await("the refusal", TIMEOUT, () -> !errors.isEmpty());
            assertThat(errors.element()).hasMessageContaining("required revision has been compacted");
        }
    }

    @Test
    void keepAliveRenewsALeaseAndExpiryDeletesItsKeys() {
        var leases = client.getLeaseClient();
        long lease = get(leases.grant(2)).getID();
        get(kv.put(
                bytes("mortal"),
                bytes("x"),
                PutOption.builder().withLeaseId(lease).build()));
        var renewals = new CopyOnWriteArrayList<LeaseKeepAliveResponse>();
        var keepAlive = leases.keepAlive(lease, new StreamObserver<>() {
            @Override
            public void onNext(LeaseKeepAliveResponse response) {
                renewals.add(response);
            }

            @Override
            public void onError(Throwable error) {
                renewals.clear();
            }

            @Override
            public void onCompleted() {
                // The test does not check the end of the stream.
            }
        });
        // Renewals come every third of the TTL, so four of them span about one TTL.
        Await.await("renewals", TIMEOUT, () -> renewals.size() >= 4);
        assertThat(renewals).allMatch(renewal -> renewal.getID() == lease && renewal.getTTL() == 2);
        var timeToLive = get(leases.timeToLive(
                lease, LeaseOption.builder().withAttachedKeys().build()));
        assertThat(timeToLive.getGrantedTTL()).isEqualTo(2);
        assertThat(timeToLive.getKeys()).containsExactly(bytes("mortal"));
        keepAlive.close();
        Await.await(
                "the key expires with its lease",
                TIMEOUT,
                () -> get(kv.get(bytes("mortal"))).getKvs().isEmpty());
        assertThat(get(leases.timeToLive(lease, LeaseOption.DEFAULT)).getTTL()).isEqualTo(-1);

        long revokedLease = get(leases.grant(600)).getID();
        get(kv.put(
                bytes("other"),
                bytes("x"),
                PutOption.builder().withLeaseId(revokedLease).build()));
        assertThat(get(leases.keepAliveOnce(revokedLease)).getTTL()).isEqualTo(600);
        get(leases.revoke(revokedLease));
        assertThat(get(kv.get(bytes("other"))).getKvs()).isEmpty();
        assertThatThrownBy(() -> get(leases.revoke(revokedLease)))
                .hasMessageContaining("etcdserver: requested lease not found");
        assertThatThrownBy(() -> get(kv.put(
                        bytes("other"),
                        bytes("x"),
                        PutOption.builder().withLeaseId(revokedLease).build())))
                .hasMessageContaining("etcdserver: requested lease not found");
    }

    @Test
    void memberListStatusHashDefragAndSnapshotWork() {
        put("a", "1");
        var members = get(client.getClusterClient().listMember()).getMembers();
        assertThat(members).hasSize(1);
        assertThat(members.getFirst().getName()).isEqualTo("solo");
        assertThat(members.getFirst().getClientURIs())
                .extracting(Object::toString)
                .containsExactly(member.endpoint());
        var maintenance = client.getMaintenanceClient();
        var status = get(maintenance.statusMember(member.endpoint()));
        assertThat(status.getVersion()).startsWith("3.");
        assertThat(status.getLeader()).isEqualTo(members.getFirst().getId());
        assertThat(status.getDbSize()).isPositive();
        assertThat(status.getRaftIndex()).isPositive();
        assertThat(get(maintenance.listAlarms()).getAlarms()).isEmpty();
        long hash = get(maintenance.hashKV(member.endpoint(), 0)).getHash();
        get(maintenance.defragmentMember(member.endpoint()));
        assertThat(get(maintenance.hashKV(member.endpoint(), 0)).getHash()).isEqualTo(hash);
        var snapshot = new ByteArrayOutputStream();
        long size = get(maintenance.snapshot(snapshot));
        assertThat(snapshot.size()).isEqualTo((int) size).isGreaterThan(4096);
    }

    private void put(String key, String value) {
        get(kv.put(bytes(key), bytes(value)));
    }

    private static GetOption.Builder sorted(SortTarget target, SortOrder order) {
        return GetOption.builder().isPrefix(true).withSortField(target).withSortOrder(order);
    }

    private List<String> keys(GetOption.Builder options, String key) {
        return get(kv.get(bytes(key), options.build())).getKvs().stream()
                .map(keyValue -> keyValue.getKey().toString(UTF_8))
                .toList();
    }

    private static String value(KeyValue keyValue) {
        return keyValue.getValue().toString(UTF_8);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    private static <T> T get(CompletableFuture<T> future) {
        return future.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }
}
