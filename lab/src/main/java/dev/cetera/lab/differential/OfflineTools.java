package dev.cetera.lab.differential;

import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Takes backups, and runs Go's offline tools on backups and data directories. Confined to its [Deployment].
final class OfflineTools {
    private static final Pattern REVISION = Pattern.compile("\"revision\":\\d+");

    private final Processes processes;
    private final Client client;
    private final Path backup;

    /// Whether the backup ends with a checksum, which only the Snapshot RPC appends.
    private boolean backupHasChecksum;

    OfflineTools(Processes processes, Client client) {
        this.processes = processes;
        this.client = client;
        this.backup = processes.directory().resolve("backup.db");
    }

    void saveSnapshot(int member) throws IOException {
        client.catchUp(member);
        Outcome snapshot = client.sendAsRoot(member, Request.empty("Snapshot"));
        if (!snapshot.succeeded()) {
            throw processes.failure(Finding.Kind.RESPONSE, "Snapshot", "refused: " + snapshot);
        }
        Files.write(backup, snapshot.as(SnapshotResponse.class).getBlob().toByteArray());
        backupHasChecksum = true;
    }

    void copyBackend(int member) throws IOException {
        Files.copy(backend(member), backup, StandardCopyOption.REPLACE_EXISTING);
        backupHasChecksum = false;
    }

    void restore(int number, Release release, String initialCluster) throws IOException, InterruptedException {
        Member member = processes.member(number);
        Directories.delete(member.dataDir());
        var _ = processes.run(List.of(
                Programs.offlineTool(release),
                "snapshot",
                "restore",
                backup.toString(),
                "--skip-hash-check=" + !backupHasChecksum,
                "--name=" + member.name(),
                "--data-dir=" + member.dataDir(),
                "--initial-cluster=" + initialCluster,
                "--initial-advertise-peer-urls=" + member.peerUrl()));
    }

    void defragment(int member, Release release) throws IOException, InterruptedException {
        String dataDir = "--data-dir=" + processes.member(member).dataDir();
        var _ = processes.run(List.of(Programs.offlineTool(release), "defrag", dataDir));
    }

    /// Checks the backend's pages with `snapshot status`, and returns the revision that it finds.
    String inspect(int member, Release release) throws IOException, InterruptedException {
        // Some releases of the tool write to the file.
        Path copy = processes.directory().resolve("inspected.db");
        Files.copy(backend(member), copy, StandardCopyOption.REPLACE_EXISTING);
        String status = processes.run(
                List.of(Programs.offlineTool(release), "snapshot", "status", "--write-out=json", copy.toString()));
        return REVISION.matcher(status)
                .results()
                .map(MatchResult::group)
                .toList()
                .toString();
    }

    private Path backend(int member) {
        return processes.member(member).dataDir().resolve("member/snap/db");
    }
}
