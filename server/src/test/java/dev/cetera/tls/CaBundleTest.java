package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.endpoint.TlsContexts;
import dev.cetera.golang.GoCaBundles;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CaBundleTest {
    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void neitherMemberNorClientTrustsACaThatIsCommentedOut(String charset, @TempDir Path directory) throws Exception {
        var current = new TestCa(directory, "current");
        var retired = new TestCa(directory, "retired");
        var bundle = Files.writeString(
                directory.resolve("bundle.pem"),
                "\uFEFF" + Files.readString(current.file()) + "# " + Files.readString(retired.file()),
                Charset.forName(charset));

        assertThat(CaTrustManager.of(List.of(bundle.toString()), AllowedNames.ANY, true)
                        .roots())
                .containsExactly(current.certificate());
        assertThat(TlsContexts.readCertificates(bundle)).containsExactly(current.certificate());
        assertThat(GoCaBundles.certificates(Map.of("SSL_CERT_FILE", bundle.toString())))
                .containsExactly(current.certificate());
    }
}
