package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.tls.TestAuthority.Wish;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SignedDataTest {
    private static final byte[] DATA = {1, 2, 3};

    @TempDir
    Path dir;

    @Test
    void aListenerAdmitsOnlyASignerThatCouldConnect() throws Exception {
        var ca = new TestAuthority(dir, "ca");
        var member = ca.sign("member", Wish.of("member"));
        var revoked = ca.sign("former", Wish.of("revoked"));
        var listener = ServerTls.open(
                member.side(ca.file(), ca.revoke(revoked)), TlsPolicy.of(List.of(), "", ""), ServerTls.Rules.NONE);
        var valid = SignedData.sign(member.side(ca.file()), DATA);

        assertThatCode(() -> listener.admit(valid, DATA)).doesNotThrowAnyException();
        assertThatThrownBy(() -> listener.admit(valid, new byte[] {4})).hasMessageContaining("does not match");
        for (var rejected : List.of(
                revoked,
                ca.sign("expired", Wish.of("expired").expired()),
                ca.sign("server", Wish.of("server").forServersAlone()),
                new TestAuthority(dir, "other").sign("untrusted", Wish.of("member")))) {
            var signed = SignedData.sign(rejected.side(ca.file()), DATA);
            assertThatThrownBy(() -> listener.admit(signed, DATA)).isInstanceOf(TlsException.class);
        }
        for (var chain : List.of(List.<byte[]>of(), List.of(DATA))) {
            assertThatThrownBy(() -> listener.admit(new SignedData(chain, DATA), DATA))
                    .isInstanceOf(TlsException.class);
        }
    }
}
