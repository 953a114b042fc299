package dev.cetera.tls;

import dev.cetera.x509.CertificateVerifier;
import dev.cetera.x509.Pem;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/// Verifies the remote certificate during a handshake. It accepts either certificates that chain to a trusted CA and
/// have the required common name, if one is set, or all certificates. Immutable.
final class CaTrustManager extends X509ExtendedTrustManager {
    /// The chain verifier, or null to accept every certificate.
    private final @Nullable CertificateVerifier verifier;

    /// The CAs listed in the TLS certificate request.
    private final List<X509Certificate> advertised;

    private final AllowedNames names;

    private CaTrustManager(
            @Nullable CertificateVerifier verifier, List<X509Certificate> advertised, AllowedNames names) {
        this.verifier = verifier;
        this.advertised = advertised;
        this.names = names;
    }

    /// Trusts the CAs in these files, or the system's if there is no file.
    static CaTrustManager of(List<String> files, AllowedNames names) throws TlsException {
        if (!files.isEmpty()) {
            return trusting(read(files), names);
        }
        var system = SystemRoots.of(System.getenv());
        try {
            var verifier = system.isEmpty() ? CertificateVerifier.ofJdkTrustStore() : new CertificateVerifier(system);
            return new CaTrustManager(verifier, List.of(), names);
        } catch (GeneralSecurityException failed) {
            throw new TlsException("cannot use the JDK's trust store (" + failed.getMessage() + ")", failed);
        }
    }

    static CaTrustManager trusting(List<X509Certificate> cas, AllowedNames names) {
        var verifier = new CertificateVerifier(cas);
        return new CaTrustManager(verifier, verifier.roots(), names);
    }

    private static List<X509Certificate> read(List<String> files) throws TlsException {
        var all = new ArrayList<X509Certificate>();
        for (var file : files) {
            var certificates = PemFiles.certificates(file, Pem.blocks(PemFiles.read(file)));
            if (certificates.isEmpty()) {
                throw new TlsException("no certificates in " + file);
            }
            all.addAll(certificates);
        }
        return all;
    }

    /// Returns a trust manager that accepts every certificate, for members with self-signed certificates.
    static CaTrustManager anybody() {
        return new CaTrustManager(null, List.of(), AllowedNames.ANY);
    }

    private void checkName(X509Certificate certificate) throws CertificateException {
        var rejection = names.rejection(certificate);
        if (rejection != null) {
            throw new CertificateException(rejection);
        }
    }

    void checkClient(List<X509Certificate> chain) throws CertificateException {
        if (verifier != null) {
            verifier.verifyClient(chain);
            checkName(chain.getFirst());
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkClient(List.of(chain));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        if (verifier != null) {
            try {
                verifier.verifyServer(List.of(chain), engine.getPeerHost());
                checkName(chain[0]);
            } catch (CertificateException refused) {
                throw badCertificate(refused);
            }
        }
    }

    /// Wraps a failure so that the JDK sends the `bad certificate` alert, which etcd members send for every
    /// verification failure and which the server logs. The JDK sends it only for an invalid signature. This works
    /// only on the client side.
    private static CertificateException badCertificate(CertificateException refused) {
        var cause = new CertPathValidatorException(
                refused.getMessage(), refused, null, -1, CertPathValidatorException.BasicReason.INVALID_SIGNATURE);
        return new CertificateException(refused.getMessage(), cause);
    }

    // Only the SSLEngine overloads are used.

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

    /// Returns the CAs by which a client with several certificates selects one. As in Go, the system's CAs are not
    /// listed.
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return advertised.toArray(X509Certificate[]::new);
    }
}
