package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.endpoint.TlsContexts;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class TlsContextsTest {
    private static Path pemFile(String name) throws URISyntaxException {
        var resource = TlsContextsTest.class.getResource("/dev/cetera/client/pem/" + name + ".pem");
        return Path.of(Objects.requireNonNull(resource, name).toURI());
    }

    @Test
    void mismatchedPrivateKeyIsRejectedOnLoad() throws URISyntaxException {
        for (var key : new String[] {"ec-pkcs8", "server-key"}) {
            var mismatchedKey = pemFile(key);
            var certificate = pemFile("rsa");
            assertThatThrownBy(() -> TlsContexts.context(null, certificate, mismatchedKey, TlsContexts.Checks.ALL))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageStartingWith("cannot load TLS files ")
                    .hasMessageEndingWith(": private key does not match public key");
        }
        assertThat(TlsContexts.context(null, pemFile("rsa"), pemFile("rsa-pkcs1"), TlsContexts.Checks.ALL))
                .isNotNull();
        assertThat(TlsContexts.context(null, pemFile("ec"), pemFile("ec-sec1"), TlsContexts.Checks.ALL))
                .isNotNull();
    }
}
