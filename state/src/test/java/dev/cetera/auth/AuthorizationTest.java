package dev.cetera.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.authpb.Role;
import dev.cetera.api.authpb.User;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class AuthorizationTest {
    private static final long REVISION = 7;

    private final TreeSet<byte[]> leasedKeys = new TreeSet<>(Arrays::compareUnsigned);
    private int lookupCount;

    private static Permission writePermission(String key, String end) {
        return Permission.newBuilder()
                .setPermType(Permission.Type.WRITE)
                .setKey(ByteString.copyFromUtf8(key))
                .setRangeEnd(ByteString.copyFromUtf8(end))
                .build();
    }

    private void attachKey(String key) {
        leasedKeys.add(key.getBytes(StandardCharsets.UTF_8));
    }

    private @Nullable Refusal checkLease(String user, long revision) {
        var root = User.newBuilder().addRoles("root").build();
        var writer = User.newBuilder().addRoles("role").build();
        var role = Role.newBuilder()
                .addKeyPermission(writePermission("k", "l"))
                .addKeyPermission(writePermission("m", "n"))
                .build();
        var authSnapshot =
                new AuthSnapshot(true, REVISION, Map.of("root", root, "writer", writer), Map.of("role", role));
        lookupCount = 0;
        return Authorization.atApply(
                        authSnapshot,
                        new AuthInfo(user, revision),
                        (_, from) -> {
                            lookupCount++;
                            return leasedKeys.ceiling(from);
                        },
                        _ -> false)
                .checkLease(1);
    }

    @Test
    void leaseCheckLooksUpOneKeyPerGrantedRange() {
        assertThat(checkLease("nobody", REVISION)).isNull();
        for (int i = 0; i < 1_000; i++) {
            attachKey("k" + i);
            attachKey("m" + i);
        }
        assertThat(checkLease("root", REVISION)).isNull();
        assertThat(lookupCount).isEqualTo(1);
        assertThat(checkLease("root", REVISION - 1)).isEqualTo(Refusal.OLD_AUTH_REVISION);
        assertThat(checkLease("writer", REVISION)).isNull();
        assertThat(lookupCount).isEqualTo(3);
        assertThat(checkLease("nobody", REVISION)).isEqualTo(Refusal.PERMISSION_DENIED);

        attachKey("l");
        assertThat(checkLease("root", REVISION)).isNull();
        assertThat(checkLease("writer", REVISION)).isEqualTo(Refusal.PERMISSION_DENIED);
    }
}
