package dev.cetera.lab.interop.tls;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.tls.ChainGenerator.Chain;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.WithEachCryptoProvider;
import dev.cetera.x509.CertificateVerifier;
import dev.cetera.x509.VerificationException;
import java.nio.file.Files;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Generated chains get the same verdict from [CertificateVerifier] as from Go's `crypto/x509`. `-Dcetera.chains=N`
/// sets their number. After a failure, line N + 1 of `chains.json` in the evidence has the certificates of seed N.
@Tag("interop")
@WithEachCryptoProvider
class CertificatesInteropTest {
    private static final int CHAINS = Integer.getInteger("cetera.chains", 700);
    private static final String OK = "ok";

    /// The one deliberate difference. Go reports it before it looks at the rest of the chain.
    private static final String COMMON_NAME_ONLY = "relies on legacy Common Name field";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void certificateChainsGetTheSameVerdictAsInGo() throws Exception {
        long[] seeds = Seeds.range(0, CHAINS);
        var generator = new ChainGenerator();
        var ceteraVerdicts = new ArrayList<String>();
        var requests = scope.directory().resolve("chains.json");
        var gson = new Gson();
        try (var out = Files.newBufferedWriter(requests)) {
            for (long seed : seeds) {
                var chain = generator.generate(seed);
                ceteraVerdicts.add(verdict(chain));
                var request = Map.of(
                        "Roots", base64(chain.roots()), "Presented", base64(chain.presented()), "Host", chain.host());
                out.write(gson.toJson(request) + "\n");
            }
        }
        var process = new ProcessBuilder(
                        ReferencePrograms.path("go-x509", "go-x509").toString())
                .redirectInput(requests.toFile())
                .redirectErrorStream(true)
                .start();
        List<String> goVerdicts;
        try (var lines = process.inputReader()) {
            goVerdicts = lines.lines().toList();
        }

        assertThat(goVerdicts).hasSize(seeds.length);
        var differences = new ArrayList<String>();
        for (int i = 0; i < seeds.length; i++) {
            if (goVerdicts.get(i).equals(OK) != ceteraVerdicts.get(i).equals(OK)
                    && !goVerdicts.get(i).contains(COMMON_NAME_ONLY)) {
                differences.add(
                        "seed " + seeds[i] + ": Go: " + goVerdicts.get(i) + "; ours: " + ceteraVerdicts.get(i) + "\n");
            }
        }
        assertThat(differences).isEmpty();
        assertThat(goVerdicts.stream().filter(OK::equals).count()).isBetween(CHAINS / 5L, CHAINS * 4L / 5);
        for (var reason : List.of(
                "has expired or is not yet valid",
                "signed by unknown authority",
                "insecure algorithm",
                "parent certificate cannot sign",
                "not authorized to sign other certificates",
                "too many intermediates",
                "is not permitted by any constraint",
                "is excluded by",
                "incompatible key usage",
                "unhandled critical extension",
                "no valid chains built",
                "certificate is valid for")) {
            assertThat(goVerdicts.stream().anyMatch(line -> line.contains(reason)))
                    .as("Go reports: %s", reason)
                    .isTrue();
            assertThat(ceteraVerdicts.stream().anyMatch(line -> line.contains(reason)))
                    .as("we report: %s", reason)
                    .isTrue();
        }
    }

    private static String verdict(Chain chain) {
        var verifier = new CertificateVerifier(chain.roots());
        try {
            if (chain.host().isEmpty()) {
                verifier.verifyClient(chain.presented());
            } else {
                verifier.verifyServer(chain.presented(), chain.host());
            }
            return OK;
        } catch (VerificationException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static List<String> base64(List<X509Certificate> certificates) throws CertificateEncodingException {
        var encoded = new ArrayList<String>();
        for (var certificate : certificates) {
            encoded.add(Base64.getEncoder().encodeToString(certificate.getEncoded()));
        }
        return encoded;
    }
}
