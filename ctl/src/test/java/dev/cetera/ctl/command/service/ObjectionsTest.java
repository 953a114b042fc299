package dev.cetera.ctl.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.doctor.DataDirectory;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.ctl.doctor.Severity;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ObjectionsTest {
    @ParameterizedTest
    @CsvSource({
        "UNSAFE, directory-damaged, 3.4.23, true, true",
        "UNSAFE, newer-entries, 3.4.23, true, true",
        "UNSAFE, zombie-member, 3.6.18, true, true",
        "WARNING, zombie-member, 3.5.16, false, false",
        "UNSAFE, v2-content, 3.6.18, true, true",
        "UNSAFE, v2-content, 3.7.5, false, false",
        "UNSAFE, member-not-started, 3.5.16, false, false",
        "UNSAFE, learners, 3.5.16, false, false",
        "WARNING, alarm-nospace, 3.5.16, false, true",
        "WARNING, auth-revision-mismatch, 3.5.16, false, true",
        "UNSAFE, member-diverged, 3.5.16, true, false",
        "UNSAFE, member-emptied, 3.5.16, true, false",
        "UNSAFE, split-cluster, 3.5.16, true, true",
        "UNSAFE, hash-mismatch, 3.5.16, false, true"
    })
    void onlyWhatEtcdCannotServePreventsTheWayBack(
            Severity severity, String check, String release, boolean preventsHandBack, boolean preventsTakeOver)
            throws IOException {
        var findings = List.of(new Finding(severity, check, "m1", "", ""));
        var etcd = Objects.requireNonNull(Version.parse(release));

        assertThat(Objections.ofDirectory(DataDirectory.of(Path.of("unused")), findings, etcd))
                .hasSize(preventsHandBack ? 1 : 0);
        assertThat(Objections.ofCluster(findings, etcd)).hasSize(preventsTakeOver ? 1 : 0);
    }
}
