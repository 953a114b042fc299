package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.Status;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The retry rules as one table: every request of the API under every kind of failure. An idempotent request is retried
/// after a member or connection failure; any other only if it was definitely not sent.
class RetryPolicyTest {
    private static final Key KEY = Key.of("k");

    /// @param retriesIdempotent whether an idempotent request is retried
    /// @param retriesNonIdempotent whether any other request is retried
    private record Rule(Status failure, boolean sent, boolean retriesIdempotent, boolean retriesNonIdempotent) {}

    private static final List<Rule> RULES = List.of(
            new Rule(Status.UNAVAILABLE.withDescription("io exception"), true, true, false),
            new Rule(Status.UNAVAILABLE.withDescription("io exception"), false, true, true),
            new Rule(channelClosed(), true, true, false),
            new Rule(channelClosed(), false, true, true),
            new Rule(Refusal.NO_LEADER.status(), true, true, false),
            new Rule(Refusal.TIMED_OUT.status(), true, true, false),
            new Rule(Status.CANCELLED, true, true, false),
            new Rule(streamReset(), true, true, false),
            new Rule(Status.DEADLINE_EXCEEDED, true, true, false),
            new Rule(Status.UNKNOWN.withDescription("channel closed"), true, false, false),
            new Rule(Status.INTERNAL, true, false, false),
            new Rule(Status.ABORTED, true, false, false),
            new Rule(Refusal.PERMISSION_DENIED.status(), true, false, false),
            new Rule(Refusal.COMPACTED.status(), true, false, false),
            new Rule(Refusal.TOO_MANY_REQUESTS.status(), true, false, false),
            new Rule(Refusal.LEASE_NOT_FOUND.status(), true, false, false));

    /// gRPC's status for a stream that a member has reset.
    private static Status streamReset() {
        return Status.CANCELLED.withDescription("RST_STREAM closed stream. HTTP/2 error code: CANCEL");
    }

    /// gRPC's status for a connection that closes during a write.
    private static Status channelClosed() {
        return Status.UNKNOWN.withDescription("channel closed").withCause(new ClosedChannelException());
    }

    @RegisterExtension
    final TestScope scope = new TestScope();

    private @Nullable Client client;

    private record Services(CallInvoker calls, String endpoint) {
        AsyncKV kv() {
            return new RemoteKV(calls);
        }

        Lease.Async lease() {
            return new Lease(calls, new KeepAliveManager(calls, Runnable::run)).async();
        }

        Cluster.Async cluster() {
            return new Cluster(calls).async();
        }

        Maintenance.Async maintenance() {
            return new Maintenance(calls).async();
        }

        Auth.Async auth() {
            return new Auth(calls).async();
        }

        LockService.Async lock() {
            return new LockService(calls).async();
        }

        ElectionService.Async election() {
            return new ElectionService(calls).async();
        }
    }

    private static Map<String, Function<Services, CompletableFuture<?>>> idempotentRequests() {
        var requests = new TreeMap<String, Function<Services, CompletableFuture<?>>>();
        var alarm = new Maintenance.Alarm(1, Maintenance.AlarmKind.NO_SPACE);
        requests.put("get", services -> services.kv().get(KEY));
        requests.put("txn of reads", services -> services.kv().commit(Txn.of(Op.get("k"), Txn.of(Op.get("l")))));
        requests.put("grant", services -> services.lease().grant(Duration.ofSeconds(1)));
        requests.put("revoke", services -> services.lease().revoke(1));
        requests.put("timeToLive", services -> services.lease().timeToLive(1, Lease.Keys.LISTED));
        requests.put("leases", services -> services.lease().leases());
        requests.put("list members", services -> services.cluster().list());
        requests.put("alarms", services -> services.maintenance().alarms());
        requests.put("disarm", services -> services.maintenance().disarm(alarm));
        requests.put("raise", services -> services.maintenance().raise(alarm));
        requests.put("status", services -> services.maintenance().status(services.endpoint));
        requests.put("hash", services -> services.maintenance().hash(services.endpoint));
        requests.put("hashKv", services -> services.maintenance().hashKv(services.endpoint, 0));
        requests.put("moveLeader", services -> services.maintenance().moveLeader(services.endpoint, 1));
        requests.put("user", services -> services.auth().user("u"));
        requests.put("users", services -> services.auth().users());
        requests.put("role", services -> services.auth().role("r"));
        requests.put("roles", services -> services.auth().roles());
        requests.put("leader", services -> services.election().leader(KEY));
        requests.put("resign", services -> services.election().resign(new ElectionService.LeaderKey(KEY, KEY, 1, 1)));
        return requests;
    }

    private static Map<String, Function<Services, CompletableFuture<?>>> nonIdempotentRequests() {
        var requests = new TreeMap<String, Function<Services, CompletableFuture<?>>>();
        var permission = new Auth.Permission(Auth.Access.READ, KeyRange.of(KEY));
        requests.put("put", services -> services.kv().put("k", "v"));
        requests.put("delete", services -> services.kv().delete("k"));
        requests.put("txn that writes", services -> services.kv().commit(Txn.of(Op.get("k"), Op.put("k", "v"))));
        requests.put(
                "txn that may write",
                services -> services.kv().commit(Txn.of(Op.get("k")).otherwise(Op.delete("k"))));
        requests.put("txn that writes deep inside", services -> services.kv().commit(Txn.of(Txn.of(Op.put("k", "v")))));
        requests.put("compact", services -> services.kv().compact(1, CompactOption.DEFAULTS));
        requests.put("grant by id", services -> services.lease().grant(Duration.ofSeconds(1), 5));
        requests.put("add member", services -> services.cluster().add(List.of("http://p"), Cluster.Role.VOTER));
        requests.put("remove member", services -> services.cluster().remove(1));
        requests.put("update member", services -> services.cluster().update(1, List.of("http://p")));
        requests.put("promote member", services -> services.cluster().promote(1));
        requests.put("defragment", services -> services.maintenance().defragment(services.endpoint));
        requests.put("enable", services -> services.auth().enable());
        requests.put("disable", services -> services.auth().disable());
        requests.put("addUser", services -> services.auth().addUser("u", "p"));
        requests.put("deleteUser", services -> services.auth().deleteUser("u"));
        requests.put("changePassword", services -> services.auth().changePassword("u", "p"));
        requests.put("grantRole", services -> services.auth().grantRole("u", "r"));
        requests.put("revokeRole", services -> services.auth().revokeRole("u", "r"));
        requests.put("addRole", services -> services.auth().addRole("r"));
        requests.put("deleteRole", services -> services.auth().deleteRole("r"));
        requests.put("grantPermission", services -> services.auth().grantPermission("r", permission));
        requests.put("revokePermission", services -> services.auth().revokePermission("r", KeyRange.of(KEY)));
        requests.put("lock", services -> services.lock().lock(KEY, 1));
        requests.put("unlock", services -> services.lock().unlock(KEY));
        requests.put("campaign", services -> services.election().campaign(KEY, 1, Value.of("v")));
        requests.put(
                "proclaim",
                services -> services.election().proclaim(new ElectionService.LeaderKey(KEY, KEY, 1, 1), Value.of("v")));
        return requests;
    }

    @Test
    void idempotentRequestIsRetriedOnMemberOrConnectionFailure() throws IOException {
        for (var rule : RULES) {
            for (var request : idempotentRequests().entrySet()) {
                assertRetry(rule, rule.retriesIdempotent, request);
            }
        }
    }

    @Test
    void nonIdempotentRequestIsRetriedOnlyIfNotSent() throws IOException {
        for (var rule : RULES) {
            for (var request : nonIdempotentRequests().entrySet()) {
                assertRetry(rule, rule.retriesNonIdempotent, request);
            }
        }
    }

    private void assertRetry(
            Rule rule, boolean expectRetry, Map.Entry<String, Function<Services, CompletableFuture<?>>> request)
            throws IOException {
        var description = request.getKey() + " after " + rule;
        var channel = new ScriptedChannel();
        channel.failures.add(new ScriptedChannel.Failure(rule.failure, rule.sent));
        var calls = unreachableClient().invokerFor(channel, CallOptions.DEFAULT);
        var future = request.getValue().apply(new Services(calls, "127.0.0.1:1"));
        if (expectRetry) {
            assertThat(future).as(description).succeedsWithin(Duration.ofSeconds(30));
            assertThat(channel.callCount).as(description).hasValue(2);
        } else {
            assertThatThrownBy(future::join).as(description).hasCauseInstanceOf(EtcdException.class);
            assertThat(channel.callCount).as(description).hasValue(1);
        }
    }

    private Client unreachableClient() {
        if (client == null) {
            client = scope.closing(Client.connect("127.0.0.1:1"));
        }
        return client;
    }

    @Test
    void closedChannelThrowsConnectionException() {
        var channel = new ScriptedChannel();
        channel.failures.add(new ScriptedChannel.Failure(channelClosed(), true));
        var kv = KV.over(new RemoteKV(unreachableClient().invokerFor(channel, CallOptions.DEFAULT)));
        assertThatThrownBy(() -> kv.put("k", "v"))
                .isInstanceOfSatisfying(ConnectionException.class, failure -> {
                    assertThat(failure.code()).isEqualTo(Code.UNAVAILABLE);
                    assertThat(failure.fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
                })
                .hasMessage("Put at 127.0.0.1:1 has failed: channel closed");
    }

    @Test
    void streamResetByMemberIsUnavailableNotCanceled() {
        var channel = new ScriptedChannel();
        channel.failures.add(new ScriptedChannel.Failure(streamReset(), true));
        var kv = KV.over(new RemoteKV(unreachableClient().invokerFor(channel, CallOptions.DEFAULT)));
        assertThatThrownBy(() -> kv.put("k", "v")).isInstanceOfSatisfying(ConnectionException.class, failure -> {
            assertThat(failure.code()).isEqualTo(Code.UNAVAILABLE);
            assertThat(failure.fate()).isEqualTo(EtcdException.Fate.UNKNOWN);
        });
    }

    @Test
    void retriesStopAfter100Attempts() {
        var channel = new ScriptedChannel();
        for (int i = 0; i < 200; i++) {
            channel.failures.add(new ScriptedChannel.Failure(Status.UNAVAILABLE, true));
        }
        var kv = KV.over(new RemoteKV(unreachableClient().invokerFor(channel, CallOptions.DEFAULT)));
        assertThatThrownBy(() -> kv.get("k")).isInstanceOf(ConnectionException.class);
        assertThat(channel.callCount).hasValue(100);
    }
}
