package dev.cetera.node.lease;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.lease.Lessor;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;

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

    /// Reports a lease's remaining TTL by the leader's clock.
    public void timeToLive(LeaseTimeToLiveRequest request, Callback<LeaseTimeToLiveResponse> callback) {
        if (lessor.isPrimary()) {
            callback.onSuccess(localTimeToLive(request));
        } else {
            forwarder.forward(new LeaderForwarder.Request<>(
                    leader -> peerClient.timeToLive(leader, request),
                    () -> timeToLive(request, callback),
                    callback,
                    time.nanos() + timeoutNanos));
        }
    }

    /// Returns this member's local view of a lease. The remaining TTL is unbounded unless this member is the primary.
    public LeaseTimeToLiveResponse localTimeToLive(LeaseTimeToLiveRequest request) {
        long now = time.nanos();
        var ttl = request.getKeys()
                ? lessor.timeToLiveWithKeys(request.getID(), now)
                : lessor.timeToLive(request.getID(), now);
        var response = LeaseTimeToLiveResponse.newBuilder()
                .setID(request.getID())
                .setTTL(ttl.remainingSeconds())
                .setGrantedTTL(ttl.grantedSeconds());
        ttl.keys().forEach(key -> response.addKeys(ByteString.copyFrom(key)));
        return response.build();
    }
}
