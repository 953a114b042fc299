package dev.cetera.lab.interop.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The server program uses the native security provider for TLS if it can, and accepts the same keys as etcd with
/// either provider.
@Tag("interop")
class CryptoProviderInteropTest {
    private static final String FALLBACK_LINE = "cannot load the native cryptography provider";
    private static final CertificateSpec MEMBER = CertificateSpec.of("member", "IP:127.0.0.1");

    private record KeyType(String algorithm, int bits) {}

    private static final List<KeyType> KEY_TYPES = List.of(
            new KeyType("RSA", 2048),
            new KeyType("RSA", 3072),
            new KeyType("EC", 256),
            new KeyType("EC", 384),
            new KeyType("EC", 521),
            new KeyType("Ed25519", 255));

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @ValueSource(strings = {"TLS1.2", "TLS1.3"})
    @Tag("release")
    void etcdAcceptsEveryKeyType(String version) throws Exception {
        var _ = serveEveryKeyType(Program.etcd("3.7"), version);
    }

    @ParameterizedTest
    @Variants(eachChange = "TLS1.3", daily = "TLS1.2")
    void nativeProviderAcceptsEveryKeyType(String version) throws Exception {
        var member = serveEveryKeyType(Program.underTest(), version);

        assertThat(hasNativeLibrary(member)).isTrue();
        assertThat(member.logFrom(0)).doesNotContain(FALLBACK_LINE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLS1.2", "TLS1.3"})
    @Tag("release")
    void jdkProviderAcceptsEveryKeyTypeIfTheLibraryIsMissing(String version) throws Exception {
        var withoutLibrary = Map.of("_JAVA_OPTIONS", "-Djava.library.path=/nonexistent");
        var member = serveEveryKeyType(Program.underTest().withEnvironment(withoutLibrary), version);

        assertThat(hasNativeLibrary(member)).isFalse();
        assertThat(member.logFrom(0)).containsOnlyOnce(FALLBACK_LINE).contains("UnsatisfiedLinkError");
    }

    @Test
    void memberWithoutTlsDoesNotLoadTheLibrary() throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "m")).start(Program.underTest());

        assertThat(hasNativeLibrary(member)).isFalse();
        assertThat(member.logFrom(0)).doesNotContain(FALLBACK_LINE);
    }

    private static boolean hasNativeLibrary(Member member) throws Exception {
        return Files.readString(Path.of("/proc/" + member.pid() + "/maps")).contains("libamazonCorrettoCryptoProvider");
    }

    /// The member and etcdctl share the certificate files, which the member reloads.
    private Member serveEveryKeyType(Program program, String version) throws Exception {
        var ca = new TestCa(scope.directory(), "ca");
        var files = ca.sign("member", MEMBER);
        var tls = new ClusterTls(ca.file(), files.certificate(), files.key());
        var member = scope.closing(Member.create(scope.directory(), "m", tls))
                .start(program, "--tls-max-version=" + version);
        var etcdctl = List.of(
                ReferencePrograms.path("etcdctl-3.7", "etcdctl").toString(),
                "--endpoints=" + member.endpoint(),
                "--cacert=" + ca.file(),
                "--cert=" + files.certificate(),
                "--key=" + files.key(),
                "--dial-timeout=30s",
                "--command-timeout=30s");
        for (var type : KEY_TYPES) {
            var generator = KeyPairGenerator.getInstance(type.algorithm());
            generator.initialize(type.bits());
            var _ = ca.sign("member", MEMBER, generator.generateKeyPair());
            // Several TLS records in each direction.
            var value = type.toString().repeat(2000);

            assertThat(run(etcdctl, "put", "key", value)).as("%s", type).isEqualTo("OK\n");
            assertThat(run(etcdctl, "get", "key")).isEqualTo("key\n" + value + "\n");
        }
        return member;
    }

    private static String run(List<String> program, String... arguments) throws Exception {
        var command = new ArrayList<>(program);
        command.addAll(List.of(arguments));
        try (var out =
                new ProcessBuilder(command).redirectErrorStream(true).start().getInputStream()) {
            return new String(out.readAllBytes(), UTF_8);
        }
    }
}
