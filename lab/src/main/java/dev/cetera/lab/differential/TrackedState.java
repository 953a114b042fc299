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
/// @param compactRevision the revision of the last compaction; 0 if there was none
record TrackedState(
        boolean authEnabled,
        Map<String, String> passwords,
        Map<String, Integer> grantCounts,
        Set<AlarmType> alarms,
        long compactRevision) {
    static final TrackedState INITIAL = new TrackedState(false, Map.of(), Map.of(), Set.of(), 0);

    /// Returns the facts after `request` has succeeded.
    TrackedState after(Message request) {
        return switch (request) {
            case AuthEnableRequest _ -> new TrackedState(true, passwords, grantCounts, alarms, compactRevision);
            case AuthDisableRequest _ -> new TrackedState(false, passwords, grantCounts, alarms, compactRevision);
            case AuthUserAddRequest add -> withPassword(add.getName(), add.getPassword());
            case AuthUserChangePasswordRequest change -> withPassword(change.getName(), change.getPassword());
            case AuthRoleGrantPermissionRequest grant -> withGrant(grant.getName());
            case AuthUserDeleteRequest delete -> withoutUser(delete.getName());
            case CompactionRequest compact ->
                new TrackedState(authEnabled, passwords, grantCounts, alarms, compact.getRevision());
            default -> this;
        };
    }

    TrackedState withAlarms(Set<AlarmType> active) {
        return new TrackedState(authEnabled, passwords, grantCounts, active, compactRevision);
    }

    String password(String user) {
        return passwords.getOrDefault(user, "");
    }

    /// Returns an upper bound on the number of a role's permissions.
    int grantCount(String role) {
        return grantCounts.getOrDefault(role, 0);
    }

    private TrackedState withGrant(String role) {
        var updated = new HashMap<>(grantCounts);
        updated.merge(role, 1, Integer::sum);
        return new TrackedState(authEnabled, passwords, Map.copyOf(updated), alarms, compactRevision);
    }

    private TrackedState withPassword(String user, String password) {
        var updated = new HashMap<>(passwords);
        updated.put(user, password);
        return new TrackedState(authEnabled, Map.copyOf(updated), grantCounts, alarms, compactRevision);
    }

    private TrackedState withoutUser(String user) {
        var updated = new HashMap<>(passwords);
        updated.remove(user);
        return new TrackedState(authEnabled, Map.copyOf(updated), grantCounts, alarms, compactRevision);
    }
}
