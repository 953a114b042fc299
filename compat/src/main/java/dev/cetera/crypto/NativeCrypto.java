package dev.cetera.crypto;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import com.amazon.corretto.crypto.provider.SelfTestStatus;
import java.security.Security;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;

/// Makes the Amazon Corretto Crypto Provider (ACCP) the JVM's first security provider. The JDK's arithmetic is slow
/// until C2 has compiled it, and ACCP's is native code. The TLS protocol, the validation of certificates and the
/// algorithms that ACCP lacks remain the JDK's.
///
/// Providers belong to the whole JVM, so only Cetera's own programs call this class, and never an embedded member or
/// the client. Thread-safe.
public final class NativeCrypto {
    private NativeCrypto() {}

    /// Installs the provider unless it is installed. Call this before loading a key, because ACCP would convert a key
    /// of the JDK at each use.
    ///
    /// @return the reason if the provider cannot be used; the JVM's providers are then unchanged
    public static Optional<String> install() {
        try {
            Accp.install();
            return Optional.empty();
        } catch (RuntimeException | LinkageError e) {
            return Optional.of(rootCause(e).toString());
        }
    }

    /// ACCP attaches the system's error to its own as a suppressed exception.
    private static Throwable rootCause(Throwable error) {
        var cause = error.getSuppressed().length > 0 ? error.getSuppressed()[0] : error.getCause();
        return cause == null ? error : rootCause(cause);
    }

    /// A class of its own, so that the outer one links without ACCP on the class path.
    private static final class Accp {
        private static final long SELF_TEST_SECONDS = 2;

        static synchronized void install() {
            var provider = AmazonCorrettoCryptoProvider.INSTANCE;
            if (provider.getLoadingError() == null && provider.getSelfTestStatus() == SelfTestStatus.NOT_RUN) {
                // ACCP has submitted its self-tests to the common pool. Using it before they end would run them twice.
                boolean _ = ForkJoinPool.commonPool().awaitQuiescence(SELF_TEST_SECONDS, TimeUnit.SECONDS);
            }
            provider.assertHealthy();
            Security.insertProviderAt(provider, 1);
        }
    }
}
