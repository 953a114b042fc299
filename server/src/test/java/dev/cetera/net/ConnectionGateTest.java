package dev.cetera.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ConnectionGateTest {
    private final CompletableFuture<Boolean> opened = new CompletableFuture<>();
    private final ConnectionGate gate = new ConnectionGate(opened);
    private final ArrayList<EmbeddedChannel> admitted = new ArrayList<>();

    private EmbeddedChannel connect() {
        var connection = new EmbeddedChannel();
        gate.hold(connection);
        gate.whenOpen(connection, () -> admitted.add(connection));
        assertThat(connection.config().isAutoRead()).isFalse();
        return connection;
    }

    @Test
    void heldConnectionIsReadOnceGateOpens() {
        var connection = connect();
        assertThat(opened.complete(true)).isTrue();
        connection.runPendingTasks();
        assertThat(connection.config().isAutoRead()).isTrue();
        assertThat(admitted).containsExactly(connection);
    }

    @Test
    void connectionsClosedBeforeGateOpensAreNotRetained() {
        var closed = new ArrayList<EmbeddedChannel>();
        for (int i = 0; i < 100; i++) {
            var connection = connect();
            assertThat(connection.close().isSuccess()).isTrue();
            closed.add(connection);
        }
        assertThat(opened.getNumberOfDependents()).isEqualTo(1);
        assertThat(opened.complete(true)).isTrue();
        closed.forEach(EmbeddedChannel::runPendingTasks);
        assertThat(admitted).isEmpty();
    }
}
