package dev.cetera.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AcceptPacerTest {
    private final EmbeddedChannel server = new EmbeddedChannel();

    private List<EmbeddedChannel> acceptBurst(ConnectionLimit limit) {
        server.pipeline().addLast(limit, new AcceptPacer(limit));
        var connections = Stream.generate(
                        () -> new EmbeddedChannel(server, DefaultChannelId.newInstance(), true, false))
                .limit(AcceptPacer.MAX_STARTING)
                .toList();
        connections.forEach(server.pipeline()::fireChannelRead);
        return connections;
    }

    private void poll(EmbeddedChannel connection) {
        connection.advanceTimeBy(1, TimeUnit.MILLISECONDS);
        connection.runPendingTasks();
        server.runPendingTasks();
    }

    @Test
    void acceptingWaitsForTheEventLoops() {
        var connections = acceptBurst(new ConnectionLimit(100));
        assertThat(server.config().isAutoRead()).isFalse();
        poll(connections.getFirst());
        assertThat(server.config().isAutoRead()).isTrue();
    }

    @Test
    void acceptingDoesNotResumeAtTheConnectionLimit() {
        var connections = acceptBurst(new ConnectionLimit(AcceptPacer.MAX_STARTING));
        connections.forEach(this::poll);
        assertThat(server.config().isAutoRead()).isFalse();
        var _ = connections.getFirst().close();
        assertThat(server.config().isAutoRead()).isTrue();
    }
}
