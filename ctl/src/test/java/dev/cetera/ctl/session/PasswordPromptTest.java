package dev.cetera.ctl.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PasswordPromptTest {
    /// As in `ceteractl --user root get a > file`.
    @Test
    void passwordIsNotEchoedEvenIfOutputIsRedirected() throws IOException {
        var echoChanges = new ArrayList<Terminal.Echo>();
        var nullStream = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        var stdin = new ByteArrayInputStream("secret\n".getBytes(StandardCharsets.UTF_8)) {
            @Override
            public synchronized int read() {
                assertThat(echoChanges).containsExactly(Terminal.Echo.OFF);
                return super.read();
            }

            @Override
            public synchronized int read(byte[] buffer, int offset, int length) {
                assertThat(echoChanges).containsExactly(Terminal.Echo.OFF);
                return super.read(buffer, offset, length);
            }
        };
        var terminal = new Terminal(
                stdin, nullStream, nullStream, Map.of(), Optional::empty, echoChanges::add, () -> 80, () -> false);

        assertThat(new PasswordPrompt(terminal).readPassword("Password: ")).isEqualTo("secret");

        assertThat(echoChanges).containsExactly(Terminal.Echo.OFF, Terminal.Echo.ON);
    }
}
