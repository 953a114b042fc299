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

    private final TreeSet<byte[]> leased = new TreeSet<>(Arrays::compareUnsigned);
    private int lookUps;

    private static Permission write(String key, String end) {
        return Permission.newBuilder()
                .setPermType(Permission.Type.WRITE)
                .setKey(ByteString.copyFromUtf8(key))
                .setRangeEnd(ByteString.copyFromUtf8(end))
                .build();
    }

    private void lease(String key) {
        leased.add(key.getBytes(StandardCharsets.UTF_8));
    }

    private @Nullable Refusal refused(String user, long revision) {
        var root = User.newBuilder().addRoles("root").build();
        var writer = User.newBuilder().addRoles("role").build();
        var role = Role.newBuilder()
                .addKeyPermission(write("k", "l"))
                .addKeyPermission(write("m", "n"))
                .build();
        var authSnapshot =
                new AuthSnapshot(true, REVISION, Map.of("root", root, "writer", writer), Map.of("role", role));
        lookUps = 0;
        return Authorization.log(
                        authSnapshot,
                        new AuthInfo(user, revision),
                        (_, from) -> {
                            lookUps++;
                            return leased.ceiling(from);
                        },
                        _ -> false)
                .lease(1);
    }

    @Test
    void ofALeaseWithManyKeysOnlyThoseAreLookedForThatMayNotBeWritten() {
        assertThat(refused("nobody", REVISION)).isNull();
        for (int i = 0; i < 1_000; i++) {
            lease("k" + i);
            lease("m" + i);
        }
        assertThat(refused("root", REVISION)).isNull();
        assertThat(lookUps).isEqualTo(1);
        assertThat(refused("root", REVISION - 1)).isEqualTo(Refusal.OLD_AUTH_REVISION);
        assertThat(refused("writer", REVISION)).isNull();
        assertThat(lookUps).isEqualTo(3);
        assertThat(refused("nobody", REVISION)).isEqualTo(Refusal.PERMISSION_DENIED);

        lease("l");
        assertThat(refused("root", REVISION)).isNull();
        assertThat(refused("writer", REVISION)).isEqualTo(Refusal.PERMISSION_DENIED);
    }
}
