package dev.cetera.ctl.rpc;

import io.grpc.Context;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverRegistry;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.text.DecimalFormatSymbols;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.TrustManagerFactory;

/// Initializes the parts of the JDK and of gRPC that the first connection needs, on background threads, while the
/// command's thread initializes Netty. It only fills caches, so nothing waits for it. It must not use Netty, whose
/// static initializers depend on each other and could deadlock. Thread-safe.
final class Preloader {
    private static final AtomicBoolean TRANSPORT_STARTED = new AtomicBoolean();
    private static final AtomicBoolean TLS_STARTED = new AtomicBoolean();

    private Preloader() {}

    static void preloadTransport() {
        startOnce(TRANSPORT_STARTED, () -> {
            var _ = new SecureRandom(); // names the temporary file of Netty's native library
            var _ = NameResolverRegistry.getDefaultRegistry();
            var _ = LoadBalancerRegistry.getDefaultRegistry();
            var _ = DecimalFormatSymbols.getInstance(Locale.ROOT); // gRPC formats thread names
            var _ = Runnable.class.getAnnotations(); // Netty reads the annotations of its handlers
            var _ = Context.current();
        });
    }

    static void preloadTls() {
        startOnce(TLS_STARTED, () -> {
            try {
                // Netty reads Java's trust store even if the connection has its own CAs.
                TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm())
                        .init((KeyStore) null);
                // Each handshake offers a P-256 key, and the first one computes a large table.
                var generator = KeyPairGenerator.getInstance("EC");
                generator.initialize(new ECGenParameterSpec("secp256r1"));
                var _ = generator.generateKeyPair();
            } catch (GeneralSecurityException e) {
                return; // the connection reports it
            }
        });
    }

    private static void startOnce(AtomicBoolean started, Runnable task) {
        if (started.compareAndSet(false, true)) {
            Thread.ofPlatform().name("preloader").daemon().start(task);
        }
    }
}
