package dev.cetera.lab.client;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetOption.SortOrder;
import dev.cetera.client.GetOption.SortTarget;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.client.leasing.Leasing;
import dev.cetera.client.leasing.LeasingOption;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A leasing client serves owned keys from its cache and is never stale, against Cetera and against Go etcd.
@Tag("interop")
class LeasingTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(5);
    private static final Key K = Key.of("k");

    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static final Map<Server, Member> SHARED = new EnumMap<>(Server.class);

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// The server implementation.
    enum Server {
        CETERA,
        ETCD;

        Program program() {
            return this == CETERA ? Program.underTest() : Program.etcd();
        }
    }

    private Member startMember(Server server) throws IOException, InterruptedException {
        return scope.closing(Member.create(scope.directory(), "solo")).start(server.program());
    }

    /// Returns an emptied member that is shared by the tests that leave it running.
    private Member sharedMember(Server server) throws IOException, InterruptedException {
        var member = SHARED.get(server);
        if (member == null) {
            member = SCOPE.closing(Member.create(SCOPE.directory(), "shared-" + server))
                    .start(server.program());
            SHARED.put(server, member);
        }
        client(member).kv().delete(KeyRange.all());
        return member;
    }

    private Client client(Member member) {
        return scope.closing(Client.connect(member.endpoint()));
    }

    private Leasing leasing(Client client) {
        return scope.closing(Leasing.open(client, "leasing/"));
    }

    private static String text(KV kv, String key) {
        return kv.get(key).first().map(keyValue -> keyValue.value().string()).orElse("");
    }

    @ParameterizedTest
    @EnumSource
    void ownedKeysAreServedFromTheCacheWithoutAMember(Server server) throws Exception {
        var member = startMember(server);
        var client = client(member);
        client.kv().put("k", "abc");
        var kv = leasing(client).kv().within(SHORT_TIMEOUT);
        kv.get(KeyRange.of("k"), GetOption.DEFAULTS.withKeysOnly());
        kv.get("absent");
        var reads = List.<Op>of(
                Op.get("k"),
                Op.get("absent"),
                Op.get(KeyRange.of("k"), GetOption.DEFAULTS.withKeysOnly()),
                Op.get(KeyRange.of("k"), GetOption.DEFAULTS.withCountOnly()),
                Op.get(KeyRange.of("k"), GetOption.DEFAULTS.withLimit(1)),
                Op.get(KeyRange.of("k"), GetOption.DEFAULTS.withSort(SortTarget.VERSION, SortOrder.DESCENDING)),
                Op.get(KeyRange.of("k"), GetOption.DEFAULTS.withSerializable()),
                Op.get(KeyRange.of("k"), GetOption.DEFAULTS.withModRevisions(2, 2)),
                Op.get(KeyRange.of("k"), GetOption.DEFAULTS.withModRevisions(3, 0)),
                Op.get(KeyRange.of("k"), GetOption.DEFAULTS.withModRevisions(0, 1)),
                Op.get(KeyRange.of("k"), GetOption.DEFAULTS.withCreateRevisions(3, 0)),
                Op.get(KeyRange.of("k"), GetOption.DEFAULTS.withCreateRevisions(1, 9)),
                readTxn(Compare.value(K).equalTo("abc")),
                readTxn(Compare.value(K).greaterThan(Value.of("abb"))),
                readTxn(Compare.value(K).lessThan(Value.of("abc"))),
                readTxn(Compare.value(K).notEqualTo(Value.of("abc"))),
                readTxn(Compare.value(Key.of("absent")).notEqualTo(Value.of("abc"))),
                readTxn(Compare.missing(Key.of("absent"))),
                readTxn(Compare.createRevision(K).equalTo(2)),
                readTxn(Compare.modRevision(K).greaterThan(2)),
                readTxn(Compare.lease(K).equalTo(0)),
                readTxn(Compare.version(K).equalTo(1), Compare.version(K).lessThan(1)),
                Txn.of(Op.get("k"), Txn.when(Compare.exists(K)).then(Op.get("absent")), Op.get("k")));
        var expected = reads.stream().map(client.kv()::run).toList();
        member.suspend();
        var responses = reads.stream().map(kv::run).toList();
        // One failed compare on a cached key decides the transaction, regardless of the uncached keys.
        var txnResponse = kv.commit(Txn.when(Compare.exists(Key.of("unknown")), Compare.missing(K))
                .then(Op.put("k", "x"))
                .otherwise(Op.get("k")));
        assertThatThrownBy(() -> kv.within(Duration.ofMillis(100)).get("unknown"))
                .isInstanceOf(DeadlineException.class);
        assertThatThrownBy(() -> kv.within(Duration.ofMillis(100)).put("unknown", "x"))
                .isInstanceOf(DeadlineException.class);
        member.resume();
        assertThat(responses)
                .usingRecursiveComparison()
                .ignoringFieldsMatchingRegexes(".*header")
                .isEqualTo(expected);
        assertThat(txnResponse.succeeded()).isFalse();
        assertThat(txnResponse.get(0).first().orElseThrow().value().string()).isEqualTo("abc");
    }

    private static Txn readTxn(Compare... compares) {
        return Txn.when(compares).then(Op.get("k")).otherwise(Op.get("absent"), Op.get("k"));
    }

    @ParameterizedTest
    @EnumSource
    void ownerWritesUpdateTheCache(Server server) throws Exception {
        var member = startMember(server);
        var client = client(member);
        client.kv().put("k", "abc");
        var leasing = leasing(client);
        var kv = leasing.kv().within(SHORT_TIMEOUT);
        var keys = List.of("k", "new", "gone", "kept", "nested", "in/1", "in/2");
        keys.forEach(kv::get);
        var put = kv.put(K, Value.of("def"), PutOption.DEFAULTS.withPrevious());
        assertThat(put.previous().orElseThrow().value().string()).isEqualTo("abc");
        kv.put("new", "1");
        kv.put("gone", "1");
        assertThat(kv.delete("gone").deleted()).isEqualTo(1);
        assertThat(kv.delete("gone").deleted()).isZero();
        kv.put("kept", "1");
        kv.put(Key.of("kept"), Value.EMPTY, PutOption.DEFAULTS.keepingValue());
        kv.put("in/1", "1");
        assertThat(kv.delete(KeyRange.prefix("in/")).deleted()).isEqualTo(1);
        var response = kv.commit(Txn.when(Compare.missing(Key.of("nobody's")))
                .then(Txn.when(Compare.exists(Key.of("nobody's")))
                        .then(Op.put("k", "not"))
                        .otherwise(Op.put("nested", "1"), Op.get("nested"))));
        assertThat(response.succeeded()).isTrue();
        assertThat(leasing.size()).isEqualTo(keys.size());
        var expected = keys.stream().map(key -> client.kv().get(key).kvs()).toList();
        member.suspend();
        assertThat(keys.stream().map(key -> kv.get(key).kvs()).toList()).isEqualTo(expected);
        assertThat(kv.get("k").header().revision()).isEqualTo(response.header().revision());
        assertThatThrownBy(() -> kv.within(Duration.ofMillis(200)).put("k", "perhaps"))
                .isInstanceOf(DeadlineException.class);
        // The write has an unknown outcome, so the cached value must not be served.
        assertThatThrownBy(() -> kv.within(Duration.ofMillis(200)).get("k")).isInstanceOf(DeadlineException.class);
        member.resume();
        await(
                "it is owned again",
                TIMEOUT,
                () -> kv.get("k").kvs().equals(client.kv().get("k").kvs()) && leasing.size() == keys.size());
    }

    @ParameterizedTest
    @EnumSource
    void writeRevokesTheOwnershipOfOtherClients(Server server) throws Exception {
        var client = client(sharedMember(server));
        var first = leasing(client);
        var second = leasing(client).kv();
        var third = leasing(client).kv();
        var kv = first.kv();
        for (var key : List.of("k", "k2", "in/1", "in/2", "j", "m")) {
            kv.put(key, "abc");
            kv.get(key);
        }
        second.put("k", "def");
        assertThat(List.of(text(kv, "k"), text(third, "k"), text(second, "k"))).containsOnly("def");
        second.delete("k2");
        assertThat(kv.get("k2").count()).isZero();
        assertThat(first.size()).isEqualTo(4);
        var response = second.commit(Txn.of(
                Txn.of(Op.put("j", "ghi")),
                Op.put("k", "ghi"),
                Op.put("k3", "ghi"),
                Op.delete(KeyRange.prefix("in/"))));
        assertThat(response.responses()).hasSize(4);
        assertThat(List.of(text(kv, "j"), text(kv, "k"), text(kv, "k3"))).containsOnly("ghi");
        assertThat(kv.get("in/1").count()).isZero();
        // Keys outside the deleted range are still owned.
        assertThat(first.size()).isPositive();
        third.delete(KeyRange.prefix("k"));
        assertThat(kv.get(KeyRange.prefix("k")).count()).isZero();
        assertThat(text(kv, "m")).isEqualTo("abc");
        assertThat(client.kv().get("leasing/m").count()).isEqualTo(1);
        // Writes that cover the leasing prefix are rejected; other ranges are allowed.
        assertThat(third.delete(KeyRange.between(Key.of("m"), Key.of("z"))).deleted())
                .isEqualTo(1);
        for (var op : List.of(
                Op.delete(KeyRange.all()),
                Op.delete(KeyRange.from(K)),
                Op.put("leasing/m", "x"),
                Op.delete("leasing/"))) {
            assertThatThrownBy(() -> third.run(op)).isInstanceOf(IllegalArgumentException.class);
        }
        kv.get("m");
        kv.get("leasing/m");
        assertThat(client.kv().get(KeyRange.prefix("leasing/leasing/")).count()).isZero();
        first.close();
        assertThat(kv.put("m", "x").previous()).isEmpty();
        assertThat(text(second, "m")).isEqualTo("x");
    }

    @ParameterizedTest
    @EnumSource
    void leasedKeysAndKeysBeyondTheLimitAreNotCached(Server server) throws Exception {
        var client = client(sharedMember(server));
        long lease = client.lease().grant(TIMEOUT).id();
        var attached = PutOption.DEFAULTS.withLease(lease);
        long first = client.kv().put(K, Value.of("v"), attached).header().revision();
        var leasing = scope.closing(Leasing.open(client, Key.of("leasing/"), LeasingOption.DEFAULTS.withMostKeys(2)));
        var kv = leasing.kv();
        assertThat(text(kv, "k")).isEqualTo("v");
        assertThat(leasing.size()).isZero();
        kv.get("own");
        assertThat(leasing.size()).isEqualTo(1);
        kv.put(Key.of("own"), Value.of("v"), attached);
        assertThat(leasing.size()).isZero();
        client.lease().revoke(lease);
        assertThat(kv.get("k").count() + kv.get("own").count()).isZero();
        List.of("1", "2", "1", "3").forEach(kv::get);
        assertThat(leasing.size()).isEqualTo(2);
        await(
                "one is given up",
                TIMEOUT,
                () -> !client.kv().get(KeyRange.prefix("leasing/")).kvs().stream()
                        .map(keyValue -> keyValue.key().string())
                        .toList()
                        .contains("leasing/2"));
        assertThat(kv.get(KeyRange.of("k"), GetOption.DEFAULTS.withRevision(first))
                        .count())
                .isEqualTo(1);
    }

    /// The owner sees neither the revocation nor the lease expiry, and must rely on its own clock.
    @ParameterizedTest
    @EnumSource
    void partitionedOwnerStopsServingBeforeOthersMayWrite(Server server) throws Exception {
        var member = sharedMember(server);
        var proxy =
                scope.closing(new StallingProxy(URI.create(member.endpoint()).getPort()));
        // The client reconnects only after the lease has expired.
        var partitioned = scope.closing(Client.builder()
                .endpoints(proxy.endpoint())
                .keepAlive(Duration.ofSeconds(2), Duration.ofSeconds(2))
                .connect());
        var ttl = LeasingOption.DEFAULTS.withTtl(Duration.ofSeconds(2));
        var owner = scope.closing(Leasing.open(partitioned, Key.of("leasing/"), ttl));
        var other = leasing(client(member)).kv();
        other.put("k", "old");
        assertThat(text(owner.kv(), "k")).isEqualTo("old");
        proxy.stallBothDirections();
        var pendingWrite = other.async().put("k", "new");
        var shortTimeoutKv = owner.kv().within(Duration.ofMillis(300));
        int cachedReads = 0;
        try {
            while (true) {
                boolean written = pendingWrite.isDone();
                assertThat(text(shortTimeoutKv, "k")).isEqualTo("old");
                assertThat(written).as("stale value served after the write").isFalse();
                cachedReads++;
            }
        } catch (DeadlineException e) {
            assertThat(cachedReads).isPositive();
        }
        pendingWrite.get(30, TimeUnit.SECONDS);
        assertThat(text(owner.kv(), "k")).isEqualTo("new");
        await("the key is owned again", TIMEOUT, () -> owner.kv().get("k").count() == 1 && owner.size() == 1);
    }

    @ParameterizedTest
    @EnumSource(names = "CETERA")
    void rangeDeleteWaitsUntilOwnersReleaseTheirKeys(Server server) throws Exception {
        var member = sharedMember(server);
        var proxy =
                scope.closing(new StallingProxy(URI.create(member.endpoint()).getPort()));
        var partitioned = scope.closing(Client.builder()
                .endpoints(proxy.endpoint())
                .keepAlive(Duration.ofSeconds(4), Duration.ofSeconds(2))
                .connect());
        var owner = leasing(partitioned).kv();
        var direct = client(member);
        var other = leasing(direct).kv();
        other.put("k", "old");
        assertThat(text(owner, "k")).isEqualTo("old");
        proxy.stallBothDirections();
        // Long enough for the writer to recheck the owners.
        assertThatThrownBy(() -> other.within(Duration.ofSeconds(3)).delete(KeyRange.prefix("k")))
                .isInstanceOf(DeadlineException.class);
        assertThat(direct.kv().get("k").count()).isEqualTo(1);
        assertThat(other.within(TIMEOUT).delete(KeyRange.prefix("k")).deleted()).isEqualTo(1);
        assertThat(owner.within(TIMEOUT).get("k").count()).isZero();
    }

    /// The timer and the common pool serve the whole JVM, and a callback may block.
    @ParameterizedTest
    @EnumSource(names = "CETERA")
    void writeTimeoutCallbackDoesNotRunOnTheCommonPool(Server server) throws Exception {
        var member = sharedMember(server);
        var proxy =
                scope.closing(new StallingProxy(URI.create(member.endpoint()).getPort()));
        var partitioned = scope.closing(Client.builder()
                .endpoints(proxy.endpoint())
                .keepAlive(Duration.ofMillis(500), Duration.ofSeconds(1))
                .connect());
        var owner = leasing(partitioned).kv();
        var other = leasing(client(member)).kv();
        owner.get("k");
        proxy.stallBothDirections();
        var thread = other.within(Duration.ofMillis(500))
                .async()
                .put("k", "new")
                .handle((response, failure) -> Thread.currentThread().getName());
        assertThat(thread.get(30, TimeUnit.SECONDS)).doesNotStartWith("ForkJoinPool");
    }

    @ParameterizedTest
    @EnumSource(names = "CETERA")
    void ownershipRevocationSurvivesCompaction(Server server) throws Exception {
        var member = sharedMember(server);
        var proxy =
                scope.closing(new StallingProxy(URI.create(member.endpoint()).getPort()));
        var partitioned = scope.closing(Client.builder()
                .endpoints(proxy.endpoint())
                .keepAlive(Duration.ofMillis(500), Duration.ofSeconds(1))
                .connect());
        var owner = leasing(partitioned);
        var direct = client(member);
        var other = leasing(direct).kv();
        owner.kv().get("k");
        proxy.stallBothDirections();
        var pendingWrite = other.within(TIMEOUT).async().put("k", "new");
        await("revoked", TIMEOUT, () -> text(direct.kv(), "leasing/k").equals("REVOKE"));
        direct.kv().put("x", "1");
        direct.kv().compact(direct.kv().put("x", "2").header().revision());
        pendingWrite.get(30, TimeUnit.SECONDS);
        assertThat(text(owner.kv(), "k")).isEqualTo("new");
    }

    /// Timed-out writes reach the member late, between reads of an owned key.
    @ParameterizedTest
    @EnumSource(names = "CETERA")
    void delayedWriteDoesNotLeaveTheCacheStale(Server server) throws Exception {
        var member = sharedMember(server);
        var proxy =
                scope.closing(new StallingProxy(URI.create(member.endpoint()).getPort()));
        var client = scope.closing(Client.builder()
                .endpoints(proxy.endpoint())
                .keepAlive(Duration.ofMillis(500), Duration.ofSeconds(1))
                .dialTimeout(TIMEOUT)
                .waitUntilConnected()
                .connect());
        var owner = leasing(client);
        var direct = client(member).kv();
        for (Op write : List.<Op>of(Op.put("k", "late"), Op.delete(KeyRange.prefix("k")))) {
            owner.kv().put("k", "early");
            await("it is owned", TIMEOUT, () -> owner.kv().get("k").count() == 1 && owner.size() == 1);
            proxy.stall();
            assertThatThrownBy(() -> owner.kv().within(Duration.ofMillis(200)).run(write))
                    .isInstanceOf(DeadlineException.class);
            await("it is known again", TIMEOUT, () -> text(owner.kv(), "k").equals(text(direct, "k")));
            proxy.resumeAbandoned(TIMEOUT);
            assertThat(owner.kv().get("k").kvs()).isEqualTo(direct.get("k").kvs());
        }
    }

    @ParameterizedTest
    @EnumSource
    void concurrentClientsNeverReadStaleRevisions(Server server) throws Exception {
        var member = sharedMember(server);
        int keys = 3;
        var maxRevisions = new AtomicLongArray(keys);
        var fromCache = new AtomicLong();
        var futures = new ArrayList<CompletableFuture<Void>>();
        var clients = List.of(client(member), client(member), client(member));
        for (int i = 0; i < 6; i++) {
            var random = new Random(i);
            var leasing = i < 3 ? leasing(clients.get(i)) : null;
            // Half of the threads share a leasing client with another.
            futures.add(CompletableFuture.runAsync(
                    () -> {
                        var threadLeasing = leasing != null ? leasing : leasing(clients.get(random.nextInt(3)));
                        for (int j = 0; j < 200; j++) {
                            runRandomOperation(threadLeasing, random, maxRevisions, fromCache);
                        }
                    },
                    task -> new Thread(task).start()));
        }
        for (var future : futures) {
            future.get(60, TimeUnit.SECONDS);
        }
        assertThat(fromCache.get()).isPositive();
        assertThat(IntStream.range(0, keys).mapToObj(i -> clients.get(0).kv().get("r" + i)))
                .allSatisfy(result ->
                        assertThat(result.first().orElseThrow().modRevision()).isPositive());
    }

    private static void runRandomOperation(
            Leasing leasing, Random random, AtomicLongArray maxRevisions, AtomicLong fromCache) {
        int keyIndex = random.nextInt(maxRevisions.length());
        var key = Key.of("r" + keyIndex);
        int choice = random.nextInt(20);
        long minRevision = maxRevisions.get(keyIndex);
        if (choice == 0) {
            long revision = leasing.kv().put(key, Value.of("x")).header().revision();
            maxRevisions.accumulateAndGet(keyIndex, revision, Math::max);
        } else if (choice == 1) {
            long[] minRevisions = {minRevision, maxRevisions.get((keyIndex + 1) % maxRevisions.length())};
            var next = Key.of("r" + (keyIndex + 1) % maxRevisions.length());
            var response = leasing.kv().commit(Txn.of(Op.put(key, Value.of("t")), Op.put(next, Value.of("t"))));
            long revision = response.header().revision();
            assertThat(revision).isGreaterThan(Math.max(minRevisions[0], minRevisions[1]));
            maxRevisions.accumulateAndGet(keyIndex, revision, Math::max);
            maxRevisions.accumulateAndGet((keyIndex + 1) % maxRevisions.length(), revision, Math::max);
        } else {
            boolean owned = leasing.size() > 0;
            var result = leasing.kv().get(key).first();
            long revision = result.isEmpty() ? 0 : result.get().modRevision();
            assertThat(revision).isGreaterThanOrEqualTo(minRevision);
            maxRevisions.accumulateAndGet(keyIndex, revision, Math::max);
            fromCache.addAndGet(owned ? 1 : 0);
        }
    }

    @ParameterizedTest
    @EnumSource
    void transactionWithACachedKeyCanUseHalfOfTheOperationLimit(Server server) throws Exception {
        var kv = scope.closing(Leasing.open(client(sharedMember(server)), "leasing/"))
                .kv()
                .within(TIMEOUT);
        var puts = IntStream.range(0, 65).mapToObj(i -> Op.put("k" + i, "v")).toArray(Op[]::new);
        assertThat(kv.get("k0").count()).isZero();
        assertThatThrownBy(() -> kv.commit(Txn.when().then(puts))).hasMessageContaining("too many operations");
        assertThat(kv.get("k0").count()).isZero();

        kv.commit(Txn.when().then(Arrays.copyOf(puts, 64)));

        assertThat(kv.get("k0").first().orElseThrow().version()).isOne();
    }
}
