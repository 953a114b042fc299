package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthDisableRequest;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.model.AuthModel;
import dev.cetera.lab.model.AuthModel.Access;
import dev.cetera.lab.model.KeyRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// Checks etcd's auth guarantees for users other than root:
///
/// - While auth is enabled, no user reads or writes a key without permission. A permission whose revocation was
///   acknowledged before the call does not count.
/// - A user who holds a permission throughout a call is not denied for lacking it.
/// - A user gets a token only with its current password. A user without a password gets none.
/// - Root-only requests do not succeed for other users.
///
/// Serializable reads are authorized against the member's local state, which may be stale.
///
/// A request without a response may take effect at any later time, or never.
public final class AccessRules {
    private static final String NAME = "AccessRules";

    /// A statement about the auth state that is true or false at any given time.
    private sealed interface Fact {
        record Enabled() implements Fact {}

        record HasRole(String user, String role) implements Fact {}

        record Granted(String role, Permission permission) implements Fact {}

        record Password(String user, String password) implements Fact {}

        /// From etcd 3.4, a user added with `no_password` cannot log in, even after a password change.
        record NoPassword(String user) implements Fact {}
    }

    /// The interval in which a change took effect. `endNanos` is [Operation#NEVER] if the outcome is unknown.
    private record Interval(long startNanos, long endNanos) {}

    /// All changes to one fact.
    ///
    /// @param setters the changes that make it true if they take effect
    /// @param clearers the changes that make it false if they take effect
    /// @param possibleClearers the changes that may make it false if they take effect
    private record Changes(List<Interval> setters, List<Interval> clearers, List<Interval> possibleClearers) {
        Changes() {
            this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        }

        /// Returns whether the fact may be true at some time in the interval.
        boolean mayHold(Interval interval) {
            return setters.stream()
                    .anyMatch(setter -> setter.startNanos() <= interval.endNanos()
                            && clearers.stream()
                                    .noneMatch(clearer -> clearer.endNanos() != Operation.NEVER
                                            && clearer.startNanos() >= setter.endNanos()
                                            && clearer.endNanos() <= interval.startNanos()));
        }

        /// Returns whether the fact is certainly true throughout the interval.
        boolean holds(Interval interval) {
            return setters.stream()
                    .anyMatch(setter -> setter.endNanos() <= interval.startNanos()
                            && noneInBetween(clearers, setter, interval)
                            && noneInBetween(possibleClearers, setter, interval));
        }

        private static boolean noneInBetween(List<Interval> others, Interval setter, Interval interval) {
            return others.stream()
                    .allMatch(other ->
                            other.endNanos() <= setter.startNanos() || other.startNanos() >= interval.endNanos());
        }
    }

    /// The permission that a request requires.
    private record RequiredPermission(Access access, KeyRange range) {
        static RequiredPermission of(Access access, ByteString key, ByteString end) {
            return new RequiredPermission(access, KeyRange.of(key, end));
        }
    }

    private final History history;
    private final Map<Fact, Changes> facts = new HashMap<>();

    private AccessRules(History history) {
        this.history = history;
    }

    /// Checks every response to a user against the recorded changes to users, roles and permissions.
    ///
    /// @throws Violation if a request succeeded without permission or was denied despite it
    public static void check(History history) {
        if (history.operations().stream().allMatch(operation -> operation.user().equals(Operation.ROOT))) {
            return;
        }
        var rules = new AccessRules(history);
        // Grants are recorded first, because a revocation applies only to facts that are already known.
        history.operations().forEach(rules::recordGrants);
        history.operations().forEach(rules::recordRevocations);
        history.operations().forEach(rules::checkResponse);
    }

    // Changes to the auth state

    private Changes changes(Fact fact) {
        return facts.computeIfAbsent(fact, _ -> new Changes());
    }

    private static Interval intervalOf(Operation operation) {
        return new Interval(operation.startNanos(), operation.endNanos());
    }

    private void recordGrants(Operation operation) {
        if (operation.outcome() instanceof Outcome.Rejected) {
            return;
        }
        switch (operation.request()) {
            case AuthEnableRequest _ -> changes(new Fact.Enabled()).setters().add(intervalOf(operation));
            case AuthUserAddRequest add
            when !add.getOptions().getNoPassword() ->
                changes(new Fact.Password(add.getName(), add.getPassword()))
                        .setters()
                        .add(intervalOf(operation));
            case AuthUserAddRequest add ->
                changes(new Fact.NoPassword(add.getName())).setters().add(intervalOf(operation));
            case AuthUserChangePasswordRequest passwordChange ->
                changes(new Fact.Password(passwordChange.getName(), passwordChange.getPassword()))
                        .setters()
                        .add(intervalOf(operation));
            case AuthUserGrantRoleRequest grant ->
                changes(new Fact.HasRole(grant.getUser(), grant.getRole()))
                        .setters()
                        .add(intervalOf(operation));
            case AuthRoleGrantPermissionRequest grant ->
                changes(new Fact.Granted(grant.getName(), grant.getPerm()))
                        .setters()
                        .add(intervalOf(operation));
            default -> {}
        }
    }

    private void recordRevocations(Operation operation) {
        if (operation.outcome() instanceof Outcome.Rejected) {
            return;
        }
        switch (operation.request()) {
            case AuthDisableRequest _ -> changes(new Fact.Enabled()).clearers().add(intervalOf(operation));
            case AuthUserRevokeRoleRequest revoke ->
                revokeMatching(operation, new Fact.HasRole(revoke.getName(), revoke.getRole())::equals);
            case AuthUserDeleteRequest delete ->
                revokeMatching(operation, fact -> switch (fact) {
                    case Fact.Enabled(), Fact.Granted _ -> false;
                    case Fact.HasRole candidate -> candidate.user().equals(delete.getName());
                    case Fact.Password candidate -> candidate.user().equals(delete.getName());
                    case Fact.NoPassword candidate -> candidate.user().equals(delete.getName());
                });
            case AuthUserChangePasswordRequest passwordChange ->
                revokeMatching(
                        operation,
                        fact -> fact instanceof Fact.Password(var user, var password)
                                && user.equals(passwordChange.getName())
                                && !password.equals(passwordChange.getPassword()));
            case AuthRoleDeleteRequest delete ->
                revokeMatching(operation, fact -> switch (fact) {
                    case Fact.Enabled(), Fact.Password _, Fact.NoPassword _ -> false;
                    case Fact.HasRole candidate -> candidate.role().equals(delete.getRole());
                    case Fact.Granted candidate -> candidate.role().equals(delete.getRole());
                });
            case AuthRoleRevokePermissionRequest revoke ->
                revokeMatching(
                        operation,
                        fact -> fact instanceof Fact.Granted candidate
                                && candidate.role().equals(revoke.getRole())
                                && hasRange(candidate.permission(), revoke.getKey(), revoke.getRangeEnd()));
            case AuthRoleGrantPermissionRequest grant -> recordReplacedPermission(operation, grant);
            default -> {}
        }
    }

    private static boolean hasRange(Permission permission, ByteString key, ByteString end) {
        return permission.getKey().equals(key) && permission.getRangeEnd().equals(end);
    }

    private void revokeMatching(Operation operation, Predicate<Fact> affected) {
        facts.forEach((fact, changes) -> {
            if (affected.test(fact)) {
                changes.clearers().add(intervalOf(operation));
            }
        });
    }

    /// Records that a grant may replace the role's earlier permission on the same range.
    private void recordReplacedPermission(Operation operation, AuthRoleGrantPermissionRequest grant) {
        facts.forEach((fact, changes) -> {
            if (fact instanceof Fact.Granted(var role, var permission)
                    && role.equals(grant.getName())
                    && !permission.equals(grant.getPerm())
                    && hasRange(
                            permission,
                            grant.getPerm().getKey(),
                            grant.getPerm().getRangeEnd())) {
                changes.possibleClearers().add(intervalOf(operation));
            }
        });
    }

    // Responses

    private void checkResponse(Operation operation) {
        if (operation.request() instanceof AuthenticateRequest login) {
            checkLogin(operation, login);
            return;
        }
        if (operation.request() instanceof LeaseKeepAliveRequest) {
            return; // its permissions depend on the lease's keys, and its need for a token on the release
        }
        boolean isRoot = operation.user().equals(Operation.ROOT);
        if (!isRoot && isRootOnly(operation.request())) {
            checkRootOnly(operation);
            return;
        }
        if (isRoot || Requests.isAuthRequest(operation.request()) || Requests.isSerializable(operation.request())) {
            return;
        }
        var required = new ArrayList<RequiredPermission>();
        addRequired(operation.request(), required);
        switch (operation.outcome()) {
            case Outcome.Succeeded _ -> {
                if (changes(new Fact.Enabled()).holds(intervalOf(operation))) {
                    checkWasPermitted(operation, required);
                }
            }
            case Outcome.Rejected(var _, var text) -> {
                if (text.equals(Refusal.PERMISSION_DENIED.text()) && !dependsOnLeases(operation.request())) {
                    checkDenialJustified(operation, required);
                }
            }
            case Outcome.Unknown _ -> {}
        }
    }

    private void checkLogin(Operation operation, AuthenticateRequest login) {
        var password = changes(new Fact.Password(login.getName(), login.getPassword()));
        if (operation.outcome() instanceof Outcome.Succeeded && !password.mayHold(intervalOf(operation))) {
            throw new Violation(
                    NAME, Transcript.formatOperation(operation) + ": logged in with a wrong password", history);
        }
        if (operation.outcome() instanceof Outcome.Rejected(var _, var text)
                && (text.equals(Refusal.AUTH_FAILED.text()) || text.equals(Refusal.NO_PASSWORD_USER.text()))
                && password.holds(intervalOf(operation))
                && !changes(new Fact.NoPassword(login.getName())).mayHold(intervalOf(operation))) {
            throw new Violation(
                    NAME, Transcript.formatOperation(operation) + ": the correct password was rejected", history);
        }
    }

    private static boolean isRootOnly(Message request) {
        return request instanceof HashKVRequest || request instanceof AuthUserListRequest;
    }

    /// Checks that a root-only request did not succeed. A lagging member may not know that auth is enabled, but one
    /// that accepts a token has applied everything before that token was issued.
    private void checkRootOnly(Operation operation) {
        var login = history.operations().stream()
                .filter(other -> other.client() == operation.client()
                        && other.endNanos() <= operation.startNanos()
                        && other.request() instanceof AuthenticateRequest
                        && other.outcome() instanceof Outcome.Succeeded)
                .reduce((_, last) -> last);
        if (operation.outcome() instanceof Outcome.Succeeded
                && !operation.user().isEmpty()
                && login.isPresent()
                && changes(new Fact.Enabled()).holds(new Interval(login.get().startNanos(), operation.endNanos()))) {
            throw new Violation(
                    NAME, Transcript.formatOperation(operation) + ": a root-only request succeeded", history);
        }
    }

    private void checkWasPermitted(Operation operation, List<RequiredPermission> required) {
        for (var requiredPermission : required) {
            var ranges = ranges(
                    operation.user(), requiredPermission.access(), changes -> changes.mayHold(intervalOf(operation)));
            if (!AuthModel.covers(ranges, requiredPermission.range())) {
                throw new Violation(
                        NAME,
                        Transcript.formatOperation(operation) + ": no permission to " + requiredPermission.access()
                                + " " + requiredPermission.range(),
                        history);
            }
        }
    }

    private void checkDenialJustified(Operation operation, List<RequiredPermission> required) {
        boolean hadAllPermissions = required.stream().allMatch(requiredPermission -> {
            var ranges = ranges(
                    operation.user(), requiredPermission.access(), changes -> changes.holds(intervalOf(operation)));
            return AuthModel.covers(ranges, requiredPermission.range());
        });
        if (hadAllPermissions) {
            throw new Violation(
                    NAME, Transcript.formatOperation(operation) + ": denied despite all permissions", history);
        }
    }

    /// Returns the ranges that the user may access, counting only the facts that satisfy the predicate.
    private List<KeyRange> ranges(String user, Access access, Predicate<Changes> inEffect) {
        var ranges = new ArrayList<KeyRange>();
        facts.forEach((fact, changes) -> {
            if (fact instanceof Fact.Granted(var role, var permission)
                    && AuthModel.grantsAccess(permission, access)
                    && inEffect.test(changes)
                    && inEffect.test(facts.getOrDefault(new Fact.HasRole(user, role), new Changes()))) {
                ranges.add(KeyRange.of(permission.getKey(), permission.getRangeEnd()));
            }
        });
        return ranges;
    }

    // Required permissions

    private static void addRequired(Message request, List<RequiredPermission> required) {
        switch (request) {
            case PutRequest put -> {
                required.add(RequiredPermission.of(Access.WRITE, put.getKey(), ByteString.EMPTY));
                if (put.getPrevKv()) {
                    required.add(RequiredPermission.of(Access.READ, put.getKey(), ByteString.EMPTY));
                }
            }
            case DeleteRangeRequest delete -> {
                required.add(RequiredPermission.of(Access.WRITE, delete.getKey(), delete.getRangeEnd()));
                if (delete.getPrevKv()) {
                    required.add(RequiredPermission.of(Access.READ, delete.getKey(), delete.getRangeEnd()));
                }
            }
            case RangeRequest range ->
                required.add(RequiredPermission.of(Access.READ, range.getKey(), range.getRangeEnd()));
            case TxnRequest txn -> {
                for (var compare : txn.getCompareList()) {
                    required.add(RequiredPermission.of(Access.READ, compare.getKey(), compare.getRangeEnd()));
                }
                txn.getSuccessList().forEach(op -> addRequired(op, required));
                txn.getFailureList().forEach(op -> addRequired(op, required));
            }
            default -> {}
        }
    }

    /// Adds the permissions that a transaction's operation requires, including both branches of nested transactions.
    private static void addRequired(RequestOp op, List<RequiredPermission> required) {
        switch (op.getRequestCase()) {
            case REQUEST_RANGE -> addRequired(op.getRequestRange(), required);
            case REQUEST_PUT -> addRequired(op.getRequestPut(), required);
            case REQUEST_DELETE_RANGE -> addRequired(op.getRequestDeleteRange(), required);
            case REQUEST_TXN -> addRequired(op.getRequestTxn(), required);
            case REQUEST_NOT_SET -> {}
        }
    }

    /// Returns whether the request attaches a key to a lease, which requires permission on all keys of that lease.
    private static boolean dependsOnLeases(Message request) {
        return Requests.puts(request).stream().anyMatch(put -> put.getLease() != 0);
    }
}
