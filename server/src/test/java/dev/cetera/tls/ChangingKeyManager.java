package dev.cetera.tls;

import dev.cetera.tls.TestCa.SignedCertificate;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/// Presents the current certificate in each full handshake. A client with it keeps its sessions across a renewal, as
/// many foreign clients do.
public final class ChangingKeyManager extends X509ExtendedKeyManager {
    private final Supplier<SignedCertificate> identity;

    public ChangingKeyManager(Supplier<SignedCertificate> identity) {
        this.identity = identity;
    }

    @Override
    public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
        return "own";
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return new X509Certificate[] {identity.get().x509()};
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return identity.get().keys().getPrivate();
    }

    @Override
    public String @Nullable [] getClientAliases(String type, Principal[] issuers) {
        return null;
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
        return "own";
    }

    @Override
    public String @Nullable [] getServerAliases(String type, Principal[] issuers) {
        return null;
    }

    @Override
    public @Nullable String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
        return null;
    }
}
