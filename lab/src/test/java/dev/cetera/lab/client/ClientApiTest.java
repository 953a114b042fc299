package dev.cetera.lab.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.client.Auth;
import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.GetOption;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Lease;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Session;
import dev.cetera.client.mirror.Mirror;
import dev.cetera.client.namespace.Namespace;
import dev.cetera.client.naming.NamedServices;
import dev.cetera.client.naming.Naming;
import dev.cetera.client.ordering.OrderedKV;
import dev.cetera.testkit.Await;
import io.grpc.ManagedChannelBuilder;
import io.grpc.NameResolverRegistry;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// The client's APIs, views, namespaces and naming, against one Cetera member.
class ClientApiTest extends SharedMemberFixture {
    @Test
    void viewTracksItsRangeAcrossCompaction() {
        client.kv().put("v/1", "a");
        client.kv().put("other", "x");
        try (var view = client.view(KeyRange.prefix("v/"))) {
            assertThat(view.get(Key.of("v/1")).orElseThrow().value().string()).isEqualTo("a");
            var changedKeys = new CopyOnWriteArrayList<String>();
            view.onChange(events ->
                    events.forEach(event -> changedKeys.add(event.key().string())));
            long revision = client.kv().put("v/2", "b").header().revision();
            assertThat(view.awaitRevision(revision, TIMEOUT)).isTrue();
            client.kv().compact(revision);
            long deleteRevision = client.kv().delete("v/1").header().revision();
            assertThat(view.awaitRevision(deleteRevision, TIMEOUT)).isTrue();
            assertThat(view.all()).extracting(KeyValue::key).containsExactly(Key.of("v/2"));
            Await.await("the listener was told", TIMEOUT, () -> changedKeys.size() == 2);
            assertThat(changedKeys).containsExactly("v/2", "v/1");
        }
    }

    @Test
    void namespaceConfinesOperationsToItsPrefix() {
        client.kv().put("n", "outside");
        client.kv().put("o/", "outside");
        var kv = new Namespace("n/").kv(client.kv());
        kv.put("a", "1");
        kv.put("b", "2");
        assertThat(client.kv().get("n/a").count()).isEqualTo(1);
        assertThat(kv.get(KeyRange.all()).kvs()).extracting(KeyValue::key).containsExactly(Key.of("a"), Key.of("b"));
        assertThat(kv.get(KeyRange.from(Key.of("b"))).count()).isEqualTo(1);
        var response = kv.commit(
                Txn.when(Compare.exists(Key.of("a"))).then(Op.get("b"), Txn.of(Op.delete(KeyRange.prefix("")))));
        assertThat(response.get(0).first().orElseThrow().key()).isEqualTo(Key.of("b"));
        for (Op emptyKeyOp : List.<Op>of(Op.get(""), Op.put("", "x"), Op.delete(""), Txn.of(Op.put("", "x")))) {
            assertThatThrownBy(() -> kv.run(emptyKeyOp)).hasMessage("etcdserver: key is not provided");
        }
        assertThat(client.kv()
                        .get(KeyRange.all(), GetOption.DEFAULTS.withCountOnly())
                        .count())
                .isEqualTo(2);
    }

    @Test
    void namespaceTimeToLiveListsOnlyKeysUnderItsPrefix() {
        long lease = client.lease().grant(TTL).id();
        var leaseOption = PutOption.DEFAULTS.withLease(lease);
        client.kv().put(Key.of("n/a"), Value.of("1"), leaseOption);
        client.kv().put(Key.of("outside"), Value.of("1"), leaseOption);
        var response = new Namespace("n/").timeToLive(client.lease(), lease, Lease.Keys.LISTED);
        assertThat(response.keys()).containsExactly(Key.of("a"));
        assertThat(response.grantedTtl()).isEqualTo(TTL.toSeconds());
    }

    @Test
    void lockAndElectionRpcsPassOwnershipToTheNextWaiter() throws Exception {
        long lease = client.lease().grant(TTL).id();
        long otherLease = client.lease().grant(TTL).id();
        var first = client.lock().lock(Key.of("l"), lease);
        var second = client.lock().async().lock(Key.of("l"), otherLease);
        assertThat(client.kv().get(first.key()).first().orElseThrow().lease()).isEqualTo(lease);
        client.lock().unlock(first.key());
        client.lock().unlock(second.get(30, TimeUnit.SECONDS).key());

        var name = Key.of("e");
        var observedValues = new CopyOnWriteArrayList<String>();
        var leaderKey = client.election().campaign(name, lease, Value.of("one")).leader();
        try (var observation = client.election()
                .observe(
                        name,
                        response -> observedValues.add(response.leader().value().string()))) {
            Await.await("the first", TIMEOUT, () -> observedValues.size() == 1);
            client.election().proclaim(leaderKey, Value.of("two"));
            Await.await("its second word", TIMEOUT, () -> observedValues.size() == 2);
            assertThat(client.election().leader(name).leader().value().string()).isEqualTo("two");
            var nextLeader = client.election().async().campaign(name, otherLease, Value.of("three"));
            client.election().resign(leaderKey);
            nextLeader.get(30, TimeUnit.SECONDS);
            Await.await("the next", TIMEOUT, () -> observedValues.size() == 3);
            assertThat(observedValues).containsExactly("one", "two", "three");
            assertThatThrownBy(() -> client.election().proclaim(leaderKey, Value.of("four")))
                    .hasMessage("election: not leader");
            assertThat(observation.ended()).isNotDone();
        }
    }

    @Test
    void authApiManagesUsersRolesAndPermissions() throws Exception {
        var anonymous = scope.closing(Client.connect(startDedicatedMember().endpoint()));
        var auth = anonymous.auth();
        auth.addUser("root", "secret");
        auth.addUser("eve", "first");
        auth.addRole("root");
        auth.addRole("reader");
        auth.grantRole("root", "root");
        auth.grantRole("eve", "reader");
        var permission = new Auth.Permission(Auth.Access.READ, KeyRange.prefix("r/"));
        auth.grantPermission("reader", permission);
        assertThat(auth.role("reader").permissions()).containsExactly(permission);
        assertThat(auth.user("eve").roles()).containsExactly("reader");
        assertThat(auth.users().names()).containsExactly("eve", "root");
        assertThat(auth.roles().names()).containsExactly("reader", "root");
        auth.changePassword("eve", "second");
        auth.enable();
        try (var root = anonymous.as("root", "secret");
                var eve = anonymous.as("eve", "second")) {
            root.kv().put("r/a", "1");
            assertThat(eve.kv().get("r/a").count()).isEqualTo(1);
            assertThat(Mirror.of(eve, KeyRange.prefix("r/")).revision()).isPositive();
            assertThatThrownBy(() -> eve.kv().put("r/a", "2")).hasMessage("etcdserver: permission denied");
            assertThatThrownBy(() -> anonymous.as("eve", "first"))
                    .hasMessage("etcdserver: authentication failed, invalid user ID or password");
            root.auth().revokePermission("reader", KeyRange.prefix("r/"));
            assertThatThrownBy(() -> eve.kv().get("r/a")).hasMessage("etcdserver: permission denied");
            root.auth().revokeRole("eve", "reader");
            root.auth().deleteRole("reader");
            root.auth().deleteUser("eve");
            root.auth().disable();
        }
        assertThat(auth.users().names()).containsExactly("root");
        assertThat(auth.roles().names()).containsExactly("root");
    }

    @Test
    void syncEndpointsUsesTheAdvertisedClientUrls() {
        assertThat(client.syncEndpoints()).containsExactly(member.endpoint());
        assertThat(client.endpoints()).containsExactly(member.endpoint());
        assertThat(client.kv().get("a").count()).isZero();
    }

    @Test
    void oversizedRequestFailsWithRequestTooLarge() {
        var largeSendClient = scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .maxSendBytes(3 << 20)
                .connect());
        assertThatThrownBy(() -> largeSendClient.kv().put(Key.of("a"), Value.of(new byte[1700 << 10])))
                .hasMessage("etcdserver: request is too large");
    }

    @Test
    void timeToLiveReportsARevokedLeaseAsExpired() {
        long lease = client.lease().grant(TTL).id();
        assertThat(client.lease().timeToLive(lease).expired()).isFalse();
        client.lease().revoke(lease);
        assertThat(client.lease().timeToLive(lease).expired()).isTrue();
    }

    @Test
    void grpcNameResolverFindsARegisteredService() throws Exception {
        var services = new NamedServices(client);
        NameResolverRegistry.getDefaultRegistry().register(services);
        var channel = ManagedChannelBuilder.forTarget("etcd:///keys")
                .usePlaintext()
                .defaultLoadBalancingPolicy("round_robin")
                .build();
        try (var session = Session.open(client, TTL)) {
            var request = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("a"))
                    .build();
            // No address is registered yet.
            var response = KVGrpc.newFutureStub(channel)
                    .withWaitForReady()
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .range(request);
            var naming = new Naming(client.kv());
            var address = URI.create(member.endpoint()).getAuthority();
            var leaseOption = PutOption.DEFAULTS.withLease(session.leaseId());
            naming.register("keys", "\"nonsense\"", leaseOption);
            naming.register("keys", address, leaseOption);
            assertThat(naming.addresses("keys")).containsExactly("\"nonsense\"", address);
            assertThat(response.get(30, TimeUnit.SECONDS).getCount()).isZero();
            assertThat(client.kv()
                            .get("keys/" + address)
                            .first()
                            .orElseThrow()
                            .value()
                            .string())
                    .isEqualTo("{\"Op\":0,\"Addr\":\"" + address + "\",\"Metadata\":null}");

            naming.unregister("keys", address);
            assertThat(naming.addresses("keys")).containsExactly("\"nonsense\"");
        } finally {
            channel.shutdownNow();
            NameResolverRegistry.getDefaultRegistry().deregister(services);
        }
    }

    @Test
    void mirrorReturnsTheBaseAndThenLaterChanges() {
        CompletableFuture.allOf(IntStream.range(0, 1100)
                        .mapToObj(i -> client.kv().async().put("s/%04d".formatted(i), "x"))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
        var mirror = Mirror.of(client, KeyRange.prefix("s/"));
        client.kv().put("s/new", "y");
        var base = new ArrayList<KeyValue>();
        mirror.base(page -> base.addAll(page.kvs()));
        assertThat(base).hasSize(1100);
        try (var changes = mirror.changes()) {
            assertThat(changes.next().events().getFirst().key()).isEqualTo(Key.of("s/new"));
        }
        var ordered = OrderedKV.over(client.kv());
        long revision = ordered.put("s/new", "z").header().revision();
        assertThat(ordered.get(KeyRange.of("s/new"), GetOption.DEFAULTS.withSerializable())
                        .header()
                        .revision())
                .isGreaterThanOrEqualTo(revision);
    }
}
