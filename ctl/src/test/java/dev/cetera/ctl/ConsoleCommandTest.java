package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class ConsoleCommandTest {
    @Test
    void aPortOutOfRangeIsRefused() {
        assertThat(CommandResult.line("console", "--port=65536"))
                .isEqualTo(new CommandResult(128, "", "Error: --port must be from 0 to 65535, not 65536\n"));
    }

    @Test
    void aPortInUseIsNamed() throws Exception {
        try (var taken = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            var address = "127.0.0.1:" + taken.getLocalPort();
            var result = CommandResult.line("console", "--port=" + taken.getLocalPort(), "--endpoints=" + address);
            assertThat(result.code()).isEqualTo(1);
            assertThat(result.out()).isEmpty();
            assertThat(result.err())
                    .startsWith("Error: cannot listen on " + address)
                    .contains("--port");
        }
    }
}
