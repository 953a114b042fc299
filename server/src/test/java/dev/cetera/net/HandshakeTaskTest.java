package dev.cetera.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class HandshakeTaskTest {
    @Test
    void olderConnectionsGoFirstAndClosedOnesAreSkipped() {
        var queue = HandshakeTask.newQueue();
        var closing = new EmbeddedChannel();
        var closed = HandshakeTask.executor(queue::add, closing);
        var older = HandshakeTask.executor(queue::add, new EmbeddedChannel());
        var newer = HandshakeTask.executor(queue::add, new EmbeddedChannel());
        var ran = new ArrayList<String>();

        newer.execute(() -> ran.add("newer"));
        closed.execute(() -> ran.add("closed"));
        older.execute(() -> ran.add("older"));
        closing.close().syncUninterruptibly();
        while (!queue.isEmpty()) {
            queue.remove().run();
        }

        assertThat(ran).containsExactly("older", "newer");
    }
}
