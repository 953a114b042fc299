package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class ConsoleCommandTest {
    @Test
    void aPortOutOfRangeIsRefused() {
        assertThat(CommandResult.runCtl("console", "--port=65536"))
                .isEqualTo(new CommandResult(128, "", "Error: --port must be from 0 to 65535, not 65536\n"));
    }

    @Test
    void portInUseIsReportedWithItsAddress() throws Exception {
        try (var boundSocket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            var address = "127.0.0.1:" + boundSocket.getLocalPort();
            var result =
                    CommandResult.runCtl("console", "--port=" + boundSocket.getLocalPort(), "--endpoints=" + address);
            assertThat(result.code()).isEqualTo(1);
            assertThat(result.out()).isEmpty();
            assertThat(result.err())
                    .startsWith("Error: cannot listen on " + address)
                    .contains("--port");
        }
    }
}
