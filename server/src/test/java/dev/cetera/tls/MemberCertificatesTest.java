package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ca.ClusterCa;
import dev.cetera.ca.ClusterCaFile;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberCertificatesTest {
    private static final Duration LIFETIME = Duration.ofHours(24);

    private Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);

    @Test
    void aCertificateIsRenewedAfterHalfOfItsLifetimeAndAfterAJumpOfTheClock(@TempDir Path directory) throws Exception {
        var file = directory.resolve("cluster.pem");
        ClusterCaFile.create(file, ClusterCa.generate(now, ClusterCa.DEFAULT_VALIDITY));
        var certificates = new MemberCertificates(file, "s1", List.of("s1"), LIFETIME, () -> now);
        var first = current(certificates);

        now = now.plus(LIFETIME.dividedBy(2)).minusSeconds(1);
        assertThat(current(certificates)).isEqualTo(first);
        for (var jump : List.of(Duration.ofSeconds(1), Duration.ofDays(400), Duration.ofDays(-300))) {
            now = now.plus(jump);
            assertThat(current(certificates).getNotAfter().toInstant()).isEqualTo(now.plus(LIFETIME));
        }
    }

    private static X509Certificate current(MemberCertificates certificates) throws TlsException {
        byte[] data = {1};
        return certificates.sign(data).verifySignature(data).getFirst();
    }
}
