package dev.cetera.tls;

import dev.cetera.golang.GoCaBundles;
import dev.cetera.logs.Log;
import dev.cetera.x509.CertificateVerifier;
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
    private final List<X509Certificate> acceptedIssuers;

    private final AllowedNames allowedNames;

    private CaTrustManager(
            @Nullable CertificateVerifier verifier, List<X509Certificate> acceptedIssuers, AllowedNames allowedNames) {
        this.verifier = verifier;
        this.acceptedIssuers = acceptedIssuers;
        this.allowedNames = allowedNames;
    }

    /// Trusts the CAs in these files, or the system's if there is no file.
    ///
    /// @param isFirst whether this is the first load, at which a file may be empty, as in etcd. Later, an empty
    ///     file is probably being rewritten.
    static CaTrustManager of(List<String> files, AllowedNames allowedNames, boolean isFirst) throws TlsException {
        if (!files.isEmpty()) {
            return ofCertificates(read(files, isFirst), allowedNames);
        }
        var systemRoots = GoCaBundles.certificates(System.getenv());
        try {
            var verifier = systemRoots.isEmpty()
                    ? CertificateVerifier.ofJdkTrustStore()
                    : new CertificateVerifier(systemRoots);
            return new CaTrustManager(verifier, List.of(), allowedNames);
        } catch (GeneralSecurityException e) {
            throw new TlsException("cannot use the JDK's trust store (" + e.getMessage() + ")", e);
        }
    }

    static CaTrustManager ofCertificates(List<X509Certificate> cas, AllowedNames allowedNames) {
        var verifier = new CertificateVerifier(cas);
        return new CaTrustManager(verifier, verifier.roots(), allowedNames);
    }

    private static List<X509Certificate> read(List<String> files, boolean isFirst) throws TlsException {
        var cas = new ArrayList<X509Certificate>();
        for (var file : files) {
            var certificates = PemFiles.certificates(file, PemFiles.blocks(file, PemFiles.read(file)));
            if (certificates.isEmpty()) {
                if (!isFirst) {
                    throw new TlsException("no certificates in " + file);
                }
                Log.of("pkg/transport").warning("no certificates in " + file + ", so it adds no trusted CA");
            }
            cas.addAll(certificates);
        }
        return cas;
    }

    /// Returns a trust manager that accepts every certificate, for members with self-signed certificates.
    static CaTrustManager trustAll() {
        return new CaTrustManager(null, List.of(), AllowedNames.ANY);
    }

    /// Returns the trusted CAs, including those of the system.
    List<X509Certificate> roots() {
        return verifier == null ? List.of() : verifier.roots();
    }

    /// Finds the paths of certificates that a handshake has accepted. If they have expired since, which a resumed
    /// session does not show, they count as the path.
    RemoteChain chain(RemoteChain.Role role, List<X509Certificate> sent) {
        List<List<X509Certificate>> paths = verifier == null
                ? List.of()
                : role == RemoteChain.Role.CALLER ? verifier.clientPaths(sent) : verifier.serverPaths(sent);
        return new RemoteChain(role, sent, paths.isEmpty() ? List.of(sent) : paths, roots());
    }

    private void checkName(X509Certificate certificate) throws CertificateException {
        var rejection = allowedNames.rejection(certificate);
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
        try {
            checkClient(List.of(chain));
        } catch (CertificateException e) {
            RejectedCertificate.attach(e, chain[0]);
            throw e;
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        if (verifier != null) {
            try {
                verifier.verifyServer(List.of(chain), engine.getPeerHost());
                checkName(chain[0]);
            } catch (CertificateException e) {
                throw badCertificate(e);
            }
        }
    }

    /// Wraps a failure so that the JDK sends the `bad certificate` alert, which etcd members send for every
    /// verification failure and which the server logs. The JDK sends it only for an invalid signature. This works
    /// only on the client side.
    private static CertificateException badCertificate(CertificateException e) {
        var cause = new CertPathValidatorException(
                e.getMessage(), e, null, -1, CertPathValidatorException.BasicReason.INVALID_SIGNATURE);
        return new CertificateException(e.getMessage(), cause);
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
        return acceptedIssuers.toArray(X509Certificate[]::new);
    }
}
