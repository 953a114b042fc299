package dev.cetera.auth;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/// The order in which a role lists its permissions: by key, those of one key mostly in the order of their granting.
///
/// A grant replaces an earlier one of the same range only where that is the first of its key; elsewhere it comes
/// in addition. So does etcd 3.3, and what a role lists is replicated: permissions of one key must stand as Go's
/// sort leaves them. It first compares elements that are six places apart, so a new permission may send another
/// one behind all of that one's key. Go did so from 1.6 to 1.18 with up to twelve elements; how it sorts more of
/// them is not followed here.
final class PermissionOrder {
    private static final int GAP = 6;
    private static final int MOST = 12;

    private static final Comparator<Permission> BY_KEY =
            Comparator.comparing(Permission::getKey, ByteString.unsignedLexicographicalComparator());

    private PermissionOrder() {}

    static void put(List<Permission> permissions, Permission granted) {
        int at = 0;
        while (at < permissions.size() && BY_KEY.compare(permissions.get(at), granted) < 0) {
            at++;
        }
        var clean = Permission.newBuilder()
                .setPermTypeValue(granted.getPermTypeValue())
                .setKey(granted.getKey())
                .setRangeEnd(granted.getRangeEnd())
                .build();
        if (at < permissions.size() && isSameRange(permissions.get(at), granted)) {
            permissions.set(at, clean);
        } else {
            permissions.add(clean);
            exchangeFarApart(permissions);
            permissions.sort(BY_KEY);
        }
    }

    /// All but the last are in order, so only that one can be less than what stands six places before it.
    private static void exchangeFarApart(List<Permission> permissions) {
        int last = permissions.size() - 1;
        if (last >= GAP && last < MOST && BY_KEY.compare(permissions.get(last), permissions.get(last - GAP)) < 0) {
            Collections.swap(permissions, last, last - GAP);
        }
    }

    private static boolean isSameRange(Permission one, Permission other) {
        return one.getKey().equals(other.getKey()) && one.getRangeEnd().equals(other.getRangeEnd());
    }
}
