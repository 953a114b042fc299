package dev.cetera.ctl.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.systemd.DropInDirectory;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class MoveRecordTest {
    /// Commit 1d39273d wrote the file in a `service take-over` of one of three etcd members, which got SIGKILL after it
    /// had installed the drop-in. The IDs are those of `member list`. Never regenerate it.
    @Test
    void theRecordOfAReleasedCommitIsRead() throws Exception {
        var directory = new DropInDirectory(Path.of("src/test/resources/dev/cetera/ctl/command/service/1d39273d"));
        var members = List.of(0x6f2fce9330770b14L, 0x8890dc1a334d086cL, 0xefa6288d7b693a5eL);

        assertThat(MoveRecord.read(directory))
                .contains(new MoveRecord(
                        "/usr/bin/etcd",
                        "/srv/m1",
                        "/srv/m1/member/wal",
                        members.getFirst(),
                        1901422985352256834L,
                        2,
                        members,
                        members,
                        List.of("app.service")));
    }
}
