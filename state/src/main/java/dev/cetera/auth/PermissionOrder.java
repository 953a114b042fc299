package dev.cetera.auth;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/// The order of a role's permissions: by key, and for equal keys mostly in the order in which they were granted.
///
/// As in etcd 3.3, a grant replaces an earlier one for the same range only if that is the first permission with its
/// key; otherwise it is added. The list is replicated, so permissions with equal keys must be in the order that Go's
/// unstable sort produces. That sort first compares elements six positions apart, so a new permission may move another
/// one behind all others with the same key. Go 1.6 to 1.18 sort up to twelve elements this way; their algorithm for
/// longer lists is not reproduced.
final class PermissionOrder {
    private static final int GAP = 6;
    private static final int MAX_GAP_PASS_SIZE = 12;

    private static final Comparator<Permission> BY_KEY =
            Comparator.comparing(Permission::getKey, ByteString.unsignedLexicographicalComparator());

    private PermissionOrder() {}

    /// @param stable whether to sort as Go 1.19 and later do, which keep the order of up to twelve equal elements
    static void put(List<Permission> permissions, Permission granted, boolean stable) {
        int index = 0;
        while (index < permissions.size() && BY_KEY.compare(permissions.get(index), granted) < 0) {
            index++;
        }
        var normalized = Permission.newBuilder()
                .setPermTypeValue(granted.getPermTypeValue())
                .setKey(granted.getKey())
                .setRangeEnd(granted.getRangeEnd())
                .build();
        if (index < permissions.size() && isSameRange(permissions.get(index), granted)) {
            permissions.set(index, normalized);
        } else {
            permissions.add(normalized);
            if (!stable) {
                gapPass(permissions);
            }
            permissions.sort(BY_KEY);
        }
    }

    /// Reproduces the gap pass of Go's sort. All elements but the last are sorted, so only the last can be less
    /// than the one six positions before it.
    private static void gapPass(List<Permission> permissions) {
        int last = permissions.size() - 1;
        if (last >= GAP
                && last < MAX_GAP_PASS_SIZE
                && BY_KEY.compare(permissions.get(last), permissions.get(last - GAP)) < 0) {
            Collections.swap(permissions, last, last - GAP);
        }
    }

    private static boolean isSameRange(Permission a, Permission b) {
        return a.getKey().equals(b.getKey()) && a.getRangeEnd().equals(b.getRangeEnd());
    }
}
