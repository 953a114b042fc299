package dev.cetera.endpoint;

import dev.cetera.x509.CertificateVerifier;
import dev.cetera.x509.Pem;
import dev.cetera.x509.ReloadingFiles;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/// Builds TLS contexts from files that may change. Each new connection checks the files, and after a change resumes no
/// earlier session. If the new content is unusable, the previous content stays in use.
public final class TlsContexts {
    private static final System.Logger LOG = System.getLogger("dev.cetera.client");
    private static final byte[] KEY_CHECK_MESSAGE = "whose key is it".getBytes(StandardCharsets.US_ASCII);

    private TlsContexts() {}

    /// Returns a context that reloads its files when they change.
    ///
    /// @param caFile the trusted CAs; null for the JVM's
    /// @param certFile the client certificate; null for none, in which case `keyFile` is ignored
    /// @throws IllegalArgumentException if the files cannot be loaded
    public static SSLContext context(
            @Nullable Path caFile, @Nullable Path certFile, @Nullable Path keyFile, Checks checks) {
        return context(caFile, List.of(), certFile, keyFile, checks, "");
    }

    /// Returns a reloading context with a fixed server name, for HTTP clients that cannot choose the name to
    /// verify.
    ///
    /// @param extraCas the CAs to trust beside those of `caFile` or the JVM
    /// @param serverName the name that servers' certificates must have; empty for each server's host
    public static SSLContext context(
            @Nullable Path caFile,
            List<X509Certificate> extraCas,
            @Nullable Path certFile,
            @Nullable Path keyFile,
            Checks checks,
            String serverName) {
        var identity = certFile == null || keyFile == null
                ? null
                : reloading(
                        List.of(certFile, keyFile), () -> checkedIdentity(readCertificates(certFile), key(keyFile)));
        var caFiles = caFile == null ? List.<Path>of() : List.of(caFile);
        var verifier = checks == Checks.NONE ? null : reloading(caFiles, () -> loadVerifier(caFile, extraCas));
        return ReplaceableSslContext.following(
                () -> new Contents(identity == null ? null : identity.now(), verifier == null ? null : verifier.now()),
                contents -> contents.newContext(serverName));
    }

    /// What the files held at one time. Each reload yields an unequal value.
    ///
    /// @param verifier null to accept any certificate
    private record Contents(
            @Nullable Identity identity, @Nullable CertificateVerifier verifier) {
        SSLContext newContext(String serverName) {
            try {
                var context = SSLContext.getInstance("TLS");
                context.init(
                        identity == null ? null : new KeyManager[] {new ClientKeyManager(identity)},
                        new TrustManager[] {new ServerTrustManager(verifier, serverName)},
                        null);
                return context;
            } catch (GeneralSecurityException e) {
                throw new IllegalArgumentException("cannot initialize TLS: " + e.getMessage(), e);
            }
        }

        // The generated methods would be linked in the first handshake, which takes a new JVM about 15 ms.
        @Override
        @SuppressWarnings("ReferenceEquality")
        public boolean equals(@Nullable Object object) {
            return object instanceof Contents other && identity == other.identity && verifier == other.verifier;
        }

        @Override
        public int hashCode() {
            return Objects.hash(identity, verifier);
        }
    }

    /// The trusted CAs, and a client certificate with its key.
    public record Credentials(List<X509Certificate> cas, List<X509Certificate> chain, PrivateKey key) {}

    /// Returns a context whose credentials are derived from one file, and again whenever it changes.
    ///
    /// @throws IllegalArgumentException if the file cannot be loaded
    public static SSLContext derivedFrom(
            Path file, ReloadingFiles.Loader<Credentials, Exception> loader, Checks checks) {
        var contents = reloading(List.of(file), () -> {
            var credentials = loader.read();
            return new Contents(
                    new Identity(credentials.chain().toArray(new X509Certificate[0]), credentials.key()),
                    checks == Checks.NONE ? null : new CertificateVerifier(credentials.cas()));
        });
        return ReplaceableSslContext.following(contents::now, current -> current.newContext(""));
    }

    /// Whether members' certificates are verified.
    public enum Checks {
        ALL,
        NONE
    }

    /// Returns a verifier for the CAs in a file, or for the JVM's if `caFile` is null.
    private static CertificateVerifier loadVerifier(@Nullable Path caFile, List<X509Certificate> extraCas)
            throws IOException, GeneralSecurityException {
        var cas = new ArrayList<>(extraCas);
        cas.addAll(caFile == null ? CertificateVerifier.ofJdkTrustStore().roots() : readCertificates(caFile));
        return new CertificateVerifier(cas);
    }

    /// Returns the certificates of a PEM file, of which there is at least one.
    public static List<X509Certificate> readCertificates(Path file) throws IOException, CertificateException {
        var certificates = new ArrayList<X509Certificate>();
        for (var block : Pem.blocks(Files.readAllBytes(file))) {
            if (block.type().endsWith(Pem.CERTIFICATE)) {
                certificates.add(block.certificate());
            }
        }
        if (certificates.isEmpty()) {
            throw new CertificateException("no certificate in " + file);
        }
        return certificates;
    }

    private static PrivateKey key(Path file) throws IOException, GeneralSecurityException {
        for (var block : Pem.blocks(Files.readAllBytes(file))) {
            if (block.type().equals("ENCRYPTED PRIVATE KEY")) {
                throw new GeneralSecurityException("the private key in " + file + " is encrypted");
            }
            if (block.type().endsWith(Pem.PRIVATE_KEY)) {
                return block.privateKey();
            }
        }
        throw new GeneralSecurityException("no private key in " + file);
    }

    private record Identity(X509Certificate[] chain, PrivateKey key) {}

    /// Checks that the key belongs to the certificate. A mismatch would otherwise cause handshake failures without
    /// a clear reason.
    private static Identity checkedIdentity(List<X509Certificate> chain, PrivateKey key)
            throws GeneralSecurityException {
        if (!matches(key, chain.get(0).getPublicKey())) {
            throw new InvalidKeyException("private key does not match public key");
        }
        return new Identity(chain.toArray(new X509Certificate[0]), key);
    }

    private static boolean matches(PrivateKey key, PublicKey publicKey) throws GeneralSecurityException {
        if (key instanceof RSAKey rsa) {
            return publicKey instanceof RSAKey other && rsa.getModulus().equals(other.getModulus());
        }
        var signature = Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : key.getAlgorithm());
        signature.initSign(key);
        signature.update(KEY_CHECK_MESSAGE);
        var signatureBytes = signature.sign();
        try {
            signature.initVerify(publicKey);
            signature.update(KEY_CHECK_MESSAGE);
            return signature.verify(signatureBytes);
        } catch (InvalidKeyException | SignatureException e) {
            return false; // the keys have different algorithms
        }
    }

    private static <T> ReloadingFiles<T> reloading(List<Path> files, ReloadingFiles.Loader<T, Exception> loader) {
        ReloadingFiles.Listener listener = e -> LOG.log(
                System.Logger.Level.WARNING,
                "cannot reload TLS files " + files + ": " + e + "; keeping the previous certificates");
        try {
            return new ReloadingFiles<>(files, loader, listener, System::nanoTime);
        } catch (Exception e) {
            throw new IllegalArgumentException("cannot load TLS files " + files + ": " + e.getMessage(), e);
        }
    }

    /// Presents the client's only certificate, whichever issuers the server accepts.
    private static final class ClientKeyManager extends X509ExtendedKeyManager {
        private static final String ALIAS = "client";
        private final Identity identity;

        ClientKeyManager(Identity identity) {
            this.identity = identity;
        }

        @Override
        public String[] getClientAliases(String type, Principal @Nullable [] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String chooseClientAlias(String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
            return ALIAS;
        }

        @Override
        public String chooseEngineClientAlias(
                String[] types, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
            return ALIAS;
        }

        @Override
        public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
            return null;
        }

        @Override
        public @Nullable String chooseServerAlias(
                String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
            return null;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return identity.chain();
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return identity.key();
        }
    }

    /// Verifies server certificates against the CAs; accepts any certificate if there is no trust source.
    private static final class ServerTrustManager extends X509ExtendedTrustManager {
        private final @Nullable CertificateVerifier verifier;
        private final String serverName;

        ServerTrustManager(@Nullable CertificateVerifier verifier, String serverName) {
            this.serverName = serverName;
            this.verifier = verifier;
        }

        private void verify(X509Certificate[] chain, @Nullable String host) throws CertificateException {
            if (verifier != null) {
                verifier.verifyServer(List.of(chain), serverName.isEmpty() ? host : serverName);
            }
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            verify(chain, engine.getPeerHost());
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            verify(
                    chain,
                    socket instanceof SSLSocket tls ? tls.getHandshakeSession().getPeerHost() : null);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            verify(chain, null);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            throw new CertificateException("cannot verify client certificates on the client side");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            throw new CertificateException("cannot verify client certificates on the client side");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
            throw new CertificateException("cannot verify client certificates on the client side");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return verifier == null ? new X509Certificate[0] : verifier.roots().toArray(new X509Certificate[0]);
        }
    }
}
