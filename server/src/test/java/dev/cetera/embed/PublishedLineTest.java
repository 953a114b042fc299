package dev.cetera.embed;

import static dev.cetera.testkit.LoopbackPorts.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PublishedLineTest {
    @Test
    void theClientPortAcceptsConnectionsWhenPublicationIsLogged(@TempDir Path dir) throws Exception {
        int port = freePort();
        var config = Config.ofFlags(
                "--name=a",
                "--data-dir=" + dir,
                "--listen-client-urls=http://127.0.0.1:" + port,
                "--advertise-client-urls=http://127.0.0.1:" + port,
                "--listen-peer-urls=http://127.0.0.1:0",
                "--initial-advertise-peer-urls=http://127.0.0.1:0");
        var connected = new CompletableFuture<Boolean>();
        var handler = new Handler() {
            @Override
            public void publish(LogRecord record) {
                if (String.valueOf(record.getMessage()).startsWith("published ")) {
                    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                        connected.complete(socket.isConnected());
                    } catch (IOException e) {
                        connected.completeExceptionally(e);
                    }
                }
            }

            @Override
            public void flush() {}

            @Override
            public void close() {}
        };
        var logger = Logger.getLogger("etcdserver");
        var level = logger.getLevel();
        logger.setLevel(Level.INFO);
        logger.addHandler(handler);
        try (var member = Cetera.start(config, _ -> {})) {
            member.awaitServing(60_000);
        } finally {
            logger.removeHandler(handler);
            logger.setLevel(level);
        }
        assertThat(connected).isCompletedWithValue(true);
    }
}
