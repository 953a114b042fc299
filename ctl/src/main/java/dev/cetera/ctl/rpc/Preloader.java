package dev.cetera.ctl.rpc;

import io.grpc.Context;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverRegistry;
import java.security.SecureRandom;
import java.text.DecimalFormatSymbols;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;

/// Initializes the parts of the JDK and of gRPC that the first connection needs, on another thread, while the
/// command's thread initializes Netty. It only fills caches, so nothing waits for it. It must not use Netty, whose
/// static initializers depend on each other and could deadlock. Thread-safe.
final class Preloader {
    private static final AtomicBoolean TRANSPORT_STARTED = new AtomicBoolean();

    private Preloader() {}

    static void preloadTransport() {
        if (TRANSPORT_STARTED.getAndSet(true)) {
            return;
        }
        Thread.ofPlatform().name("preloader").daemon().start(() -> {
            var _ = new SecureRandom(); // names the temporary file of Netty's native library
            var _ = NameResolverRegistry.getDefaultRegistry();
            var _ = LoadBalancerRegistry.getDefaultRegistry();
            var _ = DecimalFormatSymbols.getInstance(Locale.ROOT); // gRPC formats thread names
            var _ = Runnable.class.getAnnotations(); // Netty reads the annotations of its handlers
            var _ = Context.current();
        });
    }
}
