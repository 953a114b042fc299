package dev.cetera.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/// Presents the single configured certificate regardless of the CAs that the other side lists, as Go does. Immutable.
final class SingleCertKeyManager extends X509ExtendedKeyManager {
    private static final String ALIAS = "own";

    private final CertifiedKey certifiedKey;

    SingleCertKeyManager(CertifiedKey certifiedKey) {
        this.certifiedKey = certifiedKey;
    }

    private @Nullable String aliasFor(String @Nullable ... types) {
        var keyAlgorithm = certifiedKey.key().getAlgorithm();
        for (var type : types == null ? new String[0] : types) {
            if (type != null
                    && (type.equals(keyAlgorithm)
                            || type.startsWith(keyAlgorithm + "_")
                            || (isEdwards(type) && isEdwards(keyAlgorithm)))) {
                return ALIAS;
            }
        }
        return null;
    }

    private static boolean isEdwards(String algorithm) {
        return List.of("EdDSA", "Ed25519").contains(algorithm);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
            String[] keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        return aliasFor(keyType);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        return aliasFor(keyType);
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
        return aliases(keyType);
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
        return aliases(keyType);
    }

    private String @Nullable [] aliases(String keyType) {
        var alias = aliasFor(keyType);
        return alias == null ? null : new String[] {alias};
    }

    @Override
    public @Nullable String chooseClientAlias(
            String[] keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return aliasFor(keyType);
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return aliasFor(keyType);
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return certifiedKey.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return certifiedKey.key();
    }
}
