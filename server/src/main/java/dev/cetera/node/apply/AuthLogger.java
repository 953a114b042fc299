package dev.cetera.node.apply;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.Outcome;
import org.jspecify.annotations.Nullable;

/// Logs changes to users and roles with etcd's messages. Never logs a password.
final class AuthLogger {
    private static final Log LOG = Log.of("auth");

    private AuthLogger() {}

    static void logApplied(InternalRaftRequest request, Outcome<?> outcome) {
        var line = outcome instanceof Outcome.Success ? describe(request) : null;
        if (line != null) {
            LOG.notice(line);
        }
    }

    private static @Nullable String describe(InternalRaftRequest request) {
        if (request.hasAuthEnable()) {
            return "Authentication enabled";
        }
        if (request.hasAuthDisable()) {
            return "Authentication disabled";
        }
        if (request.hasAuthUserAdd()) {
            return "added a new user: " + Log.sanitize(request.getAuthUserAdd().getName());
        }
        if (request.hasAuthUserDelete()) {
            return "deleted a user: " + Log.sanitize(request.getAuthUserDelete().getName());
        }
        if (request.hasAuthUserChangePassword()) {
            return "changed a password of a user: "
                    + Log.sanitize(request.getAuthUserChangePassword().getName());
        }
        if (request.hasAuthUserGrantRole()) {
            var grant = request.getAuthUserGrantRole();
            return "granted role " + Log.sanitize(grant.getRole()) + " to user " + Log.sanitize(grant.getUser());
        }
        if (request.hasAuthUserRevokeRole()) {
            var revoke = request.getAuthUserRevokeRole();
            return "revoked role " + Log.sanitize(revoke.getRole()) + " from user " + Log.sanitize(revoke.getName());
        }
        if (request.hasAuthRoleAdd()) {
            return "Role " + Log.sanitize(request.getAuthRoleAdd().getName()) + " is created";
        }
        if (request.hasAuthRoleDelete()) {
            return "deleted role " + Log.sanitize(request.getAuthRoleDelete().getRole());
        }
        if (request.hasAuthRoleGrantPermission()) {
            var grant = request.getAuthRoleGrantPermission();
            return "role " + Log.sanitize(grant.getName()) + "'s permission of key "
                    + Log.sanitize(grant.getPerm().getKey().toStringUtf8()) + " is updated as "
                    + grant.getPerm().getPermType();
        }
        if (request.hasAuthRoleRevokePermission()) {
            var revoke = request.getAuthRoleRevokePermission();
            return "revoked key " + Log.sanitize(revoke.getKey().toStringUtf8()) + " from role "
                    + Log.sanitize(revoke.getRole());
        }
        return null;
    }
}
