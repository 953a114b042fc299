package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.disk.Disk;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.schema.Backend;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The doctor's findings on the member row of a restored directory.
final class MembershipChecksTest extends DataDirFixture {
    @BeforeEach
    void restore() throws IOException {
        var backend = createBackend("old", 10, 0).toString();
        var result =
                CommandResult.runCtl("snapshot", "restore", backend, "--skip-hash-check", "--data-dir", path("new"));
        assertThat(result.code()).as(result.err()).isZero();
    }

    private CommandResult doctor() {
        return CommandResult.runCtl("cluster", "doctor", "--data-dir", path("new"));
    }

    @Test
    void theNameOfAMemberThatHasNeverServedIsNotStale() {
        var result = doctor();
        assertThat(result.out()).doesNotContain("stale-member-row");
        assertThat(result.code()).as(result.out()).isZero();
    }

    @Test
    void aRowThatMissedThePublishedNameIsStale() throws IOException {
        var publish = Request.newBuilder()
                .setMethod("PUT")
                .setPath("/0/members/8e9e05c52164694d/attributes")
                .setVal("{\"name\":\"renamed\"}")
                .build();
        var walDir = snapDir("new").resolveSibling("wal");
        try (var wal = Wal.open(Disk.real(), walDir, new Wal.SnapshotMark(1, 1), (_, _) -> {})
                .wal()) {
            wal.append(new HardState(2, 0, 2), List.of(new Entry(2, 2, EntryType.NORMAL, publish.toByteArray())));
            wal.sync();
        }
        try (var backend = Backend.open(Disk.real(), snapDir("new").resolve("db"))) {
            backend.consistentIndex(2);
            backend.commit();
        }

        assertThat(doctor().out()).contains("stale-member-row (renamed): its backend has an old name");
    }
}
