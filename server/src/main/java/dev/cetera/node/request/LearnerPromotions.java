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
        this.transport = environment.link();
        this.metrics = environment.metrics();
        this.requests = requests;
    }

    /// Promotes a learner locally or on the leader.
    ///
    /// @param token the client's token, sent with a forwarded request
    /// @param callback receives the members after the promotion
    void promote(Authorizer authorizer, long learner, @Nullable String token, Callback<List<Member>> callback) {
        if (isSupported(callback)) {
            route(authorizer, learner, token, time.nanos() + state.config().requestTimeoutNanos(), callback);
        }
    }

    private void route(
            Authorizer authorizer,
            long learner,
            @Nullable String token,
            long deadlineNanos,
            Callback<List<Member>> callback) {
        Runnable here = () -> promoteAsLeader(authorizer, learner, new Callback<>() {
            @Override
            public void done(List<Member> members) {
                callback.done(members);
            }

            @Override
            public void refused(Refusal why) {
                if (why == Refusal.NOT_LEADER) {
                    route(authorizer, learner, token, deadlineNanos, callback);
                } else {
                    callback.refused(why);
                }
            }
        });
        Callback<Outcome<List<Member>>> forwarded = Callback.onTheWayTo(callback, outcome -> {
            switch (outcome) {
                case Outcome.Done<List<Member>>(var members) -> callback.done(members);
                case Outcome.Refused<List<Member>>(var why) -> callback.refused(why);
            }
        });
        leaderForwarder.ask(new LeaderForwarder.Request<>(
                leader -> forward(leader, learner, token), here, forwarded, deadlineNanos));
    }

    /// Forwards a promotion. Completes normally with the leader's decision, and exceptionally if the request should
    /// be retried.
    private CompletableFuture<Outcome<List<Member>>> forward(Member leader, long learner, @Nullable String token) {
        return peerClient.promote(leader, learner, token).handle((members, failure) -> {
            if (failure == null) {
                return new Outcome.Done<>(members);
            }
            var why = PeerException.of(failure).refusal();
            if (why == null || !PeerClient.PROMOTION_REFUSALS.contains(why)) {
                throw new CompletionException(PeerException.of(failure));
            }
            return new Outcome.Refused<>(why);
        });
    }

    /// Promotes a learner if this member is the leader.
    ///
    /// @param callback receives the members after the promotion; fails with `NOT_LEADER` on a follower
    void promoteAsLeader(Authorizer authorizer, long learner, Callback<List<Member>> callback) {
        if (!isSupported(callback)) {
            return;
        }
        if (state.status().role() != Role.LEADER) {
            callback.refused(Refusal.NOT_LEADER);
            return;
        }
        var counted = counting(callback);
        requests.authorizeLinearizable(authorizer, Authorization::root, counted, _ -> {
            var why = check(learner);
            if (why == null) {
                proposer.promote(learner, MemberRequests.applied(counted, now -> counted.done(now.members())));
            } else {
                counted.refused(why);
            }
        });
    }

    private boolean isSupported(Callback<?> callback) {
        var why = new Capabilities(state.usableVersion()).refusesLearners();
        if (why != null) {
            callback.refused(why);
        }
        return why == null;
    }

    private @Nullable Refusal check(long learner) {
        var now = state.membership();
        if (!now.isLearner(learner)) {
            return now.member(learner) == null ? Refusal.MEMBER_NOT_FOUND : Refusal.MEMBER_NOT_LEARNER;
        }
        return state.config().clustering().caution() == Caution.STRICT
                ? new StrictReconfigCheck(now, state.memberId(), transport::activeSince, time.nanos()).promote(learner)
                : null;
    }

    private <T> Callback<T> counting(Callback<T> callback) {
        return new Callback<>() {
            @Override
            public void done(T value) {
                metrics.learners.promotions.increment();
                callback.done(value);
            }

            @Override
            public void refused(Refusal why) {
                if (why != Refusal.NOT_LEADER) {
                    metrics.learners.promotionFailed(why.text());
                }
                callback.refused(why);
            }
        };
    }
}
