package dev.cetera.lab.sim;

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
    private static final List<FieldDescriptor> ADMINISTRATION = InternalRaftRequest.getDescriptor().getFields().stream()
            .filter(field ->
                    field.getName().startsWith("auth_") && !field.getName().equals("auth_status"))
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
            watch(user);
            renew(user);
            administer(user);
            requestLeaseKeys(user);
        }
    }

    /// Probes watch permission on ranges derived from the granted ones.
    private void watch(String user) {
        var node = host.desk().as(new Caller.User(user));
        for (var permissions : authModel.roles().values()) {
            for (var permission : permissions) {
                for (var end : List.of(permission.getRangeEnd(), ByteString.EMPTY, NO_END)) {
                    boolean allowed = node.mayWatch(permission.getKey().toByteArray(), end.toByteArray()) == null;
                    compare(
                            allowed,
                            authModel.mayWatch(user, permission.getKey(), end),
                            user,
                            () -> "watch from " + permission.getKey().toStringUtf8() + " to '" + end.toStringUtf8()
                                    + "'");
                }
            }
        }
    }

    /// Checks that a user may renew exactly the leases that it may revoke.
    private void renew(String user) {
        var authorization = authorization(user);
        for (long lease : leases) {
            var end = request(user)
                    .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease))
                    .build();
            compare(
                    authorization.leaseRenew(lease) == null,
                    authModel.allows(
                            end, this::attached, host.state().membership().version()),
                    user,
                    () -> "keep alive lease " + lease);
        }
    }

    private void administer(String user) {
        var authorization = authorization(user);
        for (var kind : ADMINISTRATION) {
            var empty = request(user);
            var request =
                    empty.setField(kind, empty.newBuilderForField(kind).build()).build();
            compare(
                    authorization.request(request) == null,
                    authModel.allows(
                            request, this::attached, host.state().membership().version()),
                    user,
                    () -> "request " + kind.getName());
        }
    }

    /// Requests a lease's keys, but only from the primary lessor, which does not need to forward the request.
    private void requestLeaseKeys(String user) {
        var leased = keys.stream().filter(kv -> kv.getLease() != 0).findFirst();
        if (leased.isEmpty()
                || !authModel.enabled()
                || !host.engine().machine().leases().isPrimary()) {
            return;
        }
        var node = host.desk().as(new Caller.User(user));
        var request = LeaseTimeToLiveRequest.newBuilder()
                .setID(leased.get().getLease())
                .setKeys(true)
                .build();
        node.leaseTimeToLive(request, new Callback<>() {
            @Override
            public void done(StreamedResponse<LeaseTimeToLiveResponse> response) {
                var rest = response.rest();
                if (rest == null) {
                    check(response.message());
                } else {
                    rest.all(Callback.onTheWayTo(
                            this, keys -> check(response.outline().fill(keys))));
                }
            }

            private void check(LeaseTimeToLiveResponse response) {
                // Check against the permissions at response time, which may have changed since the request.
                for (var key : response.getKeysList()) {
                    ReferenceLog.check(
                            node.mayWatch(key.toByteArray(), new byte[0]) == null,
                            () -> host + " shows " + user + " the leased key " + key.toStringUtf8());
                }
            }

            @Override
            public void refused(Refusal why) {}
        });
    }

    private Authorization authorization(String user) {
        var machine = host.engine().machine();
        var authSnapshot = machine.accounts().now();
        return Authorization.door(
                authSnapshot,
                new Caller.User(user).under(authSnapshot),
                machine.leases()::nextKey,
                machine.members().now().version());
    }

    private InternalRaftRequest.Builder request(String user) {
        return InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setUsername(user).setAuthRevision(authModel.revision()));
    }

    private List<ByteString> attached(long lease) {
        return keys.stream()
                .filter(kv -> kv.getLease() == lease)
                .map(KeyValue::getKey)
                .toList();
    }

    private void compare(boolean allowed, boolean expected, String user, Supplier<String> what) {
        ReferenceLog.check(
                allowed == expected,
                () -> host + (allowed ? " lets " : " forbids ") + user + " " + what.get() + " under " + authModel);
    }
}
