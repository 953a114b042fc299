package dev.cetera.ctl.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.version.Version;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EtcdProgramTest {
    /// 3.0 is the version of a cluster that has not decided on one.
    @ParameterizedTest
    @CsvSource({"7, false, false", "6, false, false", "5, true, false", "4, true, true", "0, false, false"})
    void onlyTheNextReleaseMayRaiseTheClusterVersion(int minor, boolean raises, boolean isTooLate) {
        var etcd = new EtcdProgram(Path.of("/usr/bin/etcd"), new Version(3, 6, 18));

        assertThat(etcd.raises(new Version(3, minor, 0))).isEqualTo(raises);
        assertThat(etcd.whyTooLate(new Version(3, minor, 0)).isPresent()).isEqualTo(isTooLate);
    }
}
