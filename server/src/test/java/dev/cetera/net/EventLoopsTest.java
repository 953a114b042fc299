package dev.cetera.net;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

final class EventLoopsTest {
    @Test
    void aLoopThatIsRunningATaskAtShutdownClosesItsChannels() throws Exception {
        var eventLoops = EventLoops.create();
        EventLoop loop = eventLoops.peerLoops().next();
        Channel channel = eventLoops.outgoingChannelType().getConstructor().newInstance();
        var _ = loop.register(channel).sync();
        var running = new CountDownLatch(1);
        loop.execute(() -> {
            running.countDown();
            await("the shutdown", Duration.ofSeconds(30), loop::isShuttingDown);
        });
        running.await();

        eventLoops.close();
        var _ = loop.terminationFuture().sync();

        assertThat(channel.isOpen()).isFalse();
        assertThat(channel.isRegistered()).isFalse();
    }
}
