package dev.cetera.junit;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A member in this JVM: `dev.cetera.embed.Cetera`, called by reflection because a [ServerClassLoader] loads it. All
/// members share one loader, so that only the first start pays for loading classes.
///
/// Thread-safe.
final class InProcessServer implements Server {
    private static @Nullable ClassLoader sharedLoader;

    private final CompletableFuture<Void> serving = new CompletableFuture<>();
    private volatile @Nullable AutoCloseable member;
    private volatile boolean ended;

    private InProcessServer() {}

    /// See [Server.Launcher#launch].
    static Server launch(List<String> flags) throws IOException {
        var server = new InProcessServer();
        var thread = Thread.currentThread();
        var previous = thread.getContextClassLoader();
        try {
            var loader = loader();
            // The member's threads inherit the context class loader, which libraries use to look up providers.
            thread.setContextClassLoader(loader);
            server.start(loader, flags);
        } catch (InvocationTargetException e) {
            server.onFailure(e.getTargetException());
        } catch (ReflectiveOperationException e) {
            throw new IOException("cannot load the server: " + e, e);
        } finally {
            thread.setContextClassLoader(previous);
        }
        return server;
    }

    private static synchronized ClassLoader loader() throws IOException, ReflectiveOperationException {
        if (sharedLoader == null) {
            try (var directory = new TemporaryDirectory()) {
                var loader = new ServerClassLoader(ServerJars.extract(directory.path()));
                loader.loadClass("dev.cetera.logs.Log")
                        .getMethod("useParent", String.class)
                        .invoke(null, LOG.getName());
                sharedLoader = loader;
            }
        }
        return sharedLoader;
    }

    private void start(ClassLoader loader, List<String> flags) throws ReflectiveOperationException {
        var configType = loader.loadClass("dev.cetera.config.Config");
        var memberType = loader.loadClass("dev.cetera.embed.Cetera");
        var config =
                configType.getMethod("ofFlags", String[].class).invoke(null, (Object) flags.toArray(String[]::new));
        Consumer<Throwable> failureHandler = this::onFailure;
        var instance = memberType.getMethod("start", configType, Consumer.class).invoke(null, config, failureHandler);
        member = (AutoCloseable) instance;
        var ready = (CompletableFuture<?>) memberType.getMethod("serving").invoke(instance);
        var unused = ready.thenRun(() -> serving.complete(null));
    }

    private void onFailure(Throwable cause) {
        kill();
        if (!serving.completeExceptionally(cause)) {
            System.getLogger("dev.cetera.junit").log(System.Logger.Level.WARNING, "a member has ended", cause);
        }
    }

    @Override
    public CompletableFuture<Void> serving() {
        return serving;
    }

    @Override
    public boolean isAlive() {
        return !ended;
    }

    @Override
    public void stop() {
        ended = true;
        var currentMember = member;
        if (currentMember != null) {
            try {
                currentMember.close();
            } catch (Exception e) {
                throw new IllegalStateException("cannot close the member", e);
            }
        }
    }

    /// Closes the member with the interrupt flag set, so that it waits neither for a leadership transfer nor for calls.
    @Override
    public void kill() {
        boolean interrupted = Thread.interrupted();
        Thread.currentThread().interrupt();
        try {
            stop();
        } finally {
            if (!interrupted) {
                Thread.interrupted();
            }
        }
    }
}
