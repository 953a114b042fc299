package dev.cetera.ctl.backup.store;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;

/// The HTTP client for S3, with its timeouts and trusted CAs. The SDK also instantiates this class by name for the
/// clients that it creates itself, such as that for STS, so that they trust the same CAs. Stateless.
public final class S3HttpService implements SdkHttpService {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(20);

    @Override
    public SdkHttpClient.Builder<?> createHttpClientBuilder() {
        try {
            return builder(new S3Settings(System.getenv(), ProfileFile.defaultProfileFile()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static UrlConnectionHttpClient.Builder builder(S3Settings settings) throws IOException {
        var builder = UrlConnectionHttpClient.builder()
                .connectionTimeout(CONNECT_TIMEOUT)
                .socketTimeout(READ_TIMEOUT);
        var bundle = settings.caBundle();
        if (bundle.isPresent()) {
            var managers = trustManagers(bundle.get());
            builder.tlsTrustManagersProvider(() -> managers);
        }
        return builder;
    }

    private static TrustManager[] trustManagers(Path bundle) throws IOException {
        try (var in = new BufferedInputStream(Files.newInputStream(bundle))) {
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
