package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// `snapshot save` and `backup run` report the v2 keys that they omit.
@Tag("interop")
class OmittedV2KeysInteropTest {
    private static final String WARNING =
            "the member has v2 keys, which this backup omits; save them with 'ETCDCTL_API=2 ceteractl backup'";
    private static final String RECIPIENT = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @Variants(eachChange = "etcd-3.3", daily = "cetera")
    void bothKindsOfBackupWarnAndSucceed(String program) throws Exception {
        var dir = scope.directory();
        var member = scope.closing(Member.create(dir, "source"))
                .start(Program.underTest(program), "--heartbeat-interval=20", "--election-timeout=200");
        var ctl = Ceteractl.forMember(member);
        var save = "snapshot save " + dir.resolve("saved.db");
        var withoutKeys = ctl.run(save);
        assertThat(withoutKeys.err()).doesNotContain("Warning");

        Ceteractl.runV2(member, "set /service/config precious");
        var deadEndpoint = "--endpoints=127.0.0.1:" + LoopbackPorts.freePort();
        for (var result : List.of(
                ctl.run(save),
                ctl.run(save + " --encrypt-to=" + RECIPIENT),
                Ceteractl.OFFLINE.run(save + " " + deadEndpoint + "," + member.endpoint()))) {
            assertThat(result.code()).isZero();
            assertThat(result.out()).isEqualTo(withoutKeys.out());
            assertThat(result.err()).endsWith("Warning: " + WARNING + "\n");
        }

        var backup = scope.closing(BackupProcess.start(dir, List.of(member)));
        backup.awaitRestorable(1, 1);
        assertThat(backup.log()).containsOnlyOnce(WARNING);

        Ceteractl.runV2(member, "user add root:secret");
        Ceteractl.runV2(member, "auth enable");
        Ceteractl.runV2(member, "--username=root:secret role revoke guest --path=/* --readwrite");
        assertThat(ctl.run(save).err()).contains("may have v2 keys");
    }
}
