package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.tls.TestCa.CertificateSpec;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@WithEachCryptoProvider
class SignedDataTest {
    private static final byte[] DATA = {1, 2, 3};

    @TempDir
    Path dir;

    @Test
    void signatureNeedsCertificateThatListenerAccepts() throws Exception {
        var ca = new TestCa(dir, "ca");
        var member = ca.sign("member", CertificateSpec.of("member"));
        var revoked = ca.sign("former", CertificateSpec.of("revoked"));
        var listener = ServerTls.open(
                member.tlsConfig(ca.file(), ca.revoke(revoked)), TlsPolicy.of(List.of(), "", ""), ServerTls.Rules.NONE);
        var valid = SignedData.sign(member.tlsConfig(ca.file()), DATA);

        assertThatCode(() -> listener.admit(valid, DATA)).doesNotThrowAnyException();
        assertThatThrownBy(() -> listener.admit(valid, new byte[] {4})).hasMessageContaining("does not match");
        for (var rejected : List.of(
                revoked,
                ca.sign("expired", CertificateSpec.of("expired").expired()),
                ca.sign("server", CertificateSpec.of("server").serverAuthOnly()),
                new TestCa(dir, "other").sign("untrusted", CertificateSpec.of("member")))) {
            var signed = SignedData.sign(rejected.tlsConfig(ca.file()), DATA);
            assertThatThrownBy(() -> listener.admit(signed, DATA)).isInstanceOf(TlsException.class);
        }
        for (var chain : List.of(List.<byte[]>of(), List.of(DATA))) {
            assertThatThrownBy(() -> listener.admit(new SignedData(chain, DATA), DATA))
                    .isInstanceOf(TlsException.class);
        }
    }
}
