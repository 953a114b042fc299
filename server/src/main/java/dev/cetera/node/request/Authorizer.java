package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.apply.StateMachine;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.auth.Authorization;
import dev.cetera.node.CallOrigin;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Checks one caller's permissions. While authentication is disabled, everything is allowed.
///
/// Thread-safe: has no state of its own.
record Authorizer(StateMachine machine, Caller caller, CallOrigin origin) {
    Authorizer(StateMachine machine, Caller caller) {
        this(machine, caller, CallOrigin.NONE);
    }

    /// Returns the current auth state.
    AuthSnapshot authSnapshot() {
        return machine.authStore().current();
    }

    /// Returns why the caller is denied under the current auth state, or null if it is authorized.
    @Nullable
    Refusal check(Function<Authorization, @Nullable Refusal> requirement) {
        return check(authSnapshot(), requirement);
    }

    /// Returns why the caller is denied under the given auth state, or null if it is authorized.
    @Nullable
    Refusal check(AuthSnapshot authSnapshot, Function<Authorization, @Nullable Refusal> requirement) {
        if (!authSnapshot.isEnabled() || caller instanceof Caller.Member) {
            return null;
        }
        return requirement.apply(Authorization.atAdmission(
                authSnapshot,
                caller.toAuthInfo(authSnapshot),
                machine.lessor()::nextKey,
                machine.members().current().version()));
    }

    /// Runs `action` if the caller is authorized, and fails the callback otherwise.
    void authorize(Function<Authorization, @Nullable Refusal> requirement, Callback<?> callback, Runnable action) {
        var refusal = check(requirement);
        if (refusal == null) {
            action.run();
        } else {
            callback.onError(refusal);
        }
    }

    /// Completes a read, unless the caller lost the required permission while the response was built.
    ///
    /// @param admittedUnder the auth state under which the read was authorized
    <T> void recheckAndRespond(
            AuthSnapshot admittedUnder,
            Function<Authorization, @Nullable Refusal> requirement,
            Callback<T> callback,
            T value) {
        var current = authSnapshot();
        var refusal = current.equals(admittedUnder) ? null : check(current, requirement);
        if (refusal == null) {
            callback.onSuccess(value);
        } else {
            callback.onError(refusal);
        }
    }
}
