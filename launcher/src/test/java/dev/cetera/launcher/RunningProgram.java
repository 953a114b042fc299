package dev.cetera.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.embed.NodeFactory;
import dev.cetera.embed.Standalone;
import dev.cetera.node.RemovedException;
import dev.cetera.testkit.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.logging.LogManager;

/// The server program with a real member, on a thread of this process. Confined to the test's thread.
final class RunningProgram implements AutoCloseable {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final CompletableFuture<Consumer<Throwable>> exitCallback = new CompletableFuture<>();
    private final CompletableFuture<Integer> exitCode;

    RunningProgram(List<String> args, Map<String, String> environment) {
        var stream = new PrintStream(output, true, UTF_8);
        NodeFactory factory = (config, metrics, peerAccess, onExit) -> {
            exitCallback.complete(onExit);
            return Standalone.openMember(config, metrics, peerAccess, onExit);
        };
        exitCode = CompletableFuture.supplyAsync(
                () -> new Main(factory, stream, stream).run(args, environment), task -> new Thread(task).start());
    }

    /// Standard output and standard error so far.
    String output() {
        return output.toString(UTF_8);
    }

    void awaitOutput(String text) {
        Await.await(text, Duration.ofSeconds(60), () -> exitCode.isDone() || output().contains(text));
        assertThat(output()).contains(text);
    }

    @Override
    public void close() throws IOException {
        exitCallback.getNow(_ -> {}).accept(new RemovedException());
        var _ = exitCode.join();
        LogManager.getLogManager().readConfiguration();
    }
}
