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
    /// Returns the current auth state.
    AuthSnapshot rights() {
        return machine.accounts().now();
    }

    /// Returns why the caller is denied under the current auth state, or null if it is authorized.
    @Nullable
    Refusal refuses(Function<Authorization, @Nullable Refusal> need) {
        return refuses(rights(), need);
    }

    /// Returns why the caller is denied under the given auth state, or null if it is authorized.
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

    /// Runs `then` if the caller is authorized, and fails the callback otherwise.
    void enter(Function<Authorization, @Nullable Refusal> need, Callback<?> callback, Runnable then) {
        var why = refuses(need);
        if (why == null) {
            then.run();
        } else {
            callback.refused(why);
        }
    }

    /// Completes a read, unless the caller lost the required permission while the response was built.
    ///
    /// @param under the auth state under which the read was authorized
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
