package dev.cetera.ctl.session;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SignalsTest {
    private static final int ENDED_BY_SIGTERM = 143;

    /// A command that cleans up after a signal.
    static final class Command {
        private Command() {}

        static void main() throws InterruptedException {
            Signals.restoreDefaultAction();
            var signaled = new CountDownLatch(1);
            try (var _ = Signals.onSignal(signaled::countDown);
                    var _ = Termination.watch()) {
                IO.println("ready");
                signaled.await();
                IO.println("cleaned up");
            }
            Runtime.getRuntime().halt(Termination.complete(0));
        }
    }

    /// With `-Xrs` the JVM handles no signals, so the command must run without handlers.
    @ParameterizedTest
    @CsvSource({"-Xshare:auto, cleaned up", "-Xrs,"})
    void aCommandEndsByTheSignal(String option, String lastLine) throws IOException, InterruptedException {
        var process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        option,
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Command.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (var output = process.inputReader(UTF_8)) {
            assertThat(output.readLine()).isEqualTo("ready");

            process.toHandle().destroy();

            assertThat(output.readLine()).isEqualTo(lastLine);
            assertThat(process.waitFor()).isEqualTo(ENDED_BY_SIGTERM);
        } finally {
            process.destroyForcibly();
        }
    }
}
