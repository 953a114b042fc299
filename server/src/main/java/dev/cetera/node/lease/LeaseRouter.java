package dev.cetera.node.lease;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.lease.Lessor;
import dev.cetera.lease.TimeToLive;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Serves lease renewals and TTL queries on any member. Only the leader tracks the remaining TTL, so other members
/// forward these requests to it.
///
/// A follower gets only the TTL from the leader, and streams the keys from its own index after a linearizable read.
///
/// Thread-safe: has no state of its own.
public final class LeaseRouter {
    private final LeaseRenewer renewer;
    private final LeaderForwarder forwarder;
    private final Lessor lessor;
    private final PeerClient peerClient;
    private final TimeSource time;
    private final long timeoutNanos;

    public LeaseRouter(
            LeaseRenewer renewer,
            LeaderForwarder forwarder,
            Lessor lessor,
            PeerClient peerClient,
            TimeSource time,
            MemberConfig config) {
        this.renewer = renewer;
        this.forwarder = forwarder;
        this.lessor = lessor;
        this.peerClient = peerClient;
        this.time = time;
        this.timeoutNanos = config.requestTimeoutNanos();
    }

    /// Renews a lease locally or on the leader.
    ///
    /// @param callback receives the remaining TTL in seconds, or 0 if the lease does not exist
    public void renew(long leaseId, Callback<Long> callback) {
        renew(leaseId, callback, time.nanos() + timeoutNanos);
    }

    private void renew(long leaseId, Callback<Long> callback, long deadlineNanos) {
        var forwardRequest = new LeaderForwarder.Request<>(
                leader -> peerClient.renew(leader, leaseId, forwarder.term()),
                () -> renew(leaseId, callback, deadlineNanos),
                callback,
                deadlineNanos);
        var localCallback = new Callback<Long>() {
            @Override
            public void onSuccess(Long ttlSeconds) {
                callback.onSuccess(ttlSeconds);
            }

            @Override
            public void onError(Refusal refusal) {
                if (refusal == Refusal.NOT_LEADER) {
                    forwarder.forward(forwardRequest);
                } else {
                    callback.onError(refusal);
                }
            }
        };
        renewer.renew(leaseId, localCallback, deadlineNanos);
    }

    /// See [LeaseRenewer#isPrimary].
    public boolean isPrimary() {
        return renewer.isPrimary();
    }

    /// Reports a lease's remaining TTL by the leader's clock.
    public void timeToLive(LeaseTimeToLiveRequest request, Callback<LeaseTimeToLiveResponse> callback) {
        timeToLive(request, callback, time.nanos() + timeoutNanos);
    }

    private void timeToLive(
            LeaseTimeToLiveRequest request, Callback<LeaseTimeToLiveResponse> callback, long deadlineNanos) {
        var response = readAsPrimary(request);
        if (response != null) {
            callback.onSuccess(response);
        } else {
            forwarder.forward(new LeaderForwarder.Request<>(
                    leader -> peerClient.timeToLive(leader, request).thenCompose(LeaseRouter::rejectIfDemoted),
                    () -> timeToLive(request, callback, deadlineNanos),
                    callback,
                    deadlineNanos));
        }
    }

    /// A former leader of an old etcd release responds although it no longer counts down.
    private static CompletableFuture<LeaseTimeToLiveResponse> rejectIfDemoted(LeaseTimeToLiveResponse response) {
        return response.getTTL() == TimeToLive.FOREVER_SECONDS
                ? CompletableFuture.failedFuture(new PeerException("not a primary lessor"))
                : CompletableFuture.completedFuture(response);
    }

    /// Reports a lease to a member that has forwarded the request.
    ///
    /// @param callback fails with `NOT_LEADER` if this member is not the primary
    public void localTimeToLive(LeaseTimeToLiveRequest request, Callback<LeaseTimeToLiveResponse> callback) {
        var response = readAsPrimary(request);
        if (response != null) {
            callback.onSuccess(response);
        } else {
            callback.onError(Refusal.NOT_LEADER);
        }
    }

    /// Returns null unless this member is the primary. Any other has no deadlines, and may lack the lease.
    private @Nullable LeaseTimeToLiveResponse readAsPrimary(LeaseTimeToLiveRequest request) {
        if (!isPrimary()) {
            return null;
        }
        long now = time.nanos();
        var ttl = request.getKeys()
                ? lessor.timeToLiveWithKeys(request.getID(), now)
                : lessor.timeToLive(request.getID(), now);
        if (ttl.remainingSeconds() == TimeToLive.FOREVER_SECONDS) {
            return null; // demoted since the check above
        }
        var response = LeaseTimeToLiveResponse.newBuilder()
                .setID(request.getID())
                .setTTL(ttl.remainingSeconds())
                .setGrantedTTL(ttl.grantedSeconds());
        ttl.keys().forEach(key -> response.addKeys(ByteString.copyFrom(key)));
        return response.build();
    }
}
