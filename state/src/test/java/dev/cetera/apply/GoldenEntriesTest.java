package dev.cetera.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.auth.Bcrypt;
import dev.cetera.disk.FakeDisk;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.raft.Entry;
import dev.cetera.schema.Bucket;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Entries that etcd wrote, applied as etcd applied them.
class GoldenEntriesTest {
    private static final Path WAL = Path.of("/wal");

    private static byte[] golden(String name) throws IOException {
        try (var file = GoldenEntriesTest.class.getResourceAsStream("/golden/" + name)) {
            return Objects.requireNonNull(file, name).readAllBytes();
        }
    }

    private static List<Entry> entries(String name) throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(WAL);
        disk.put(WAL.resolve("0000000000000000-0000000000000000.wal"), golden("wal/" + name + ".wal"));
        return Wal.read(disk, WAL, Wal.SnapshotMark.NONE).entries();
    }

    private static KvHash hash(ApplyFixture machine) throws IOException {
        if (machine.state.store().hashKv(0) instanceof Outcome.Success<KvHash>(var kvHash)) {
            return kvHash;
        }
        throw new AssertionError("no hash");
    }

    @Test
    void replayingEtcdWalReproducesEtcdBackendState() throws IOException {
        var fromLog = new ApplyFixture();
        var disk = new FakeDisk(1);
        disk.put(ApplyFixture.DB, golden("fresh-3.3.db"));
        var fromBackend = new ApplyFixture(disk, Long.MAX_VALUE);
        long consistentIndex = fromBackend.state.backend().consistentIndex();
        assertThat(consistentIndex).isEqualTo(10);
        for (var entry : entries("fresh-3.3")) {
            fromLog.state.apply(entry, 0, 0);
            var result = fromBackend.state.apply(entry, 0, 0);
            if (entry.index() > 4 && entry.index() <= consistentIndex) {
                assertThat(result).as("entry " + entry.index()).isEqualTo(new ApplyResult.NoOp());
            }
        }
        assertThat(hash(fromLog)).isEqualTo(hash(fromBackend));
        assertThat(fromLog.state.lessor().list())
                .isEqualTo(fromBackend.state.lessor().list())
                .hasSize(1);
        long lease = fromLog.state.lessor().list().getFirst();
        assertThat(fromLog.state.lessor().timeToLiveWithKeys(lease, 0).keys()).hasSize(1);
        for (var machine : List.of(fromLog, fromBackend)) {
            var members = machine.state.members().current();
            assertThat(members.members()).hasSize(1);
            assertThat(members.members().getFirst().name()).isNotEmpty();
            assertThat(members.version()).hasToString("3.3.0");
        }
    }

    @Test
    void replayingEtcdWalReproducesUsersAndRoles() throws IOException {
        var fromLog = new ApplyFixture();
        for (var entry : entries("rich-3.3")) {
            fromLog.state.apply(entry, 0, 0);
        }
        var disk = new FakeDisk(1);
        disk.put(ApplyFixture.DB, golden("rich-3.3.db"));
        var fromBackend = new ApplyFixture(disk, Long.MAX_VALUE);
        assertThat(hash(fromLog)).isEqualTo(hash(fromBackend));
        assertThat(fromLog.state.store().view().compactRevision()).isEqualTo(9);
        for (var bucket : List.of(Bucket.AUTH, Bucket.AUTH_ROLES, Bucket.ALARM)) {
            assertThat(rows(fromLog, bucket)).as(bucket.name()).isEqualTo(rows(fromBackend, bucket));
        }
        for (var machine : List.of(fromLog, fromBackend)) {
            var authSnapshot = machine.state.authStore().current();
            assertThat(authSnapshot.isEnabled()).isTrue();
            assertThat(authSnapshot.revision()).isEqualTo(10);
            assertThat(passwordMatches(authSnapshot, "root", "rootpw")).isTrue();
            assertThat(passwordMatches(authSnapshot, "alice", "alicepw")).isTrue();
            assertThat(passwordMatches(authSnapshot, "alice", "rootpw")).isFalse();
            assertThat(machine.state.authStore().rolesOf("alice")).containsExactly("readers");
        }
    }

    private static boolean passwordMatches(AuthSnapshot authSnapshot, String user, String password) {
        var hash = Objects.requireNonNull(authSnapshot.passwordHash(user));
        return new Bcrypt(4, new SecureRandom()).matches(hash, password);
    }

    private static Map<ByteString, ByteString> rows(ApplyFixture machine, Bucket bucket) throws IOException {
        var rows = new HashMap<ByteString, ByteString>();
        machine.state
                .backend()
                .forEach(bucket, (key, value) -> rows.put(ByteString.copyFrom(key), ByteString.copyFrom(value)));
        return rows;
    }
}
