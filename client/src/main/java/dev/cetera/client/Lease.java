package dev.cetera.client;

import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseStatus;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.client.call.RetryPolicy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// The Lease service. Keys attached to a lease are deleted when it is revoked or expires. Methods block, like those of
/// [KV].
public final class Lease {
    private final CallInvoker calls;
    private final KeepAliveManager keepAlives;

    Lease(CallInvoker calls, KeepAliveManager keepAlives) {
        this.calls = calls;
        this.keepAlives = keepAlives;
    }

    /// The response to a lease grant.
    ///
    /// @param ttl the granted TTL in seconds, which may exceed the requested one
    /// @param askedNanos [System#nanoTime] before the request was sent; the lease lives for at least `ttl` from
    ///     then
    public record GrantResponse(Header header, long id, long ttl, long askedNanos) {}

    /// The response to a revocation: the lease and its keys have been deleted.
    public record RevokeResponse(Header header) {}

    /// The remaining lifetime of a lease.
    ///
    /// @param ttl the remaining seconds; -1 if the lease does not exist
    /// @param grantedTtl the granted TTL in seconds
    /// @param keys the attached keys, if requested
    public record TimeToLiveResponse(Header header, long id, long ttl, long grantedTtl, List<Key> keys) {
        public TimeToLiveResponse {
            keys = List.copyOf(keys);
        }

        /// Returns whether the lease no longer exists.
        public boolean expired() {
            return ttl < 0;
        }
    }

    /// The IDs of all leases in the cluster.
    public record LeasesResponse(Header header, List<Long> ids) {
        public LeasesResponse {
            ids = List.copyOf(ids);
        }
    }

    /// The response to a lease renewal.
    ///
    /// @param ttl the TTL in seconds, counted from when the renewal was requested
    public record KeepAliveResponse(Header header, long id, long ttl) {}

    /// Whether a time-to-live response lists the keys attached to the lease.
    public enum Keys {
        LEFT_OUT,
        LISTED
    }

    /// Returns the asynchronous form of this service.
    public Async async() {
        return new Async();
    }

    /// Returns a view that applies `timeout` to each call.
    public Lease within(Duration timeout) {
        return new Lease(calls.within(timeout), keepAlives);
    }

    /// Returns a view that lists only the keys below a prefix, without it; see [Client#namespaced(Key)].
    public Lease namespaced(Key prefix) {
        return new Lease(calls.namespaced(prefix), keepAlives);
    }

    /// Grants a lease with an ID that the server chooses.
    ///
    /// @param ttl at least one second; rounded up to whole seconds
    public GrantResponse grant(Duration ttl) {
        return CallInvoker.await(async().grant(ttl));
    }

    /// Grants a lease with the given ID.
    ///
    /// @param id not 0; the request fails if a lease with this ID exists
    public GrantResponse grant(Duration ttl, long id) {
        return CallInvoker.await(async().grant(ttl, id));
    }

    /// Revokes a lease, which deletes its attached keys.
    public RevokeResponse revoke(long id) {
        return CallInvoker.await(async().revoke(id));
    }

    /// Returns the remaining TTL of a lease, without its keys.
    public TimeToLiveResponse timeToLive(long id) {
        return timeToLive(id, Keys.LEFT_OUT);
    }

    /// Returns the remaining TTL of a lease, and optionally its attached keys.
    public TimeToLiveResponse timeToLive(long id, Keys keys) {
        return CallInvoker.await(async().timeToLive(id, keys));
    }

    /// Lists all leases.
    public LeasesResponse leases() {
        return CallInvoker.await(async().leases());
    }

    /// Renews a lease once. Fails with "requested lease not found" if the lease no longer exists.
    public KeepAliveResponse keepAliveOnce(long id) {
        return CallInvoker.await(async().keepAliveOnce(id));
    }

    /// Renews a lease until the handle is closed or the lease is lost. The grant response supplies the start of the
    /// lease's lifetime, so that its loss is detected even if no renewal ever succeeds.
    public KeepAlive keepAlive(GrantResponse grant, LeaseListener listener) {
        return keepAlive(grant, listener, keepAlives.listenerExecutor());
    }

    /// The same with another executor for the listener than the client's configured one. `Runnable::run` selects the
    /// client's own threads.
    public KeepAlive keepAlive(GrantResponse grant, LeaseListener listener, Executor executor) {
        return keepAlives.keepAlive(grant, listener, executor);
    }

    /// Keeps alive a lease that was granted elsewhere. Its remaining TTL is unknown until the first renewal.
    public KeepAlive keepAlive(long id, LeaseListener listener) {
        return keepAlive(id, listener, keepAlives.listenerExecutor());
    }

    /// The same with another executor for the listener; see [#keepAlive(GrantResponse, LeaseListener, Executor)].
    public KeepAlive keepAlive(long id, LeaseListener listener, Executor executor) {
        return keepAlives.keepAlive(id, listener, executor);
    }

    /// Grants a lease and keeps it alive.
    public KeepAlive hold(Duration ttl, LeaseListener listener) {
        return keepAlive(grant(ttl), listener);
    }

    /// The asynchronous form of [Lease].
    public final class Async {
        private Async() {}

        /// The asynchronous form of [Lease#grant(Duration)].
        public CompletableFuture<GrantResponse> grant(Duration ttl) {
            return grant(ttl, 0);
        }

        /// The asynchronous form of [Lease#grant(Duration, long)].
        public CompletableFuture<GrantResponse> grant(Duration ttl, long id) {
            var request = LeaseGrantRequest.newBuilder()
                    .setTTL(ttl.getSeconds() + (ttl.getNano() > 0 ? 1 : 0))
                    .setID(id)
                    .build();
            // If the response is lost, a retry leaves an unused lease, which expires. With a fixed ID, however, the
            // retry would be rejected because the first attempt created the lease.
            return calls.callTimed(
                    LeaseGrpc.getLeaseGrantMethod(),
                    request,
                    id == 0 ? RetryPolicy.ALWAYS : RetryPolicy.IF_NOT_SENT,
                    (response, sentNanos) -> new GrantResponse(
                            Protos.header(response.getHeader()), response.getID(), response.getTTL(), sentNanos));
        }

        /// The asynchronous form of [Lease#revoke].
        public CompletableFuture<RevokeResponse> revoke(long id) {
            return calls.call(
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder().setID(id).build(),
                    RetryPolicy.ALWAYS,
                    response -> new RevokeResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Lease#timeToLive(long, Keys)].
        public CompletableFuture<TimeToLiveResponse> timeToLive(long id, Keys keys) {
            return calls.call(
                    LeaseGrpc.getLeaseTimeToLiveMethod(),
                    LeaseTimeToLiveRequest.newBuilder()
                            .setID(id)
                            .setKeys(keys == Keys.LISTED)
                            .build(),
                    RetryPolicy.ALWAYS,
                    response -> new TimeToLiveResponse(
                            Protos.header(response.getHeader()),
                            response.getID(),
                            response.getTTL(),
                            response.getGrantedTTL(),
                            calls.namespace()
                                    .inner(response.getKeysList().stream()
                                            .map(Key::new)
                                            .toList())));
        }

        /// The asynchronous form of [Lease#leases].
        public CompletableFuture<LeasesResponse> leases() {
            return calls.call(
                    LeaseGrpc.getLeaseLeasesMethod(),
                    LeaseLeasesRequest.getDefaultInstance(),
                    RetryPolicy.ALWAYS,
                    response -> new LeasesResponse(
                            Protos.header(response.getHeader()),
                            response.getLeasesList().stream()
                                    .map(LeaseStatus::getID)
                                    .toList()));
        }

        /// The asynchronous form of [Lease#keepAliveOnce].
        public CompletableFuture<KeepAliveResponse> keepAliveOnce(long id) {
            return new KeepAliveOnce(calls, id).start();
        }
    }
}
