package dev.cetera.lab.fuzz;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.apply.ApplyResult;
import dev.cetera.apply.DeferredResponse;
import dev.cetera.apply.RangeRequests;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Counter;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeBatch;
import dev.cetera.node.Availability;
import dev.cetera.node.Callback;
import dev.cetera.node.MemberHealth;
import dev.cetera.node.Node;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.StreamedResponse;
import dev.cetera.raft.EntryType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A member without raft, for fuzzing gRPC services and HTTP handlers. It applies proposals immediately, and rejects
/// any request that it cannot serve locally. Not thread-safe.
final class FakeMember implements InvocationHandler {
    private final @Nullable StateMachineFixture stateMachineFixture;

    private FakeMember(@Nullable StateMachineFixture stateMachineFixture) {
        this.stateMachineFixture = stateMachineFixture;
    }

    /// Returns a node backed by `stateMachineFixture`. If that is null, the node rejects requests instead of
    /// applying them.
    static Node of(@Nullable StateMachineFixture stateMachineFixture) {
        return (Node) Proxy.newProxyInstance(
                Node.class.getClassLoader(), new Class<?>[] {Node.class}, new FakeMember(stateMachineFixture));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws IOException {
        if (method.getDeclaringClass() == Object.class) {
            return method.getName().equals("hashCode") ? 1 : "a member";
        }
        if (method.getReturnType() == Node.class) {
            return proxy; // the same node for every caller
        }
        if (method.getReturnType() == Availability.class) {
            return new Availability(TimeSource.system(), 0, Runnable::run, new Counter());
        }
        if (method.getReturnType() == MemberHealth.class) {
            return new MemberHealth(TimeSource.system(), 0);
        }
        if (method.getName().equals("isAuthEnabled")) {
            return false;
        }
        if (method.getName().equals("divergence")) {
            return null;
        }
        if (arguments != null && arguments[arguments.length - 1] instanceof Callback<?>) {
            respond(method.getName(), arguments);
            return null;
        }
        return defaultValue(method.getReturnType());
    }

    private @Nullable Object defaultValue(Class<?> type) {
        if (type == boolean.class) {
            return true;
        }
        if (type == long.class) {
            return stateMachineFixture == null
                    ? 1L
                    : stateMachineFixture.machine().store().view().revision();
        }
        if (type == String.class) {
            return "3.3.0";
        }
        if (type == List.class) {
            return List.of();
        }
        return type == dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse.class
                ? dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse.getDefaultInstance()
                : null;
    }

    @SuppressWarnings("unchecked") // the called method's signature fixes the response type
    private void respond(String method, Object[] arguments) throws IOException {
        var callback = (Callback<Object>) arguments[arguments.length - 1];
        if (method.equals("awaitApplied") || method.equals("linearize") || method.equals("renewAsPrimary")) {
            callback.onSuccess(7L);
            return;
        }
        var fixture = stateMachineFixture;
        var request = InternalRaftRequest.newBuilder().setID(9);
        switch (fixture == null ? null : arguments[0]) {
            case RangeRequest range -> range(java.util.Objects.requireNonNull(fixture), range, callback);
            case TxnRequest txn
            when isReadOnly(txn) ->
                complete(java.util.Objects.requireNonNull(fixture).machine().read(txn), callback);
            case TxnRequest txn -> propose(request.setTxn(txn), callback);
            case PutRequest put -> propose(request.setPut(put), callback);
            case DeleteRangeRequest delete -> propose(request.setDeleteRange(delete), callback);
            case CompactionRequest compact -> propose(request.setCompaction(compact), callback);
            case LeaseGrantRequest grant -> propose(request.setLeaseGrant(grant), callback);
            case LeaseRevokeRequest revoke -> propose(request.setLeaseRevoke(revoke), callback);
            case AlarmRequest alarm -> propose(request.setAlarm(alarm), callback);
            case null, default -> callback.onError(Refusal.STOPPED);
        }
    }

    private static boolean isReadOnly(TxnRequest txn) {
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .allMatch(RequestOp::hasRequestRange);
    }

    private static void range(StateMachineFixture fixture, RangeRequest request, Callback<Object> callback)
            throws IOException {
        switch (fixture.machine().read(RangeRequests.spec(request))) {
            case Outcome.Success<RangeBatch.Result>(var result) ->
                callback.onSuccess(
                        new RawRangeResponse(result.revision(), result.kvs(), result.more(), result.count()));
            case Outcome.Refused<RangeBatch.Result>(var reason) -> callback.onError(reason);
        }
    }

    private static void complete(Outcome<?> outcome, Callback<Object> callback) throws IOException {
        switch (outcome) {
            case Outcome.Success<?>(DeferredResponse deferred) ->
                callback.onSuccess(StreamedResponse.complete(deferred.readAll()));
            case Outcome.Success<?>(TxnResponse txn) -> callback.onSuccess(StreamedResponse.complete(txn));
            case Outcome.Success<?>(DeleteRangeResponse delete) ->
                callback.onSuccess(StreamedResponse.complete(delete));
            case Outcome.Success<?>(var response) -> callback.onSuccess(response);
            case Outcome.Refused<?>(var reason) -> callback.onError(reason);
        }
    }

    /// Applies a request. Every member must be able to apply whatever passed validation, so an error here would
    /// stop a whole cluster.
    private void propose(InternalRaftRequest.Builder request, Callback<Object> callback) throws IOException {
        ApplyResult applied;
        try {
            applied = java.util.Objects.requireNonNull(stateMachineFixture)
                    .apply(EntryType.NORMAL, request.build().toByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException("a client's request would stop all members", e);
        }
        var outcome = switch (applied) {
            case ApplyResult.Request result -> result.outcome();
            case ApplyResult.Compacting result -> result.outcome();
            case ApplyResult.LeaseRevoked result -> result.outcome();
            case ApplyResult.AuthRequest result -> result.outcome();
            default -> throw new AssertionError("a request was applied as " + applied);
        };
        complete(outcome, callback);
    }

    @Override
    public String toString() {
        return "FakeMember" + Arrays.asList(stateMachineFixture);
    }
}
