package dev.cetera.lab.cluster;

import dev.cetera.training.TrainingCertificates;
import dev.cetera.x509.Pem;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.operator.OperatorCreationException;

/// The certificate that all members and clients of a cluster use for mutual TLS. Immutable, though the files may
/// change.
///
/// @param caFile the PEM file of the issuing CA
/// @param certificate the PEM file of the certificate, valid for `127.0.0.1` and for both server and client use
/// @param key its private key, in PKCS#8
public record ClusterTls(Path caFile, Path certificate, Path key) {
    private static final char[] NO_PASSWORD = {};

    /// Generates temporary files with an RSA key of 2,048 bits, which is what kubeadm issues by default.
    public static ClusterTls generateRsa(Path directory) throws IOException {
        return generate(directory, TrainingCertificates.RSA);
    }

    /// As [#generateRsa], with a P-256 key, whose handshakes take less CPU time.
    public static ClusterTls generateEc(Path directory) throws IOException {
        return generate(directory, TrainingCertificates.EC);
    }

    private static ClusterTls generate(Path directory, TrainingCertificates type) throws IOException {
        try {
            TrainingCertificates.generate(directory);
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IllegalStateException("cannot generate certificates", e);
        }
        return new ClusterTls(TrainingCertificates.caFile(directory), type.certificate(directory), type.key(directory));
    }

    /// Returns the TLS flags for a member's client port.
    List<String> clientFlags() {
        return List.of(
                "--cert-file=" + certificate, "--key-file=" + key, "--trusted-ca-file=" + caFile, "--client-cert-auth");
    }

    /// Returns the TLS flags for a member's peer port.
    List<String> peerFlags() {
        return List.of(
                "--peer-cert-file=" + certificate,
                "--peer-key-file=" + key,
                "--peer-trusted-ca-file=" + caFile,
                "--peer-client-cert-auth");
    }

    /// Returns a context for gRPC clients.
    public SslContext forGrpc() {
        try {
            return GrpcSslContexts.forClient()
                    .trustManager(caFile.toFile())
                    .keyManager(certificate.toFile(), key.toFile())
                    .build();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    SSLContext forHttp() {
        try {
            var store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            store.setCertificateEntry("authority", read(caFile));
            store.setKeyEntry(
                    "own", Pem.blocks(Files.readAllBytes(key)).getFirst().privateKey(), NO_PASSWORD, new Certificate[] {
                        read(certificate)
                    });
            var trustManagers = TrustManagerFactory.getInstance("PKIX");
            trustManagers.init(store);
            var keyManagers = KeyManagerFactory.getInstance("PKIX");
            keyManagers.init(store, NO_PASSWORD);
            var context = SSLContext.getInstance("TLS");
            context.init(keyManagers.getKeyManagers(), trustManagers.getTrustManagers(), null);
            return context;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot load the test certificates", e);
        }
    }

    private static Certificate read(Path file) throws IOException, GeneralSecurityException {
        try (var in = Files.newInputStream(file)) {
            return CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
    }
}
