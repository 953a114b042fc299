package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.apply.StateMachine;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.auth.Authorization;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Checks one caller's permissions. While authentication is disabled, everything is allowed.
///
/// Thread-safe: has no state of its own.
record Authorizer(StateMachine machine, Caller caller) {
    /// Of this moment.
    AuthSnapshot rights() {
        return machine.accounts().now();
    }

    /// Null when the caller may, under the rights of this moment.
    @Nullable
    Refusal refuses(Function<Authorization, @Nullable Refusal> need) {
        return refuses(rights(), need);
    }

    /// As above, under the rights of some moment.
    @Nullable
    Refusal refuses(AuthSnapshot authSnapshot, Function<Authorization, @Nullable Refusal> need) {
        if (!authSnapshot.enabled() || caller instanceof Caller.Member) {
            return null;
        }
        return need.apply(Authorization.door(
                authSnapshot,
                caller.under(authSnapshot),
                machine.leases()::nextKey,
                machine.members().now().version()));
    }

    /// Goes on if the caller may, and tells it otherwise.
    void enter(Function<Authorization, @Nullable Refusal> need, Callback<?> callback, Runnable then) {
        var why = refuses(need);
        if (why == null) {
            then.run();
        } else {
            callback.refused(why);
        }
    }

    /// An answer that is kept back when the caller may no longer have it, because its rights have changed
    /// while it was made.
    ///
    /// @param under the rights of a moment before
    <T> void leave(AuthSnapshot under, Function<Authorization, @Nullable Refusal> need, Callback<T> callback, T value) {
        var now = rights();
        var why = now.equals(under) ? null : refuses(now, need);
        if (why == null) {
            callback.done(value);
        } else {
            callback.refused(why);
        }
    }
}
