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
    void aPasswordIsNotShownWhileItIsTypedEvenIfTheOutputGoesElsewhere() throws IOException {
        var switched = new ArrayList<Terminal.Echo>();
        var nowhere = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        var typed = new ByteArrayInputStream("secret\n".getBytes(StandardCharsets.UTF_8)) {
            @Override
            public synchronized int read() {
                assertThat(switched).containsExactly(Terminal.Echo.OFF);
                return super.read();
            }

            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                assertThat(switched).containsExactly(Terminal.Echo.OFF);
                return super.read(into, offset, length);
            }
        };
        var terminal = new Terminal(typed, nowhere, nowhere, Map.of(), Optional::empty, switched::add, () -> 80);

        assertThat(new PasswordPrompt(terminal).ask("Password: ")).isEqualTo("secret");

        assertThat(switched).containsExactly(Terminal.Echo.OFF, Terminal.Echo.ON);
    }
}
