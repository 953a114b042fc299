package dev.cetera.ctl.command.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.version.Version;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// With a script in place of etcd. [RestrictionCheckInteropTest] asks the real programs.
class RestrictionCheckTest {
    private static final String KNOWS_NOTHING = """
            echo "flag provided but not defined: $(echo "$1" | sed 's/^-//; s/=.*//')"
            echo 'unexpected clusterState'
            """;

    private final Path dir;

    RestrictionCheckTest(@TempDir Path dir) {
        this.dir = dir;
    }

    private List<String> objections(String script, Map<String, String> variables) throws Exception {
        var program = Files.writeString(dir.resolve("etcd"), "#!/bin/sh\n" + script);
        assertThat(program.toFile().setExecutable(true)).isTrue();
        var etcd = new EtcdProgram(program, new Version(3, 5, 37));
        return new RestrictionCheck(etcd, new MemberSettings(List.of(), variables, dir::resolve)).objections();
    }

    @Test
    void anUnknownVariableIsNamedWithoutItsValue() throws Exception {
        assertThat(objections(KNOWS_NOTHING, Map.of("ETCD_CLIENT_CERT_ALLOWED_CN", "secret")))
                .singleElement()
                .asString()
                .contains("ignores ETCD_CLIENT_CERT_ALLOWED_CN", "remove it")
                .doesNotContain("secret");
    }

    @Test
    void anAnswerThatIsNotUnderstoodIsNoConsent() {
        assertThatThrownBy(() -> objections("echo killed", Map.of("ETCD_CLUSTER_CA", "ca.pem")))
                .hasMessageContaining("cannot tell");
    }

    @Test
    void aRestrictionInTheDropInIsLostWithIt() {
        assertThat(RestrictionCheck.ofDropIn("""
                        # Environment=ETCD_CLUSTER_CA=ca.pem
                        Environment=CETERA_JAVA_OPTS=-Xmx1g "ETCD_CLIENT_CRL_FILE=a.crl"
                        ExecStart=/usr/bin/etcd --trusted-ca-file ca.pem --peer-crl-file b.crl
                        """))
                .map(objection -> objection.split(" ", 2)[0])
                .containsExactly("ETCD_CLIENT_CRL_FILE", "--peer-crl-file");
    }
}
