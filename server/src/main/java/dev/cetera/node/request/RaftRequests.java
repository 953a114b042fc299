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
                        callback, time, (success, nanos) -> metrics.requests.recordRequest(operation, success, nanos)));
    }

    private <T> void propose(
            Authorizer authorizer,
            InternalRaftRequest.Builder request,
            Class<T> type,
            int attemptsLeft,
            Callback<T> callback) {
        Function<Authorization, @Nullable Refusal> requirement = authorization -> authorization.checkRequest(request);
        Consumer<AuthSnapshot> action =
                authSnapshot -> proposeAuthorized(authSnapshot, authorizer, request, type, attemptsLeft, callback);
        if (Authorization.isCheckedAtApply(request)) {
            authorize(authorizer, requirement, callback, action);
        } else {
            // This request is not checked at apply time, so a revoked permission must be detected now.
            authorizeLinearizable(authorizer, requirement, callback, action);
        }
    }

    /// Proposes a membership change if the caller is root. A conf change carries no user and is not checked at
    /// apply time, so the check uses the up-to-date auth state.
    void reconfigure(Authorizer authorizer, LongFunction<ConfChange> change, Callback<ConfChangeResult> callback) {
        authorizeLinearizable(
                authorizer, Authorization::requireRoot, callback, _ -> proposer.reconfigure(change, callback));
    }

    /// Proposes an authorized request.
    ///
    /// @param authSnapshot the auth state under which the request was authorized
    private <T> void proposeAuthorized(
            AuthSnapshot authSnapshot,
            Authorizer authorizer,
            InternalRaftRequest.Builder request,
            Class<T> type,
            int attemptsLeft,
            Callback<T> callback) {
        var authInfo = authorizer.caller().toAuthInfo(authSnapshot);
        proposer.proposeRepeatable(request, authInfo, authorizer.origin().isCancelled(), new Callback<>() {
            @Override
            public void onSuccess(Outcome<?> outcome) {
                switch (outcome) {
                    case Outcome.Success<?>(var response) -> callback.onSuccess(type.cast(response));
                    case Outcome.Refused<?>(var refusal) -> {
                        if (refusal == Refusal.OLD_AUTH_REVISION && attemptsLeft > 1) {
                            // The request had no effect. Retry; this succeeds if the caller follows the current auth
                            // revision.
                            propose(authorizer, request, type, attemptsLeft - 1, callback);
                        } else {
                            callback.onError(refusal);
                        }
                    }
                }
            }

            @Override
            public void onError(Refusal refusal) {
                callback.onError(refusal);
            }
        });
    }

    /// Runs `action` if the caller is authorized. An acknowledged grant may not be applied locally yet, so a caller
    /// is denied only after a linearizable read.
    ///
    /// @param action receives the auth state under which the caller is authorized
    void authorize(
            Authorizer authorizer,
            Function<Authorization, @Nullable Refusal> requirement,
            Callback<?> callback,
            Consumer<AuthSnapshot> action) {
        var authSnapshot = authorizer.authSnapshot();
        if (authorizer.check(authSnapshot, requirement) == null) {
            action.accept(authSnapshot);
        } else {
            authorizeLinearizable(authorizer, requirement, callback, action);
        }
    }

    /// Performs a linearizable read, then runs `action` if the caller is authorized.
    void authorizeLinearizable(
            Authorizer authorizer,
            Function<Authorization, @Nullable Refusal> requirement,
            Callback<?> callback,
            Consumer<AuthSnapshot> action) {
        afterLinearization(callback, () -> {
            var authSnapshot = authorizer.authSnapshot();
            var refusal = authorizer.check(authSnapshot, requirement);
            if (refusal == null) {
                action.accept(authSnapshot);
            } else {
                callback.onError(refusal);
            }
        });
    }

    /// Runs `action` once every previously acknowledged write is readable locally.
    ///
    /// @param callback fails if the linearizable read fails
    void afterLinearization(Callback<?> callback, Runnable action) {
        var stageListener = StageListener.current();
        long startNanos = stageListener == null ? 0 : time.nanos();
        consensus.linearize(new Callback<>() {
            @Override
            public void onSuccess(Long index) {
                if (stageListener != null) {
                    stageListener.stageEnded("read index", startNanos, time.nanos());
                }
                action.run();
            }

            @Override
            public void onError(Refusal refusal) {
                callback.onError(refusal);
            }
        });
    }
}
