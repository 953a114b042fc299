package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// The recorder notices a change of the auth status where it cannot call `AuthStatus`: at the etcd releases that lack
/// it, and without a user.
@Tag("interop")
class AuthStatusInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @Variants(
            eachChange = "3.4, password",
            daily = {"3.3, password", "3.3, certificate", "3.4, certificate"})
    void authEnableCausesASnapshot(String release, String credentials) throws Exception {
        var dir = scope.directory();
        var ca = new TestCa(dir, "ca");
        var root = ca.sign("root", CertificateSpec.of("root", "IP:127.0.0.1"));
        boolean usesPassword = credentials.equals("password");
        var tls = usesPassword ? null : new ClusterTls(ca.file(), root.certificate(), root.key());
        var flags = usesPassword
                ? new String[] {"--user=root:secret"}
                : new String[] {"--cacert=" + ca.file(), "--cert=" + root.certificate(), "--key=" + root.key()};
        var etcd = Program.etcd(release).withFlags("--heartbeat-interval=20", "--election-timeout=200");
        var member = scope.closing(Member.create(dir, "source", tls)).start(etcd);
        var ctl = Ceteractl.forMember(member).withFlags(flags);
        ctl.runOk("user add root:secret");
        ctl.runOk("user grant-role root root");
        var backup = scope.closing(BackupProcess.start(dir, List.of(member), flags));
        backup.awaitRestorable(1, 1);

        ctl.runOk("auth enable");
        awaitSnapshots(backup, 2);
        var restored = scope.closing(Member.create(dir, "restored"));
        backup.restore(List.of(restored), "--to-latest");
        assertThat(Ceteractl.forMember(restored.start(etcd)).run("get key").err())
                .contains("user name is empty");

        // With a certificate, only the next failed login would show this.
        if (usesPassword) {
            ctl.runOk("auth disable");
            awaitSnapshots(backup, 3);
            assertThat(Files.readString(member.log())).doesNotContain("invalid authentication");
        }
    }

    @Test
    void aRecorderThatAuthEnableLocksOutRecordsThatChange() throws Exception {
        var dir = scope.directory();
        var etcd = Program.etcd("3.7").withFlags("--heartbeat-interval=20", "--election-timeout=200");
        var member = scope.closing(Member.create(dir, "source")).start(etcd);
        var ctl = Ceteractl.forMember(member);
        ctl.runOk("user add root:secret");
        ctl.runOk("user grant-role root root");
        var backup = scope.closing(BackupProcess.start(dir, List.of(member)));
        backup.awaitRestorable(1, 1);

        ctl.runOk("auth enable");

        Await.await(
                "verify names the change",
                Cluster.WAIT_TIMEOUT,
                () -> backup.runOffline("verify").err().contains("authentication was enabled"));
    }

    private static void awaitSnapshots(BackupProcess backup, int count) {
        Await.await(
                count + " snapshots",
                Cluster.WAIT_TIMEOUT,
                () -> backup.runOk("list").endsWith(", " + count + "\n"));
    }
}
