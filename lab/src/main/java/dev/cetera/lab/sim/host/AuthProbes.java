package dev.cetera.lab.sim.host;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.RequestHeader;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.auth.Authorization;
import dev.cetera.lab.model.AuthModel;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.StreamedResponse;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/// Sends requests to a member as each user, to check what the log cannot show: that authorized users are admitted to
/// operations that bypass the log, and that other users are denied operations that the workload only attempts with
/// permission. Confined to the simulation thread.
final class AuthProbes {
    /// The `range_end` that means "unbounded".
    private static final ByteString NO_END = ByteString.copyFrom(new byte[] {0});

    /// The auth requests other than Authenticate and AuthStatus.
    private static final List<FieldDescriptor> ADMIN_REQUEST_FIELDS =
            InternalRaftRequest.getDescriptor().getFields().stream()
                    .filter(field -> field.getName().startsWith("auth_")
                            && !field.getName().equals("auth_status"))
                    .toList();

    private final Host host;
    private final AuthModel authModel;
    private final Set<Long> leases;
    private final Collection<KeyValue> keys;

    /// Creates probes for the member's current state.
    ///
    /// @param authModel the expected auth state
    /// @param keys the expected key-values, sorted by key
    AuthProbes(Host host, AuthModel authModel, Set<Long> leases, Collection<KeyValue> keys) {
        this.host = host;
        this.authModel = authModel;
        this.leases = leases;
        this.keys = keys;
    }

    void run() {
        for (var user : authModel.users().keySet()) {
            probeWatch(user);
            probeLeaseRenew(user);
            probeAdminRequests(user);
            requestLeaseKeys(user);
        }
    }

    /// Probes watch permission on ranges derived from the granted ones.
    private void probeWatch(String user) {
        var node = host.node().asCaller(new Caller.User(user));
        for (var permissions : authModel.roles().values()) {
            for (var permission : permissions) {
                for (var rangeEnd : List.of(permission.getRangeEnd(), ByteString.EMPTY, NO_END)) {
                    boolean allowed =
                            node.checkWatchPermission(permission.getKey().toByteArray(), rangeEnd.toByteArray())
                                    == null;
                    checkDecision(
                            allowed,
                            authModel.mayWatch(user, permission.getKey(), rangeEnd),
                            user,
                            () -> "watch from " + permission.getKey().toStringUtf8() + " to '" + rangeEnd.toStringUtf8()
                                    + "'");
                }
            }
        }
    }

    /// Checks that a user may renew exactly the leases that it may revoke.
    private void probeLeaseRenew(String user) {
        var authorization = authorization(user);
        for (long lease : leases) {
            var revoke = newRequest(user)
                    .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease))
                    .build();
            checkDecision(
                    authorization.checkLeaseRenew(lease) == null,
                    authModel.allows(
                            revoke,
                            this::attachedKeys,
                            host.state().membership().version()),
                    user,
                    () -> "keep alive lease " + lease);
        }
    }

    private void probeAdminRequests(String user) {
        var authorization = authorization(user);
        for (var kind : ADMIN_REQUEST_FIELDS) {
            var empty = newRequest(user);
            var request =
                    empty.setField(kind, empty.newBuilderForField(kind).build()).build();
            checkDecision(
                    authorization.checkRequest(request) == null,
                    authModel.allows(
                            request,
                            this::attachedKeys,
                            host.state().membership().version()),
                    user,
                    () -> "request " + kind.getName());
        }
    }

    /// Requests a lease's keys, but only from the primary lessor, which does not need to forward the request.
    private void requestLeaseKeys(String user) {
        var leased = keys.stream().filter(kv -> kv.getLease() != 0).findFirst();
        if (leased.isEmpty()
                || !authModel.enabled()
                || !host.engine().machine().lessor().isPrimary()) {
            return;
        }
        var node = host.node().asCaller(new Caller.User(user));
        var request = LeaseTimeToLiveRequest.newBuilder()
                .setID(leased.get().getLease())
                .setKeys(true)
                .build();
        node.leaseTimeToLive(request, new Callback<>() {
            @Override
            public void onSuccess(StreamedResponse<LeaseTimeToLiveResponse> response) {
                var remainingKeys = response.stream();
                if (remainingKeys == null) {
                    check(response.message());
                } else {
                    remainingKeys.readAll(Callback.andThen(
                            this, keys -> check(response.outline().fill(keys))));
                }
            }

            private void check(LeaseTimeToLiveResponse response) {
                // Check against the permissions at response time, which may have changed since the request.
                for (var key : response.getKeysList()) {
                    ReferenceLog.check(
                            node.checkWatchPermission(key.toByteArray(), new byte[0]) == null,
                            () -> host + " shows " + user + " the leased key " + key.toStringUtf8());
                }
            }

            @Override
            public void onError(Refusal error) {}
        });
    }

    private Authorization authorization(String user) {
        var machine = host.engine().machine();
        var authSnapshot = machine.authStore().current();
        return Authorization.atAdmission(
                authSnapshot,
                new Caller.User(user).toAuthInfo(authSnapshot),
                machine.lessor()::nextKey,
                machine.members().current().version());
    }

    private InternalRaftRequest.Builder newRequest(String user) {
        return InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setUsername(user).setAuthRevision(authModel.revision()));
    }

    private List<ByteString> attachedKeys(long lease) {
        return keys.stream()
                .filter(kv -> kv.getLease() == lease)
                .map(KeyValue::getKey)
                .toList();
    }

    private void checkDecision(boolean allowed, boolean expected, String user, Supplier<String> operation) {
        ReferenceLog.check(
                allowed == expected,
                () -> host + (allowed ? " lets " : " forbids ") + user + " " + operation.get() + " under " + authModel);
    }
}
