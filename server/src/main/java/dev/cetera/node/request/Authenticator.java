package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.InternalAuthenticateRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.auth.AuthInfo;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Availability;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.CallOrigin;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.engine.Consensus;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.task.BackgroundTasks;
import dev.cetera.token.SimpleTokenProvider;
import dev.cetera.token.TokenProvider;
import dev.cetera.version.Feature;
import java.util.function.Supplier;

/// Issues tokens for passwords and resolves tokens to users. A password check costs as much as hundreds of other
/// requests, so it runs on a small worker pool and is rejected when that pool's queue is full. The password never
/// leaves this member: the raft log records only who received a token.
///
/// Thread-safe: stateless.
final class Authenticator {
    /// The maximum number of password checks for one request. The check is repeated if the auth revision changes in
    /// the meantime; at a rate of change that exhausts this limit, clients are locked out anyway.
    private static final int MAX_ATTEMPTS = 10;

    private static final Log LOG = Log.of("auth");
    private static final Log SERVER_LOG = Log.of("etcdserver");

    private final MemberState state;
    private final Consensus consensus;
    private final Availability availability;
    private final Proposer proposer;
    private final BackgroundTasks tasks;
    private final Supplier<AuthSnapshot> authState;
    private final TokenProvider tokenProvider;
    private final PasswordHasher passwordHasher;
    private final BlockingExecutor executor;

    /// Creates the authenticator.
    ///
    /// @param executor the executor that checks passwords
    Authenticator(
            MemberState state,
            Consensus consensus,
            Availability availability,
            Proposer proposer,
            BackgroundTasks tasks,
            NodeEnvironment environment,
            BlockingExecutor executor) {
        this.state = state;
        this.consensus = consensus;
        this.availability = availability;
        this.proposer = proposer;
        this.tasks = tasks;
        this.authState = state.machine().authStore()::current;
        this.tokenProvider = environment.tokens();
        this.passwordHasher = environment.passwordHasher();
        this.executor = executor;
    }

    /// Resolves a token to its user. If the token names an index that this member has not applied, waits for that
    /// index.
    void resolveToken(String token, Callback<Caller> callback) {
        long index = tokenProvider.requiredIndex(token);
        if (index < 0) {
            handleInvalidToken(callback);
        } else if (index <= state.appliedIndex()) {
            readAtIndex(token, index, callback);
        } else {
            tasks.whenApplied(index, new Callback<>() {
                @Override
                public void onSuccess(Long appliedIndex) {
                    readAtIndex(token, index, callback);
                }

                @Override
                public void onError(Refusal refusal) {
                    rejectIfUncommitted(index, refusal, callback);
                }
            });
        }
    }

    /// Only the leader can show that an index does not exist, as in a token from before a restore.
    private void rejectIfUncommitted(long index, Refusal waitError, Callback<Caller> callback) {
        if (availability.state() != Availability.State.SERVING) {
            callback.onError(waitError);
            return;
        }
        consensus.confirmLeader(Callback.andThen(
                callback, commitIndex -> callback.onError(index > commitIndex ? Refusal.INVALID_TOKEN : waitError)));
    }

    /// A token's entry was committed before its client got it, so a linearizable read waits for that entry.
    private void readAtIndex(String token, long index, Callback<Caller> callback) {
        if (index == state.appliedIndex() && tokenProvider.mayNeedNextEntry(token)) {
            consensus.linearize(Callback.andThen(callback, _ -> readToken(token, callback)));
        } else {
            readToken(token, callback);
        }
    }

    private void readToken(String token, Callback<Caller> callback) {
        var claim = tokenProvider.verify(token);
        if (claim == null) {
            handleInvalidToken(callback);
        } else {
            callback.onSuccess(
                    claim.revision() == TokenProvider.ANY_REVISION
                            ? new Caller.User(claim.user())
                            : new Caller.UserAtRevision(claim.user(), claim.revision()));
        }
    }

    /// Clients keep sending their tokens after authentication has been disabled, which invalidates them.
    private void handleInvalidToken(Callback<Caller> callback) {
        if (!authState.get().isEnabled() && Feature.TOKEN_IGNORED_WITHOUT_AUTH.in(state.release())) {
            callback.onSuccess(new Caller.Anonymous());
        } else {
            callback.onError(Refusal.INVALID_TOKEN);
        }
    }

    void authenticate(AuthenticateRequest request, CallOrigin origin, Callback<AuthenticateResponse> callback) {
        var _ = state.peerReleases()
                .refresh()
                .thenRun(() -> consensus.linearize(
                        Callback.andThen(callback, _ -> checkPassword(request, origin, 1, callback))));
    }

    private void checkPassword(
            AuthenticateRequest request,
            CallOrigin origin,
            int attemptNumber,
            Callback<AuthenticateResponse> callback) {
        var authSnapshot = authState.get();
        if (!authSnapshot.isEnabled()) {
            callback.onError(Refusal.AUTH_NOT_ENABLED);
            return;
        }
        if (authSnapshot.hasNoPassword(request.getName())) {
            callback.onError(
                    Feature.USER_OPTIONS.in(state.usableVersion()) ? Refusal.NO_PASSWORD_USER : Refusal.AUTH_FAILED);
            return;
        }
        executor.submit(callback, () -> {
            if (origin.isCancelled().getAsBoolean()) {
                callback.onError(Refusal.TIMED_OUT); // its client has given up in the queue
                return;
            }
            var hash = authSnapshot.passwordHash(request.getName());
            if (hash == null) {
                // Takes as long as a check at the configured cost, so that timing does not reveal user names.
                var _ = passwordHasher.hash(request.getPassword());
            }
            if (hash == null || !passwordHasher.matches(hash, request.getPassword())) {
                var name = Log.sanitize(request.getName());
                LOG.notice("authentication failed, invalid password for user " + name);
                SERVER_LOG.error("invalid authentication request to user " + name + " was issued");
                callback.onError(Refusal.AUTH_FAILED);
            } else {
                var newToken = tokenProvider.issue(request.getName(), authSnapshot.revision());
                if (newToken == null) {
                    callback.onError(tokenProvider.issueError());
                } else {
                    propose(request, origin, authSnapshot, newToken, attemptNumber, callback);
                }
            }
        });
    }

    private void propose(
            AuthenticateRequest request,
            CallOrigin origin,
            AuthSnapshot authSnapshot,
            TokenProvider.NewToken newToken,
            int attemptNumber,
            Callback<AuthenticateResponse> callback) {
        var entry = InternalAuthenticateRequest.newBuilder()
                .setName(request.getName())
                .setSimpleToken(newToken.replicatedPart());
        proposer.propose(
                InternalRaftRequest.newBuilder().setAuthenticate(entry),
                AuthInfo.ANONYMOUS,
                Callback.andThen(callback, outcome -> {
                    switch (outcome) {
                        case Outcome.Success<?>(var response) -> {
                            var token = newToken.signedToken().isEmpty()
                                    ? toPeerFormat(((AuthenticateResponse) response).getToken())
                                    : newToken.signedToken();
                            respond(request, origin, authSnapshot, token, attemptNumber, callback);
                        }
                        case Outcome.Refused<?>(var refusal) -> callback.onError(refusal);
                    }
                }));
    }

    /// Adapts a simple token to the etcd peers, because each etcd release accepts only its own format.
    private String toPeerFormat(String token) {
        return !token.isEmpty() && state.peerReleases().anyEtcdHas(Feature.TOKEN_NAMES_PREVIOUS_INDEX)
                ? SimpleTokenProvider.withIndexOffset(token, -1)
                : token;
    }

    /// Returns the token to the client, unless the auth revision changed before its entry was applied. The password
    /// may have changed then, so it is checked again.
    private void respond(
            AuthenticateRequest request,
            CallOrigin origin,
            AuthSnapshot authSnapshot,
            String token,
            int attemptNumber,
            Callback<AuthenticateResponse> callback) {
        if (authState.get().revision() == authSnapshot.revision()) {
            callback.onSuccess(AuthenticateResponse.newBuilder().setToken(token).build());
        } else if (attemptNumber < MAX_ATTEMPTS) {
            LOG.info("revision when password checked is obsolete, retrying");
            checkPassword(request, origin, attemptNumber + 1, callback);
        } else {
            callback.onError(Refusal.OLD_AUTH_REVISION);
        }
    }
}
