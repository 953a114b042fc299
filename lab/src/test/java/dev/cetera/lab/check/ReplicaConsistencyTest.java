package dev.cetera.lab.check;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.disk.FakeDisk;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class ReplicaConsistencyTest {
    private static final Path FILE = Path.of("/db");

    private interface BackendWriter {
        void write(Backend backend) throws IOException;
    }

    private static ReplicaConsistency.Digest digest(String member, long index, BackendWriter writer)
            throws IOException {
        var disk = new FakeDisk(1);
        try (var backend = Backend.open(disk, FILE)) {
            writer.write(backend);
            backend.consistentIndex(index);
            backend.commit();
            return ReplicaConsistency.of(member, backend);
        }
    }

    private static void put(Backend backend, long main, String key, String value) {
        var kv = KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
        backend.put(Bucket.KEY, Revision.putKey(main, 0), kv.toByteArray());
    }

    private static void delete(Backend backend, long main, String key) {
        var kv = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        backend.put(Bucket.KEY, Revision.tombstoneKey(main, 0), kv.toByteArray());
    }

    @Test
    void identicalBackendsHaveNoDifference() throws IOException {
        var first = digest("m1", 7, backend -> put(backend, 2, "a", "1"));
        var second = digest("m2", 7, backend -> put(backend, 2, "a", "1"));
        assertThat(ReplicaConsistency.difference(List.of(first, second))).isEmpty();
    }

    @Test
    void aDifferenceNamesBucketAndKey() throws IOException {
        var first = digest("m1", 7, backend -> put(backend, 2, "a", "1"));
        var second = digest("m2", 7, backend -> put(backend, 2, "a", "2"));
        assertThat(ReplicaConsistency.difference(List.of(first, second)).orElseThrow())
                .contains("KEY", "2_0", "m1", "m2", "entry 7");
    }

    @Test
    void aMissingRowIsADifference() throws IOException {
        var first = digest("m1", 7, _ -> {});
        var second = digest("m2", 7, backend -> backend.put(Bucket.LEASE, new byte[] {1}, new byte[] {2}));
        assertThat(ReplicaConsistency.difference(List.of(first, second)).orElseThrow())
                .contains("LEASE", "nothing");
    }

    @Test
    void longValuesAreComparedToo() throws IOException {
        var first = digest("m1", 7, backend -> put(backend, 2, "a", "x".repeat(5_000)));
        var second = digest("m2", 7, backend -> put(backend, 2, "a", "x".repeat(4_999) + "y"));
        assertThat(ReplicaConsistency.difference(List.of(first, second))).isPresent();
    }

    @Test
    void membersAtDifferentIndexesAreNotCompared() throws IOException {
        var first = digest("m1", 7, backend -> put(backend, 2, "a", "1"));
        var second = digest("m2", 8, backend -> put(backend, 2, "a", "2"));
        assertThat(ReplicaConsistency.difference(List.of(first, second))).isEmpty();
    }

    @Test
    void compactionProgressIsIgnored() throws IOException {
        var compactRevision = Revision.putKey(5, 0);
        var first = digest("m1", 7, backend -> {
            put(backend, 2, "a", "1");
            put(backend, 3, "b", "1");
            put(backend, 4, "a", "2");
            delete(backend, 5, "b");
            put(backend, 6, "a", "3");
            backend.put(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes(), compactRevision);
        });
        var second = digest("m2", 7, backend -> {
            put(backend, 4, "a", "2");
            put(backend, 6, "a", "3");
            backend.put(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes(), compactRevision);
            backend.put(Bucket.META, MetaKey.FINISHED_COMPACTION.bytes(), compactRevision);
        });
        assertThat(ReplicaConsistency.difference(List.of(first, second))).isEmpty();
        var missingLiveRevision = digest("m3", 7, backend -> {
            put(backend, 6, "a", "3");
            backend.put(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes(), compactRevision);
        });
        assertThat(ReplicaConsistency.difference(List.of(first, missingLiveRevision))
                        .orElseThrow())
                .contains("4_0");
    }

    @Test
    void nameOfAnUnpublishedMemberIsIgnored() throws IOException {
        var first = digest("m1", 7, backend -> putMember(backend, "{\"id\":1,\"name\":\"a\",\"peerURLs\":[\"x\"]}"));
        var second = digest("m2", 7, backend -> putMember(backend, "{\"id\":1,\"peerURLs\":[\"x\"]}"));
        assertThat(ReplicaConsistency.difference(List.of(first, second))).isEmpty();
    }

    private static void putMember(Backend backend, String json) {
        backend.put(Bucket.MEMBERS, "1".getBytes(UTF_8), json.getBytes(UTF_8));
    }

    @Test
    void digestCanBeReadFromAClosedFile() throws IOException {
        var disk = new FakeDisk(1);
        try (var backend = Backend.open(disk, FILE)) {
            put(backend, 2, "a", "1");
            backend.consistentIndex(7);
            backend.commit();
        }
        var first = ReplicaConsistency.of("m1", disk, FILE);
        assertThat(first.index()).isEqualTo(7);
        assertThat(ReplicaConsistency.difference(List.of(first, digest("m2", 7, backend -> put(backend, 2, "a", "1")))))
                .isEmpty();
    }
}
