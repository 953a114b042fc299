package dev.cetera.ca;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CopiedCaFileTest {
    private final ClusterCa ca = ClusterCa.generate(Instant.now(), ClusterCa.DEFAULT_VALIDITY);

    @Test
    void isReadAsEditorsAndToolsWriteIt(@TempDir Path directory) throws Exception {
        var file = directory.resolve("cluster.pem");
        ClusterCaFile.create(file, ca);
        var text = Files.readString(file);
        for (var copy : List.of("# managed\n" + text, text + "a note\n", text.indent(4), text.replace("\n", "\r\n"))) {
            for (var charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE)) {
                Files.writeString(file, "\uFEFF" + copy, charset);
                assertThat(ClusterCaFile.read(file).activeId()).isEqualTo(ca.activeId());
            }
        }
        Files.writeString(file, text.replace('\n', ' '));
        assertThatThrownBy(() -> ClusterCaFile.read(file)).hasMessageContaining("line breaks are lost");
        Files.writeString(file, text + text);
        assertThatThrownBy(() -> ClusterCaFile.read(file)).hasMessageContaining("more than one");
    }

    @Test
    void replacedFileKeepsItsGroupAndMode(@TempDir Path directory) throws Exception {
        var file = directory.resolve("cluster.pem");
        ClusterCaFile.create(file, ca);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        if (Files.getAttribute(file, "unix:uid").equals(0)) {
            Files.setAttribute(file, "unix:gid", 1);
        }
        var before = Files.readAttributes(file, "unix:gid,mode");
        ClusterCaFile.replace(file, ca);
        assertThat(Files.readAttributes(file, "unix:gid,mode")).isEqualTo(before);
    }
}
