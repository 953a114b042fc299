package dev.cetera.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/// Verifies the remote certificate during a handshake. It accepts either certificates that chain to a trusted CA and
/// have the required common name, if one is set, or all certificates. Immutable.
final class CaTrustManager extends X509ExtendedTrustManager {
    /// Null takes anybody's.
    private final @Nullable X509ExtendedTrustManager authorities;

    private final AllowedNames names;

    private CaTrustManager(@Nullable X509ExtendedTrustManager authorities, AllowedNames names) {
        this.authorities = authorities;
        this.names = names;
    }

    /// Of the authorities in these files, or those that the system trusts where there is none.
    static CaTrustManager of(List<String> files, AllowedNames names) throws TlsException {
        try {
            var trusted = files.isEmpty() ? SystemRoots.of(System.getenv()) : read(files);
            KeyStore store = null; // stands for Java's own list
            if (!trusted.isEmpty()) {
                store = KeyStore.getInstance(KeyStore.getDefaultType());
                store.load(null, null);
                int count = 0;
                for (var certificate : trusted) {
                    store.setCertificateEntry(Integer.toString(count++), certificate);
                }
            }
            var factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            return new CaTrustManager((X509ExtendedTrustManager) factory.getTrustManagers()[0], names);
        } catch (TlsException known) {
            throw known;
        } catch (GeneralSecurityException | IOException failed) {
            throw new TlsException(
                    "cannot use the CA certificates in " + files + " (" + failed.getMessage() + ")", failed);
        }
    }

    private static List<X509Certificate> read(List<String> files) throws TlsException {
        var all = new ArrayList<X509Certificate>();
        for (var file : files) {
            var certificates = Pem.certificates(file, Pem.blocks(Pem.read(file)));
            if (certificates.isEmpty()) {
                throw new TlsException("no certificates in " + file);
            }
            all.addAll(certificates);
        }
        return all;
    }

    /// For members whose certificates nobody signed.
    static CaTrustManager anybody() {
        return new CaTrustManager(null, AllowedNames.ANY);
    }

    boolean takesAnybody() {
        return authorities == null;
    }

    private void checkName(X509Certificate[] chain) throws CertificateException {
        var rejection = names.rejection(chain[0]);
        if (rejection != null) {
            throw new CertificateException(rejection);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        if (authorities != null) {
            authorities.checkClientTrusted(AnyKeyUsage.of(chain), authType, engine);
            checkName(chain);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        if (authorities != null) {
            try {
                checkServer(authorities, AnyKeyUsage.of(chain), authType, engine);
                checkName(chain);
            } catch (CertificateException refused) {
                throw bad(refused);
            }
        }
    }

    /// A host's name with an underscore, such as Docker Compose gives, is looked for here: Java refuses it before
    /// it looks into the certificate.
    private static void checkServer(
            X509ExtendedTrustManager authorities, X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        var host = engine.getPeerHost();
        if (host == null || host.indexOf('_') < 0) {
            authorities.checkServerTrusted(chain, authType, engine);
        } else {
            authorities.checkServerTrusted(chain, authType);
            checkHost(chain[0], host);
        }
    }

    /// A `*` in a certificate stands for the first label. The common name counts where there is no other.
    private static void checkHost(X509Certificate certificate, String host) throws CertificateException {
        var names = certificate.getSubjectAlternativeNames() == null
                ? List.of(CommonName.of(certificate))
                : PeerAddressVerifier.hosts(certificate);
        if (!AllowedNames.matches(names, host)) {
            throw new CertificateException(
                    "x509: certificate is valid for " + String.join(", ", names) + ", not " + host);
        }
    }

    /// The server logs what it is told, and what etcd's members tell is `bad certificate`, whatever is wrong
    /// with one. The JDK tells that of wrong signatures alone; a server of ours has no such choice.
    private static CertificateException bad(CertificateException refused) {
        var cause = new CertPathValidatorException(
                refused.getMessage(), refused, null, -1, CertPathValidatorException.BasicReason.INVALID_SIGNATURE);
        return new CertificateException(refused.getMessage(), cause);
    }

    // Only engines are used here.

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        throw new CertificateException("verification of sockets is not supported");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        throw new CertificateException("verification of sockets is not supported");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw new CertificateException("verification requires an SSLEngine");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw new CertificateException("verification requires an SSLEngine");
    }

    /// Empty: a client may show a certificate of any authority, it is looked at when it comes. Go does not
    /// name them either way.
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
