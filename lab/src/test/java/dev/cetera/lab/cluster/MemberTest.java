package dev.cetera.lab.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("interop")
class MemberTest {
    @TempDir
    private Path directory = Path.of("");

    /// The shutdown hook may close a member while a campaign restarts it.
    @Test
    void closedMemberCannotBeRestarted() throws Exception {
        Member member = Member.create(directory, "m1");
        member.close();
        assertThatThrownBy(() -> member.launch(new Program("ends", List.of("true"), Map.of())))
                .hasMessage("m1 is closed");
        assertThat(member.isAlive()).isFalse();
    }

    /// A failed AOT training run or a rejected cache has no symptom other than a slow start.
    @Test
    @EnabledOnOs(OS.LINUX)
    @DisabledIfSystemProperty(named = "cetera.server", matches = ".*")
    void ceteraStartsWithItsAotCache() throws Exception {
        try (var member = Member.create(directory, "m1")) {
            member.start(Program.asShipped());
            assertThat(Files.readString(Path.of("/proc/" + member.pid() + "/maps")))
                    .contains("cetera-launcher.aot");
        }
        assertThat(Program.repository().resolve("ctl/target/cetera-ctl.aot")).exists();
    }
}
