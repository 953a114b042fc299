package dev.cetera.crypto;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import com.amazon.corretto.crypto.provider.SelfTestStatus;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import javax.crypto.Cipher;
import javax.crypto.NoSuchPaddingException;
import org.jspecify.annotations.Nullable;

/// Makes the JVM prefer the Amazon Corretto Crypto Provider (ACCP) for the algorithms of a [Scope]. The JDK's
/// arithmetic is slow until C2 has compiled it, and ACCP's is native code. The TLS protocol, the validation of
/// certificates and all other algorithms remain the JDK's. That includes ECDH, because ACCP cannot return its secret
/// in the form that the TLS of JDK 27 requests. `docs/design/networking.md` has the savings.
///
/// Providers belong to the whole JVM, so only Cetera's own programs call this class, and never an embedded member or
/// the client. Thread-safe.
public final class NativeCrypto {
    /// The name of the installed provider.
    public static final String PROVIDER_NAME = "CeteraNative";

    /// The algorithms that ACCP computes.
    public enum Scope {
        /// RSA, ECDSA and Ed25519 signatures, EC keys and AES-GCM, for a server.
        SIGNATURES_AND_CIPHER,
        /// Also SHA-256, for a program that runs without C2.
        SIGNATURES_AND_DATA;

        private boolean includes(String type, String algorithm) {
            var name = algorithm.toUpperCase(Locale.ROOT);
            return switch (type) {
                case "Signature" -> name.contains("RSA") || name.contains("ECDSA") || name.startsWith("ED");
                // ACCP would convert a key of the JDK at each use.
                case "KeyFactory" -> name.equals("RSA") || name.equals("EC");
                // A Java client generates a P-256 key for each handshake, also if the server then selects X25519.
                case "KeyPairGenerator" -> name.equals("EC");
                case "Cipher" -> name.equals("AES/GCM/NOPADDING");
                case "MessageDigest" -> this == SIGNATURES_AND_DATA && name.equals("SHA-256");
                default -> false;
            };
        }
    }

    private NativeCrypto() {}

    /// Installs the provider unless it is installed. Call this before loading a key.
    ///
    /// @return the reason if the provider cannot be used; the JVM's providers are then unchanged
    public static Optional<String> install(Scope scope) {
        try {
            Accp.install(scope);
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

        static synchronized void install(Scope scope) {
            var provider = AmazonCorrettoCryptoProvider.INSTANCE;
            if (provider.getLoadingError() == null && provider.getSelfTestStatus() == SelfTestStatus.NOT_RUN) {
                // ACCP has submitted its self-tests to the common pool. Using it before they end would run them twice.
                boolean _ = ForkJoinPool.commonPool().awaitQuiescence(SELF_TEST_SECONDS, TimeUnit.SECONDS);
            }
            provider.assertHealthy();
            Security.insertProviderAt(new ScopedProvider(provider, scope), 1);
        }
    }

    /// Offers those services of another provider that are in a scope.
    @SuppressWarnings("serial") // never serialized
    private static final class ScopedProvider extends Provider {
        private final Provider delegate;
        private final Scope scope;
        private final Service cipher;

        ScopedProvider(Provider delegate, Scope scope) {
            super(PROVIDER_NAME, delegate.getVersionStr(), "Selected algorithms of " + delegate.getName());
            this.delegate = delegate;
            this.scope = scope;
            this.cipher = new CipherService(this, delegate);
        }

        @Override
        public @Nullable Service getService(String type, String algorithm) {
            if (!scope.includes(type, algorithm)) {
                return null;
            }
            return type.equals(cipher.getType()) ? cipher : delegate.getService(type, algorithm);
        }
    }

    /// Offers the AES-GCM of another provider as a [WholeRecordCipher].
    private static final class CipherService extends Provider.Service {
        private final Provider delegate;

        CipherService(Provider provider, Provider delegate) {
            super(provider, "Cipher", "AES/GCM/NoPadding", WholeRecordCipher.class.getName(), null, null);
            this.delegate = delegate;
        }

        @Override
        public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
            try {
                return new WholeRecordCipher(Cipher.getInstance(getAlgorithm(), delegate));
            } catch (NoSuchPaddingException e) {
                throw new NoSuchAlgorithmException(e);
            }
        }
    }
}
