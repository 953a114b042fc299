package dev.cetera.node.apply;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.Outcome;
import org.jspecify.annotations.Nullable;

/// Logs changes to users and roles with etcd's messages. Never logs a password.
final class AuthLogger {
    private static final Log LOG = Log.of("auth");

    private AuthLogger() {}

    static void applied(InternalRaftRequest request, Outcome<?> outcome) {
        var line = outcome instanceof Outcome.Done ? line(request) : null;
        if (line != null) {
            LOG.notice(line);
        }
    }

    private static @Nullable String line(InternalRaftRequest request) {
        if (request.hasAuthEnable()) {
            return "Authentication enabled";
        }
        if (request.hasAuthDisable()) {
            return "Authentication disabled";
        }
        if (request.hasAuthUserAdd()) {
            return "added a new user: " + Log.shown(request.getAuthUserAdd().getName());
        }
        if (request.hasAuthUserDelete()) {
            return "deleted a user: " + Log.shown(request.getAuthUserDelete().getName());
        }
        if (request.hasAuthUserChangePassword()) {
            return "changed a password of a user: "
                    + Log.shown(request.getAuthUserChangePassword().getName());
        }
        if (request.hasAuthUserGrantRole()) {
            var grant = request.getAuthUserGrantRole();
            return "granted role " + Log.shown(grant.getRole()) + " to user " + Log.shown(grant.getUser());
        }
        if (request.hasAuthUserRevokeRole()) {
            var revoke = request.getAuthUserRevokeRole();
            return "revoked role " + Log.shown(revoke.getRole()) + " from user " + Log.shown(revoke.getName());
        }
        if (request.hasAuthRoleAdd()) {
            return "Role " + Log.shown(request.getAuthRoleAdd().getName()) + " is created";
        }
        if (request.hasAuthRoleDelete()) {
            return "deleted role " + Log.shown(request.getAuthRoleDelete().getRole());
        }
        if (request.hasAuthRoleGrantPermission()) {
            var grant = request.getAuthRoleGrantPermission();
            return "role " + Log.shown(grant.getName()) + "'s permission of key "
                    + Log.shown(grant.getPerm().getKey().toStringUtf8()) + " is updated as "
                    + grant.getPerm().getPermType();
        }
        if (request.hasAuthRoleRevokePermission()) {
            var revoke = request.getAuthRoleRevokePermission();
            return "revoked key " + Log.shown(revoke.getKey().toStringUtf8()) + " from role "
                    + Log.shown(revoke.getRole());
        }
        return null;
    }
}
