package dev.cetera.lab.interop.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Both programs take the same URLs for log files, and keep their modes in a rotation.
@Tag("interop")
@Tag("release")
class LogOutputsInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private Member member(String name) throws Exception {
        return scope.closing(Member.create(scope.directory(), name));
    }

    @ParameterizedTest
    @ValueSource(strings = {"cetera", "etcd-3.7"})
    void fileUrlsNameTheirPathsOrAreRefused(String program) throws Exception {
        var directory = scope.directory();
        member("valid")
                .start(
                        Program.underTest(program),
                        "--log-outputs=file://%1$s/a,file:%1$s/b%%20+c,FILE://localhost%1$s/d?".formatted(directory));
        for (var name : List.of("a", "b +c", "d")) {
            Await.await(name + " has lines", Cluster.WAIT_TIMEOUT, () -> Files.size(directory.resolve(name)) > 0);
        }

        var invalid = member("invalid");
        for (var url : List.of("file://host%s/e", "file://%s/e?query", "file://%s/e#fragment")) {
            invalid.launch(Program.underTest(program), "--log-outputs=" + url.replace("%s", directory.toString()));
            assertThat(invalid.awaitExit()).as(url).isEqualTo(1);
        }
        assertThat(directory.resolve("e")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"cetera", "etcd-3.7"})
    void rotationAndCompressionKeepModeAndOwner(String program) throws Exception {
        var logs = Files.createDirectory(scope.directory().resolve("logs"));
        var log = Files.write(logs.resolve("etcd.log"), new byte[(1 << 20) - 1]);
        Files.setPosixFilePermissions(log, PosixFilePermissions.fromString("rw-r-----"));
        Files.setAttribute(log, "unix:uid", 61234);
        Files.setAttribute(log, "unix:gid", 4);
        var access = Files.readAttributes(log, "unix:mode,uid,gid");

        member("m1")
                .start(
                        Program.underTest(program),
                        "--log-outputs=" + log,
                        "--enable-log-rotation",
                        "--log-rotation-config-json={\"maxsize\":1,\"compress\":true}");

        Await.await("the old file is compressed", Cluster.WAIT_TIMEOUT, () -> {
            try (var files = Files.list(logs)) {
                return files.filter(file -> !file.equals(log))
                        .allMatch(file -> file.toString().endsWith(".gz"));
            }
        });
        assertThat(logs.toFile().listFiles())
                .hasSize(2)
                .allSatisfy(file -> assertThat(Files.readAttributes(file.toPath(), "unix:mode,uid,gid"))
                        .isEqualTo(access));
    }
}
