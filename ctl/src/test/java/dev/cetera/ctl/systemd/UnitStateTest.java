package dev.cetera.ctl.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnitStateTest {
    @Test
    void theCommandsBeforeTheStartAreListedWithoutThatOfTheDropIn() {
        var state = UnitState.parse("""
                ExecCondition={ path=/bin/test ; argv[]=/bin/test a=b ; ignore_errors=no ; pid=0 }
                ExecStartPre={ path=/bin/sh ; argv[]=/bin/sh -c one
                DISK=two ; ignore_errors=yes ; pid=0 }
                ExecStartPre={ path=/bin/sh ; argv[]=/bin/sh -c [ -e /usr/lib/cetera/lib/etcd-forwarder ] || exit 1 ; ignore_errors=no }
                Id=etcd.service
                """);

        assertThat(DropIn.otherCommandsBeforeStart(state))
                .containsExactly("ExecCondition=/bin/test a=b", "ExecStartPre=/bin/sh -c one\nDISK=two");
        assertThat(UnitState.parse("ExecStartPre=\n").commandsBeforeStart()).isEmpty();
    }

    @Test
    void theDeclaredLaunchHasTheVariablesOfTheUnitAndOfItsFiles(@TempDir Path dir) throws Exception {
        Files.writeString(dir.resolve("1.env"), "A=file\nB=\n #C=comment\nARGS=\"--one \\\n --two=$$\"\nD=1\n");
        Files.writeString(dir.resolve("2.env"), "D = '2'\r\n");
        var launch = DeclaredLaunch.of(UnitState.parse("""
                ExecStart={ path=/bin/etcd ; argv[]=/bin/etcd $ARGS --name=${A} ; ignore_errors=no ; pid=0 }
                Environment=A=unit B=unit "E=two words" F=1
                EnvironmentFiles=DIR/*.env (ignore_errors=no)
                EnvironmentFiles=DIR/missing/etcd (ignore_errors=yes)
                UnsetEnvironment=F
                WorkingDirectory=!/srv
                """.replace("DIR", dir.toString())));

        assertThat(launch.arguments()).containsExactly("/bin/etcd", "--one", "--two=$$", "--name=file");
        assertThat(launch.variables())
                .containsOnlyKeys("A", "ARGS", "D", "E")
                .containsEntry("D", "2")
                .containsEntry("E", "two words");
        assertThat(launch.directory()).isEqualTo(Path.of("/srv"));
    }

    @Test
    void quotedNamesAreUnquoted() {
        assertThat(UnitState.parse("RequiredBy=a.service \"b\\\\x2dc.service\"\nBoundBy=\n")
                        .directDependents())
                .containsExactly("a.service", "b\\x2dc.service");
    }

    @Test
    void onlyTheForwardersMountCoversAProgram() throws Exception {
        var mounts = "BindReadOnlyPaths=/a:/b:rbind -/usr/lib/cetera/lib/etcd-forwarder:/opt/etcd:rbind\n";

        assertThat(DropIn.coveredProgram(UnitState.parse(mounts))).contains(Path.of("/opt/etcd"));
        assertThat(DropIn.coveredProgram(UnitState.parse("BindReadOnlyPaths=/a:/b:rbind\n")))
                .isEmpty();
    }

    @Test
    void theDropInsAreReadIfSystemctlCannotPrintTheMounts(@TempDir Path directory) throws Exception {
        var own = Files.writeString(
                directory.resolve("a.conf"), "BindReadOnlyPaths=-" + DropIn.FORWARDER + ":/opt/etcd\n");
        var reset = Files.writeString(directory.resolve("b.conf"), "[Service]\n BindPaths =\n");
        var state = "BindReadOnlyPaths=[unprintable]\nDropInPaths=%s %s\n";

        assertThat(DropIn.coveredProgram(UnitState.parse(state.formatted(reset, own))))
                .contains(Path.of("/opt/etcd"));
        assertThat(DropIn.coveredProgram(UnitState.parse(state.formatted(own, reset))))
                .isEmpty();
    }

    @Test
    void theDropInOfAnAliasIsTheUnitsOwnAndThatOfATemplateIsNot() {
        var unit = new Unit("etcd@1.service");
        var names = "Names=etcd@1.service store.service\nDropInPaths=/run/systemd/system/%s.d/use-cetera.conf\n";

        assertThat(DropIn.of(unit, UnitState.parse(names.formatted("store.service")))
                        .file())
                .hasToString("/run/systemd/system/store.service.d/use-cetera.conf");
        assertThat(DropIn.of(unit, UnitState.parse(names.formatted("etcd@.service")))
                        .file())
                .hasToString("/etc/systemd/system/etcd@1.service.d/use-cetera.conf");
    }
}
