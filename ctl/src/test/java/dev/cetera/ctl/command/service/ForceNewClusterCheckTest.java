package dev.cetera.ctl.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ForceNewClusterCheckTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --name a                                 | A=b                          | ''                          | false
            --force-new-cluster                      | A=b                          | ''                          | true
            -force-new-cluster=1                     | A=b                          | ''                          | true
            --force-new-cluster=false                | A=b                          | ''                          | false
            --name a                                 | ETCD_FORCE_NEW_CLUSTER=True  | ''                          | true
            --name a                                 | ETCD_FORCE_NEW_CLUSTER=false | ''                          | false
            --config-file etcd.yml                   | A=b                          | force-new-cluster: true     | true
            --name a                                 | ETCD_CONFIG_FILE=etcd.yml    | {"force-new-cluster":true}  | true
            --config-file=etcd.yml                   | A=b                          | '# force-new-cluster: true' | false
            --config-file=etcd.yml -force-new-cluster | A=b                         | force-new-cluster: false    | false
            """)
    void theSettingIsFoundWhereEtcdReadsIt(
            String arguments, String variable, String file, boolean isSet, @TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("etcd.yml"), file);
        var parts = variable.split("=", -1);

        assertThat(ForceNewClusterCheck.isSet(
                        List.of(arguments.split(" ", -1)), Map.of(parts[0], parts[1]), directory::resolve))
                .isEqualTo(isSet);
    }

    @Test
    void theSettingIsFoundInAFileInUtf16(@TempDir Path directory) throws IOException {
        Files.writeString(
                directory.resolve("etcd.yml"), "\uFEFFforce-new-cluster: true\r\n", StandardCharsets.UTF_16LE);

        assertThat(ForceNewClusterCheck.isSet(List.of("--config-file=etcd.yml"), Map.of(), directory::resolve))
                .isTrue();
    }
}
