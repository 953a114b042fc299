package dev.cetera.node.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.LeaseStatus;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.apply.ResponseOutline;
import dev.cetera.apply.StateMachine;
import dev.cetera.auth.Authorization;
import dev.cetera.mvcc.Attachments;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.SortMemory;
import dev.cetera.node.StreamedResponse;
import dev.cetera.node.lease.LeaseRouter;
import dev.cetera.node.spi.PeerClient;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.StreamSupport;

/// Handles lease requests. Thread-safe: stateless.
record LeaseRequests(
        StateMachine machine,
        LeaseRouter leaseRouter,
        SortMemory sortMemory,
        LongSupplier leaseIds,
        RaftRequests requests,
        PeerVersions peerVersions,
        BlockingExecutor executor) {
    /// The heap that a key of a response uses while that is built, excluding its bytes.
    private static final long LISTED_KEY_BYTES = 80;

    /// A key is in the list, in the message and in its encoding.
    private static final int LISTED_KEY_COPIES = 3;

    void grant(Authorizer authorizer, LeaseGrantRequest request, Callback<LeaseGrantResponse> callback) {
        var withId = request.getID() != 0
                ? request
                : request.toBuilder().setID(leaseIds.getAsLong()).build();
        var entry = InternalRaftRequest.newBuilder().setLeaseGrant(withId);
        if (withId.getID() > 0 && withId.getID() < Long.MAX_VALUE) {
            requests.propose(authorizer, entry, LeaseGrantResponse.class, callback);
        } else {
            requests.authorize(
                    authorizer,
                    authorization -> authorization.checkRequest(entry),
                    callback,
                    _ -> proposeIfIdSupported(authorizer, entry, callback));
        }
    }

    /// Proposes a grant unless a member would lose that lease ID on restart, and so keep the lease's keys after
    /// expiry. Only members that respond are considered; otherwise no such lease could be granted while a member is
    /// down.
    private void proposeIfIdSupported(
            Authorizer authorizer, InternalRaftRequest.Builder grant, Callback<LeaseGrantResponse> callback) {
        var _ = peerVersions.anyMatch(PeerClient.Versions::losesLeasesOnRestart).thenAccept(anyLosesLease -> {
            if (anyLosesLease) {
                callback.onError(Refusal.LEASE_ID_NEEDS_NEWER_MEMBERS);
            } else {
                requests.propose(authorizer, grant, LeaseGrantResponse.class, callback);
            }
        });
    }

    void revoke(Authorizer authorizer, LeaseRevokeRequest request, Callback<LeaseRevokeResponse> callback) {
        requests.propose(
                authorizer,
                InternalRaftRequest.newBuilder().setLeaseRevoke(request),
                LeaseRevokeResponse.class,
                callback);
    }

    /// Renews a lease, even for an unknown caller, which the service admits only below release 3.7. As in etcd,
    /// root's auth revision is not checked.
    void renew(Authorizer authorizer, long leaseId, Callback<LeaseKeepAliveResponse> callback) {
        if (authorizer.caller() instanceof Caller.Unknown) {
            renew(leaseId, callback);
        } else {
            requests.authorize(
                    authorizer,
                    authorization ->
                            authorization.requireRoot() == null ? null : authorization.checkLeaseRenew(leaseId),
                    callback,
                    _ -> renew(leaseId, callback));
        }
    }

    private void renew(long leaseId, Callback<LeaseKeepAliveResponse> callback) {
        var response = LeaseKeepAliveResponse.newBuilder()
                .setID(leaseId)
                .setHeader(ResponseHeader.newBuilder()
                        .setRevision(machine.store().view().revision()));
        leaseRouter.renew(
                leaseId,
                Callback.andThen(
                        callback,
                        ttlSeconds ->
                                callback.onSuccess(response.setTTL(ttlSeconds).build())));
    }

    /// Reports a lease's TTL, which only the leader knows. Its keys are replicated, so each member reads its own.
    void timeToLive(
            Authorizer authorizer,
            LeaseTimeToLiveRequest request,
            Callback<StreamedResponse<LeaseTimeToLiveResponse>> callback) {
        Callback<LeaseTimeToLiveResponse> ttlCallback = Callback.andThen(callback, response -> {
            Runnable addKeys = () -> executor.submit(callback, () -> addKeys(authorizer, response, callback));
            if (!request.getKeys() || response.getGrantedTTL() == 0) {
                callback.onSuccess(StreamedResponse.complete(response));
            } else if (leaseRouter.isPrimary()) {
                addKeys.run();
            } else {
                requests.afterLinearization(callback, addKeys);
            }
        });
        requests.authorize(
                authorizer,
                Authorization::requireUser,
                callback,
                _ -> leaseRouter.timeToLive(request.toBuilder().clearKeys().build(), ttlCallback));
    }

    /// Completes a response with the lease's keys, if the caller may read them all.
    private void addKeys(
            Authorizer authorizer,
            LeaseTimeToLiveResponse response,
            Callback<StreamedResponse<LeaseTimeToLiveResponse>> callback) {
        var store = machine.store();
        var lessor = machine.lessor();
        long id = response.getID();
        var grantRevision = lessor.grantRevision(id);
        var keys = grantRevision == null ? null : new LeaseKeys(store, executor, id, grantRevision);
        if (keys == null || !lessor.exists(id)) {
            callback.onSuccess(StreamedResponse.complete(
                    LeaseTimeToLiveResponse.newBuilder().setID(id).setTTL(-1).build()));
            return;
        }
        boolean streamed = keys.bytes() > store.limits().inlineRangeBytes();
        var builder = response.toBuilder();
        if (!streamed) {
            keys.forEach(key -> builder.addKeys(UnsafeByteOperations.unsafeWrap(key)));
        }
        if (keys.revision() < store.view().compactRevision()) {
            executor.submit(callback, () -> addKeys(authorizer, response, callback)); // the keys may be incomplete
            return;
        }
        var gap = new ResponseOutline.Gap(0, keys.kvCount(), keys.bytes());
        var result = streamed
                ? new StreamedResponse<>(new ResponseOutline<>(response, List.of(gap)), keys)
                : StreamedResponse.complete(builder.build());
        Iterable<byte[]> leasedKeys = streamed
                ? keys
                : builder.getKeysList().stream().map(ByteString::toByteArray).toList();
        requests.authorize(
                authorizer,
                authorization -> authorization.checkLeasedKeysReadable(leasedKeys),
                callback,
                _ -> callback.onSuccess(result));
    }

    /// Reports a lease to a peer, in one message. Only etcd members and older Cetera members request the keys.
    void localTimeToLive(LeaseTimeToLiveRequest request, Callback<LeaseTimeToLiveResponse> callback) {
        if (!request.getKeys()) {
            leaseRouter.localTimeToLive(request, callback);
            return;
        }
        executor.submit(callback, () -> {
            var size = new Attachments(machine.store()).size(request.getID());
            var grant = sortMemory.tryAcquireAll(size.keys() * LISTED_KEY_BYTES + size.keyBytes() * LISTED_KEY_COPIES);
            if (grant == null) {
                callback.onError(Refusal.ANSWER_TOO_LARGE);
                return;
            }
            try {
                leaseRouter.localTimeToLive(request, callback);
            } finally {
                grant.release().run();
            }
        });
    }

    /// Lists the leases on a worker, because the calling thread may be an event loop. There can be very many, and
    /// all are scanned even for an unauthorized caller.
    void list(Authorizer authorizer, Callback<LeaseLeasesResponse> callback) {
        executor.submit(callback, () -> listNow(authorizer, callback));
    }

    /// Lists the leases if the caller may read all their keys, because knowing a lease ID is enough to revoke it.
    private void listNow(Authorizer authorizer, Callback<LeaseLeasesResponse> callback) {
        var lessor = machine.lessor();
        authorizer.authorize(
                authorization -> authorization.checkLeasedKeysReadable(() -> lessor.list().stream()
                        .flatMap(id -> StreamSupport.stream(lessor.keys(id).spliterator(), false))
                        .iterator()),
                callback,
                () -> list(callback));
    }

    /// Builds one list at a time, because it takes about a third as much memory as the leases themselves.
    private synchronized void list(Callback<LeaseLeasesResponse> callback) {
        var response = LeaseLeasesResponse.newBuilder();
        for (long id : machine.lessor().list()) {
            response.addLeases(LeaseStatus.newBuilder().setID(id));
        }
        callback.onSuccess(response.build());
    }
}
