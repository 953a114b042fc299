package dev.cetera.junit;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The members are child processes. The examples cover a test JVM that really is Java 17.
@Tag("interop")
class ChildProcessInteropTest extends ClusterOperations {
    @Override
    CeteraCluster.Builder builder() {
        return CeteraCluster.builder().childProcesses(true);
    }

    @Test
    void membersEndWhenTheTestJvmIsKilled(@TempDir Path directory) throws IOException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var classPath = System.getProperty("java.class.path");
        var testJvm = new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        classPath,
                        ClusterLeakingMain.class.getName())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (var output = testJvm.inputReader(StandardCharsets.UTF_8)) {
            assertThat(output.readLine()).isEqualTo("started");
            var member = testJvm.children()
                    .filter(child -> child.info().command().orElse("").endsWith("java"))
                    .findAny()
                    .orElseThrow();

            testJvm.toHandle().destroyForcibly();

            // An orphan may remain a zombie, which counts as alive but has no command.
            await(
                    "the end of the member",
                    TIMEOUT,
                    () -> member.info().command().isEmpty());
        } finally {
            testJvm.descendants().forEach(ProcessHandle::destroyForcibly);
            testJvm.destroyForcibly().onExit().join();
        }
    }

    /// Starts a cluster and never closes it.
    static final class ClusterLeakingMain {
        private ClusterLeakingMain() {}

        public static void main(String[] args) throws IOException {
            var unused = CeteraCluster.builder().childProcesses(true).start();
            System.out.println("started");
            System.in.readAllBytes();
        }
    }
}
