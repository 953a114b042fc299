package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.disk.Disk;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The offline commands, in a process whose heap is smaller than the data.
class SmallHeapTest {
    private static final int HEAP_MIB = 24;

    @Test
    void snapshotStatusAndSpaceCountMoreKeysThanTheHeapHolds(@TempDir Path dir) throws Exception {
        var file = createBackend(dir, 250_000);
        var status = ceteractl("snapshot", "status", file.toString(), "--output-release=3.6", "-w=json");
        assertThat(status.out()).contains("\"totalKey\":249999,");
        assertThat(ceteractl("space", "--from=" + file, "-w=json").out()).contains("\"liveKeys\":249999,");
    }

    @Test
    void theDoctorReadsMoreEntriesThanTheHeapHolds(@TempDir Path dir) throws Exception {
        var data = dir.resolve("data");
        var restore = CommandResult.runCtl(
                "snapshot", "restore", createBackend(dir, 2).toString(), "--skip-hash-check", "--data-dir=" + data);
        assertThat(restore.code()).as(restore.err()).isZero();
        var before = CommandResult.runCtl("cluster", "doctor", "--data-dir=" + data);
        assertThat(before.out()).contains("Result: ");
        var put = InternalRaftRequest.newBuilder()
                .setPut(PutRequest.newBuilder().setKey(key(0)).setValue(ByteString.copyFrom(new byte[1 << 20])))
                .build()
                .toByteArray();
        try (var wal = Wal.open(Disk.real(), data.resolve("member/wal"), new Wal.SnapshotMark(1, 1), (_, _) -> {})
                .wal()) {
            for (int i = 0; i < HEAP_MIB; i++) {
                wal.append(HardState.NONE, List.of(new Entry(1, 2 + i, EntryType.NORMAL, put)));
            }
            wal.sync();
        }
        assertThat(ceteractl("cluster", "doctor", "--data-dir=" + data)).isEqualTo(before);
    }

    /// Writes a backend with one put of each key, followed by the deletion of the first key.
    private static Path createBackend(Path dir, int keys) throws IOException {
        var file = dir.resolve("db");
        try (var bolt = Bolt.open(Disk.real(), file, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            var _ = tx.createBucket(Bucket.META.bytes());
            var rows = tx.createBucket(Bucket.KEY.bytes());
            rows.setFillPercent(1);
            for (int i = 0; i < keys; i++) {
                rows.put(Revision.putKey(2, i), row(i));
            }
            rows.put(Revision.tombstoneKey(3, 0), row(0));
            tx.commit();
        }
        return file;
    }

    private static byte[] row(int number) {
        return KeyValue.newBuilder().setKey(key(number)).build().toByteArray();
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("/registry/pods/default/" + number);
    }

    /// Runs a command in its own process. The result has both streams in `out`.
    private static CommandResult ceteractl(String... arguments) throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx" + HEAP_MIB + "m",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName()));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("ETCDCTL_"));
        var process = builder.start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new CommandResult(process.waitFor(), output, "");
    }
}
