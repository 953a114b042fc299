package dev.cetera.lab.differential;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.AuthDisableRequest;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/// The parts of the replicated state that a replay tracks in order to log in and to avoid etcd's own bugs.
///
/// @param compacted the revision of the last compaction; 0 if there was none
record Facts(
        boolean authEnabled,
        Map<String, String> passwords,
        Map<String, Integer> grants,
        Set<AlarmType> alarms,
        long compacted) {
    static final Facts INITIAL = new Facts(false, Map.of(), Map.of(), Set.of(), 0);

    /// Returns the facts after `request` has succeeded.
    Facts after(Message request) {
        return switch (request) {
            case AuthEnableRequest _ -> new Facts(true, passwords, grants, alarms, compacted);
            case AuthDisableRequest _ -> new Facts(false, passwords, grants, alarms, compacted);
            case AuthUserAddRequest add -> withPassword(add.getName(), add.getPassword());
            case AuthUserChangePasswordRequest change -> withPassword(change.getName(), change.getPassword());
            case AuthRoleGrantPermissionRequest grant -> withGrant(grant.getName());
            case AuthUserDeleteRequest delete -> withoutUser(delete.getName());
            case CompactionRequest compact -> new Facts(authEnabled, passwords, grants, alarms, compact.getRevision());
            default -> this;
        };
    }

    Facts withAlarms(Set<AlarmType> active) {
        return new Facts(authEnabled, passwords, grants, active, compacted);
    }

    String password(String user) {
        return passwords.getOrDefault(user, "");
    }

    /// Returns an upper bound on the number of a role's permissions.
    int grants(String role) {
        return grants.getOrDefault(role, 0);
    }

    private Facts withGrant(String role) {
        var changed = new HashMap<>(grants);
        changed.merge(role, 1, Integer::sum);
        return new Facts(authEnabled, passwords, Map.copyOf(changed), alarms, compacted);
    }

    private Facts withPassword(String user, String password) {
        var changed = new HashMap<>(passwords);
        changed.put(user, password);
        return new Facts(authEnabled, Map.copyOf(changed), grants, alarms, compacted);
    }

    private Facts withoutUser(String user) {
        var changed = new HashMap<>(passwords);
        changed.remove(user);
        return new Facts(authEnabled, Map.copyOf(changed), grants, alarms, compacted);
    }
}
