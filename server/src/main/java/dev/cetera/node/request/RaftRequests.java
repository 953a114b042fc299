package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.auth.Authorization;
import dev.cetera.entry.Operations;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Callback;
import dev.cetera.node.StageListener;
import dev.cetera.node.engine.Consensus;
import dev.cetera.node.raft.ConfChangeResult;
import dev.cetera.node.raft.Proposer;
import dev.cetera.raft.ConfChange;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Submits client requests to raft and returns typed responses. Thread-safe: stateless.
record RaftRequests(Proposer proposer, Consensus consensus, TimeSource time, Metrics metrics) {
    /// The maximum number of attempts for a request if the auth revision changes while it is in flight.
    private static final int MAX_ATTEMPTS = 5;

    /// Proposes a request if the caller is authorized.
    ///
    /// @param type the response type
    <T> void propose(Authorizer authorizer, InternalRaftRequest.Builder request, Class<T> type, Callback<T> callback) {
        var operation = Operations.name(request);
        propose(
                authorizer,
                request,
                type,
                MAX_ATTEMPTS,
                new TimedCallback<>(
                        callback, time, (success, nanos) -> metrics.requests.completed(operation, success, nanos)));
    }

    private <T> void propose(
            Authorizer authorizer,
            InternalRaftRequest.Builder request,
            Class<T> type,
            int tries,
            Callback<T> callback) {
        Function<Authorization, @Nullable Refusal> need = needs -> needs.request(request);
        Consumer<AuthSnapshot> then =
                authSnapshot -> proposeUnder(authSnapshot, authorizer, request, type, tries, callback);
        if (Authorization.isLookedAtInTheLog(request)) {
            enter(authorizer, need, callback, then);
        } else {
            // This request is not checked at apply time, so a revoked permission must be detected now.
            authorizeLinearizable(authorizer, need, callback, then);
        }
    }

    /// Proposes a membership change if the caller is root. A conf change carries no user and is not checked at
    /// apply time, so the check uses the up-to-date auth state.
    void reconfigure(Authorizer authorizer, LongFunction<ConfChange> change, Callback<ConfChangeResult> callback) {
        authorizeLinearizable(authorizer, Authorization::root, callback, _ -> proposer.reconfigure(change, callback));
    }

    /// Proposes an authorized request.
    ///
    /// @param authSnapshot the auth state under which the request was authorized
    private <T> void proposeUnder(
            AuthSnapshot authSnapshot,
            Authorizer authorizer,
            InternalRaftRequest.Builder request,
            Class<T> type,
            int tries,
            Callback<T> callback) {
        proposer.propose(request, authorizer.caller().under(authSnapshot), new Callback<>() {
            @Override
            public void done(Outcome<?> outcome) {
                switch (outcome) {
                    case Outcome.Done<?>(var response) -> callback.done(type.cast(response));
                    case Outcome.Refused<?>(var why) -> {
                        if (why == Refusal.OLD_AUTH_REVISION && tries > 1) {
                            // The request had no effect. Retry; this succeeds if the caller follows the current auth
                            // revision.
                            propose(authorizer, request, type, tries - 1, callback);
                        } else {
                            callback.refused(why);
                        }
                    }
                }
            }

            @Override
            public void refused(Refusal why) {
                callback.refused(why);
            }
        });
    }

    /// Runs `then` if the caller is authorized. An acknowledged grant may not be applied locally yet, so a caller
    /// is denied only after a linearizable read.
    ///
    /// @param then receives the auth state under which the caller is authorized
    void enter(
            Authorizer authorizer,
            Function<Authorization, @Nullable Refusal> need,
            Callback<?> callback,
            Consumer<AuthSnapshot> then) {
        var authSnapshot = authorizer.rights();
        if (authorizer.refuses(authSnapshot, need) == null) {
            then.accept(authSnapshot);
        } else {
            authorizeLinearizable(authorizer, need, callback, then);
        }
    }

    /// Performs a linearizable read, then runs `then` if the caller is authorized.
    void authorizeLinearizable(
            Authorizer authorizer,
            Function<Authorization, @Nullable Refusal> need,
            Callback<?> callback,
            Consumer<AuthSnapshot> then) {
        afterLinearization(callback, () -> {
            var authSnapshot = authorizer.rights();
            var why = authorizer.refuses(authSnapshot, need);
            if (why == null) {
                then.accept(authSnapshot);
            } else {
                callback.refused(why);
            }
        });
    }

    /// Runs `then` once every previously acknowledged write is readable locally.
    ///
    /// @param callback fails if the linearizable read fails
    void afterLinearization(Callback<?> callback, Runnable then) {
        var stages = StageListener.current();
        long startNanos = stages == null ? 0 : time.nanos();
        consensus.linearize(new Callback<>() {
            @Override
            public void done(Long index) {
                if (stages != null) {
                    stages.stageEnded("read index", startNanos, time.nanos());
                }
                then.run();
            }

            @Override
            public void refused(Refusal why) {
                callback.refused(why);
            }
        });
    }
}
