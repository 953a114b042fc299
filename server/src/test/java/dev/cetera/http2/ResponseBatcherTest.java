package dev.cetera.http2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.loop.BatchScope;
import dev.cetera.loop.BatchingThread;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ResponseBatcherTest {
    private final EventLoop loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()).next();
    private final ConcurrentLinkedQueue<String> sent = new ConcurrentLinkedQueue<>();

    @AfterEach
    void stopLoop() {
        var _ = loop.parent().shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    /// Returns what was sent, after the event loop has run its queued tasks.
    private List<String> awaitSent() throws Exception {
        loop.submit(() -> {}).sync();
        return List.copyOf(sent);
    }

    /// A thread whose deferred actions run only when the test runs them.
    private static final class ManualBatchThread extends Thread implements BatchScope {
        final Set<Runnable> endTasks = new LinkedHashSet<>();

        ManualBatchThread(Runnable work) {
            super(work);
        }

        @Override
        public void deferToBatchEnd(Runnable task) {
            endTasks.add(task);
        }
    }

    @Test
    void responsesReachTheEventLoopTogetherAtTheEndOfABatch() throws Exception {
        var responseBatcher = loop.submit(() -> ResponseBatcher.of(loop)).get();
        var batchThread = new ManualBatchThread(() -> {
            responseBatcher.add(() -> sent.add("first"));
            responseBatcher.add(() -> sent.add("second"));
        });
        batchThread.start();
        batchThread.join();
        assertThat(awaitSent()).isEmpty();
        assertThat(batchThread.endTasks).hasSize(1);
        batchThread.endTasks.forEach(Runnable::run);
        assertThat(awaitSent()).containsExactly("first", "second");
    }

    @Test
    void failingSendTaskDoesNotBlockTheOthers() throws Exception {
        var responseBatcher = loop.submit(() -> ResponseBatcher.of(loop)).get();
        var thread = new BatchingThread("round", worker -> {
            responseBatcher.add(() -> {
                throw new IllegalStateException("the connection is broken");
            });
            responseBatcher.add(() -> sent.add("other"));
        });
        thread.start();
        thread.join();
        var _ = awaitSent();
        assertThat(awaitSent()).containsExactly("other");
    }
}
