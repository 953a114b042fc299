package dev.cetera.tls;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CertificateExpiryTest {
    @Test
    void expiryFollowsAReplacedCertificateOnceItsKeyMatches(@TempDir Path directory) throws Exception {
        var ca = new TestCa(directory, "ca");
        var old = ca.sign("old", CertificateSpec.of("member").expired());
        var renewed = ca.sign("new", CertificateSpec.of("member"));
        var expiries = CertificateExpiry.of(List.of(old.tlsConfig(ca.file())));
        var expiry = Objects.requireNonNull(expiries.get(old.certificate().toString()));

        Files.move(renewed.certificate(), old.certificate(), REPLACE_EXISTING);
        assertThat(expiry.get()).isEqualTo(old.x509().getNotAfter().toInstant());
        Files.move(renewed.key(), old.key(), REPLACE_EXISTING);
        assertThat(expiry.get()).isEqualTo(renewed.x509().getNotAfter().toInstant());
    }

    @Test
    void expiredCaExpiresAChainButNotACaBundle(@TempDir Path directory) throws Exception {
        var retired = new TestCa(directory, "retired");
        retired.renew(Duration.ofHours(1));
        var ca = new TestCa(directory, "ca");
        var signed = ca.sign("member", CertificateSpec.of("member"));
        var bundle = Files.copy(ca.file(), directory.resolve("bundle.pem"));
        for (var file : List.of(bundle, signed.certificate())) {
            Files.write(file, Files.readAllBytes(retired.file()), StandardOpenOption.APPEND);
        }

        assertThat(CertificateExpiry.of(List.of(signed.tlsConfig(bundle))))
                .hasEntrySatisfying(
                        bundle.toString(), expiry -> assertThat(expiry.get()).isAfter(Instant.now()))
                .hasEntrySatisfying(
                        signed.certificate().toString(),
                        expiry -> assertThat(expiry.get()).isBefore(Instant.now()));
    }

    @Test
    void omitsFilesThatAreNotInUse() {
        var missing = new Config.Tls("missing.pem", "missing.key", "", "missing-ca.pem", "", false, false);
        assertThat(CertificateExpiry.of(List.of(Config.Tls.NONE, missing))).isEmpty();
    }
}
