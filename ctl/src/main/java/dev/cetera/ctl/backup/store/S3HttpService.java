package dev.cetera.ctl.backup.store;

import dev.cetera.x509.Pem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.utils.AttributeMap;

/// Creates the HTTP client for S3, with its proxy and trusted CAs. The SDK also instantiates this class by name for the
/// clients that it creates itself, such as that for STS, so that they have the same settings. Stateless.
public final class S3HttpService implements SdkHttpService {
    @Override
    public SdkHttpClient.Builder<?> createHttpClientBuilder() {
        try {
            return builder(new S3Settings(System.getenv(), ProfileFile.defaultProfileFile()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static SdkHttpClient.Builder<?> builder(S3Settings settings) throws IOException {
        var bundle = settings.caBundle();
        try {
            var tls = SSLContext.getInstance("TLS");
            tls.init(null, bundle.isPresent() ? trustManagers(bundle.get()) : null, null);
            return new Builder(tls, new ProxySettings(settings.environment()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e); // every JDK provides TLS
        }
    }

    private record Builder(SSLContext tls, ProxySettings proxies) implements SdkHttpClient.Builder<Builder> {
        @Override
        public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
            return new S3HttpClient(tls, proxies);
        }
    }

    /// Drops the PEM blocks that have headers, as Go does. A file in DER is returned unchanged.
    private static byte[] withoutHeaderBlocks(byte[] bundle) {
        return Pem.blocks(bundle).isEmpty()
                ? bundle
                : Pem.blocksWithoutHeaders(bundle).stream()
                        .map(Pem::text)
                        .collect(Collectors.joining())
                        .getBytes(StandardCharsets.US_ASCII);
    }

    private static TrustManager[] trustManagers(Path bundle) throws IOException {
        try (var in = new ByteArrayInputStream(withoutHeaderBlocks(Files.readAllBytes(bundle)))) {
            var store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (var certificate : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("ca-" + store.size(), certificate);
            }
            if (store.size() == 0) {
                throw new GeneralSecurityException("the file is empty");
            }
            var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            return factory.getTrustManagers();
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException("CA bundle " + bundle + ": expected PEM certificates", e);
        }
    }
}
