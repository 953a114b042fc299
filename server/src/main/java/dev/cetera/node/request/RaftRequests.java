package dev.cetera.node.request;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.auth.Authorization;
import dev.cetera.entry.Operations;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.raft.ConfChangeResult;
import dev.cetera.raft.ConfChange;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Submits client requests to an [Engine] and returns typed responses. Thread-safe: stateless.
final class RaftRequests {
    /// Of a request whose caller's rights, or another's, change while it is on its way.
    private static final int MOST_TRIES = 5;

    private final Engine engine;

    RaftRequests(Engine engine) {
        this.engine = engine;
    }

    /// Proposes a request, if the caller may make it.
    ///
    /// @param type of the response to it
    <T extends Message> void propose(
            Authorizer authorizer, InternalRaftRequest.Builder request, Class<T> type, Callback<T> callback) {
        var operation = Operations.name(request);
        propose(
                authorizer,
                request,
                type,
                MOST_TRIES,
                new TimedCallback<>(
                        callback,
                        engine.time(),
                        (success, nanos) -> engine.meters().requestCompleted(operation, success, nanos)));
    }

    private <T extends Message> void propose(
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
            // Nobody would notice later that a right was taken back.
            enterUpToDate(authorizer, need, callback, then);
        }
    }

    /// Proposes a change of the membership, if the caller may. The log does not even say who wants it, so nobody
    /// would notice later that a right was taken back.
    void reconfigure(Authorizer authorizer, LongFunction<ConfChange> change, Callback<ConfChangeResult> callback) {
        enterUpToDate(
                authorizer,
                Authorization::root,
                callback,
                _ -> engine.proposer().reconfigure(change, callback));
    }

    /// @param authSnapshot under which the caller may make the request
    private <T extends Message> void proposeUnder(
            AuthSnapshot authSnapshot,
            Authorizer authorizer,
            InternalRaftRequest.Builder request,
            Class<T> type,
            int tries,
            Callback<T> callback) {
        engine.proposer().propose(request, authorizer.caller().under(authSnapshot), new Callback<>() {
            @Override
            public void done(Outcome<? extends Message> outcome) {
                switch (outcome) {
                    case Outcome.Done<? extends Message>(var response) -> callback.done(type.cast(response));
                    case Outcome.Refused<? extends Message>(var why) -> {
                        if (why == Refusal.OLD_AUTH_REVISION && tries > 1) {
                            // It has changed nothing. A caller whose rights are those of the moment may try again.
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

    /// Goes on if the caller may. What it was given the right to, and somebody was told so, may not be known
    /// here yet: so nobody is turned away before this member knows all that was acknowledged.
    ///
    /// @param then gets the rights under which the caller may
    void enter(
            Authorizer authorizer,
            Function<Authorization, @Nullable Refusal> need,
            Callback<?> callback,
            Consumer<AuthSnapshot> then) {
        var authSnapshot = authorizer.rights();
        if (authorizer.refuses(authSnapshot, need) == null) {
            then.accept(authSnapshot);
        } else {
            enterUpToDate(authorizer, need, callback, then);
        }
    }

    /// Goes on if the caller may, once this member knows all that was acknowledged.
    void enterUpToDate(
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

    /// Goes on once everything that was acknowledged before can be read here.
    ///
    /// @param callback refused when that can't be found out
    void afterLinearization(Callback<?> callback, Runnable then) {
        engine.linearize(new Callback<>() {
            @Override
            public void done(Long index) {
                then.run();
            }

            @Override
            public void refused(Refusal why) {
                callback.refused(why);
            }
        });
    }
}
