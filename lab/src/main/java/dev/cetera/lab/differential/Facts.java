package dev.cetera.lab.differential;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.AuthDisableRequest;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/// What a replay must know of the replicated state in order to log in and to avoid etcd's own bugs.
record Facts(boolean authEnabled, Map<String, String> passwords, Set<AlarmType> alarms) {
    static final Facts INITIAL = new Facts(false, Map.of(), Set.of());

    /// The facts after `request` has succeeded.
    Facts after(Message request) {
        return switch (request) {
            case AuthEnableRequest _ -> new Facts(true, passwords, alarms);
            case AuthDisableRequest _ -> new Facts(false, passwords, alarms);
            case AuthUserAddRequest add -> withPassword(add.getName(), add.getPassword());
            case AuthUserChangePasswordRequest change -> withPassword(change.getName(), change.getPassword());
            default -> this;
        };
    }

    Facts withAlarms(Set<AlarmType> active) {
        return new Facts(authEnabled, passwords, active);
    }

    String password(String user) {
        return passwords.getOrDefault(user, "");
    }

    private Facts withPassword(String user, String password) {
        var changed = new HashMap<>(passwords);
        changed.put(user, password);
        return new Facts(authEnabled, Map.copyOf(changed), alarms);
    }
}
