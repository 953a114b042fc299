package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.auth.Authorization;
import dev.cetera.cluster.Member;
import dev.cetera.config.Clustering.Caution;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.lease.LeaderForwarder;
import dev.cetera.node.raft.Capabilities;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Role;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/// Promotes learners. Only the leader knows how much of the log a learner has, so other members forward the request.
///
/// Thread-safe: stateless; no method blocks.
final class LearnerPromotions {
    private final MemberState state;
    private final Proposer proposer;
    private final LeaderForwarder leaderForwarder;
    private final TimeSource time;
    private final PeerClient peerClient;
    private final RaftTransport transport;
    private final Metrics metrics;
    private final RaftRequests requests;

    LearnerPromotions(
            MemberState state,
            Proposer proposer,
            LeaderForwarder leaderForwarder,
            NodeEnvironment environment,
            RaftRequests requests) {
        this.state = state;
        this.proposer = proposer;
        this.leaderForwarder = leaderForwarder;
        this.time = environment.time();
        this.peerClient = environment.peers();
        this.transport = environment.transport();
        this.metrics = environment.metrics();
        this.requests = requests;
    }

    /// Promotes a learner locally or on the leader.
    ///
    /// @param token the client's token, sent with a forwarded request
    /// @param callback receives the members after the promotion
    void promote(Authorizer authorizer, long learnerId, @Nullable String token, Callback<List<Member>> callback) {
        if (isSupported(callback)) {
            route(authorizer, learnerId, token, time.nanos() + state.config().requestTimeoutNanos(), callback);
        }
    }

    private void route(
            Authorizer authorizer,
            long learnerId,
            @Nullable String token,
            long deadlineNanos,
            Callback<List<Member>> callback) {
        Runnable localHandler = () -> promoteAsLeader(authorizer, learnerId, new Callback<>() {
            @Override
            public void onSuccess(List<Member> members) {
                callback.onSuccess(members);
            }

            @Override
            public void onError(Refusal refusal) {
                if (refusal == Refusal.NOT_LEADER) {
                    route(authorizer, learnerId, token, deadlineNanos, callback);
                } else {
                    callback.onError(refusal);
                }
            }
        });
        Callback<Outcome<List<Member>>> forwardedCallback = Callback.andThen(callback, outcome -> {
            switch (outcome) {
                case Outcome.Success<List<Member>>(var members) -> callback.onSuccess(members);
                case Outcome.Refused<List<Member>>(var refusal) -> callback.onError(refusal);
            }
        });
        leaderForwarder.forward(new LeaderForwarder.Request<>(
                leader -> forward(leader, learnerId, token), localHandler, forwardedCallback, deadlineNanos));
    }

    /// Forwards a promotion. Completes normally with the leader's decision, and exceptionally if the request should
    /// be retried.
    private CompletableFuture<Outcome<List<Member>>> forward(Member leader, long learnerId, @Nullable String token) {
        return peerClient.promote(leader, learnerId, token).handle((members, failure) -> {
            if (failure == null) {
                return new Outcome.Success<>(members);
            }
            var refusal = PeerException.of(failure).refusal();
            if (refusal == null || !PeerClient.PROMOTION_ERRORS.contains(refusal)) {
                throw new CompletionException(PeerException.of(failure));
            }
            return new Outcome.Refused<>(refusal);
        });
    }

    /// Promotes a learner if this member is the leader.
    ///
    /// @param callback receives the members after the promotion; fails with `NOT_LEADER` on a follower
    void promoteAsLeader(Authorizer authorizer, long learnerId, Callback<List<Member>> callback) {
        if (!isSupported(callback)) {
            return;
        }
        if (state.status().role() != Role.LEADER) {
            callback.onError(Refusal.NOT_LEADER);
            return;
        }
        var instrumented = withMetrics(callback);
        requests.authorizeLinearizable(authorizer, Authorization::requireRoot, instrumented, _ -> {
            var refusal = check(learnerId);
            if (refusal == null) {
                proposer.promote(
                        learnerId,
                        MemberRequests.confChangeCallback(
                                instrumented, membership -> instrumented.onSuccess(membership.members())));
            } else {
                instrumented.onError(refusal);
            }
        });
    }

    private boolean isSupported(Callback<?> callback) {
        var refusal = new Capabilities(state.usableVersion()).checkLearners();
        if (refusal != null) {
            callback.onError(refusal);
        }
        return refusal == null;
    }

    private @Nullable Refusal check(long learnerId) {
        var membership = state.membership();
        if (!membership.isLearner(learnerId)) {
            return membership.member(learnerId) == null ? Refusal.MEMBER_NOT_FOUND : Refusal.MEMBER_NOT_LEARNER;
        }
        return state.config().clustering().caution() == Caution.STRICT
                ? StrictReconfigCheck.of(state, transport, time.nanos()).checkPromote(learnerId)
                : null;
    }

    private <T> Callback<T> withMetrics(Callback<T> callback) {
        return new Callback<>() {
            @Override
            public void onSuccess(T value) {
                metrics.learners.promotions.increment();
                callback.onSuccess(value);
            }

            @Override
            public void onError(Refusal refusal) {
                if (refusal != Refusal.NOT_LEADER) {
                    metrics.learners.promotionFailed(refusal.text());
                }
                callback.onError(refusal);
            }
        };
    }
}
