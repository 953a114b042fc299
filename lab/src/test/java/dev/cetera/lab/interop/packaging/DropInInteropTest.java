package dev.cetera.lab.interop.packaging;

import static dev.cetera.lab.interop.packaging.EtcdUnit.CETERA;
import static dev.cetera.lab.interop.packaging.EtcdUnit.DATA_DIR;
import static dev.cetera.lab.interop.packaging.EtcdUnit.ETCD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// What the drop-ins do to a unit of etcd under systemd, also if they are copied by hand.
@Tag("interop")
@Tag("release")
class DropInInteropTest {
    private static final String COPY_DROP_IN =
            "install -D -m 644 -t /etc/systemd/system/etcd.service.d /usr/share/cetera/$1.conf";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Sandbox sandbox;
    private EtcdUnit unit;
    private Service service;

    @BeforeEach
    void boot() throws Exception {
        sandbox = scope.closing(Sandbox.withSystemd(scope.directory()));
        unit = new EtcdUnit(sandbox);
        service = unit.service();
    }

    @ParameterizedTest
    @EnumSource(names = {"FLAGS", "CONFIG_FILE"})
    void anUneditedDropInServesTheDataByOneOfThePrograms(Shape shape) throws Exception {
        DebianInteropTest.install(sandbox);
        unit.startEtcd(shape);

        sandbox.run(COPY_DROP_IN, "use-cetera");
        service.restart();

        assertThat(unit.values()).isEqualTo("etcd");
        assertThat(unit.program()).isEqualTo(shape.program.equals(Shape.DEBIAN.program) ? CETERA : ETCD);
    }

    @Test
    void upgradesOfBothPackagesKeepCeteraAndItsRemovalDoesNotStartEtcd() throws Exception {
        var _ = Job.run(
                scope.directory(),
                "env",
                "--chdir=" + scope.directory(),
                "apt-get",
                "-oAPT::Sandbox::User=root",
                "download",
                "etcd-server");
        DebianInteropTest.install(sandbox, Packages.copyOfEarlierCommit(".deb", scope.directory()));
        unit.startEtcd(Shape.DEBIAN);
        unit.takeOver();

        var pid = service.pid();
        sandbox.run("systemctl enable etcd; dpkg --install /shared/etcd-server_*.deb");
        service.awaitSuccessor(pid);
        assertThat(unit.program()).isEqualTo(CETERA);

        DebianInteropTest.install(sandbox);
        service.restart();
        assertThat(unit.program()).isEqualTo(CETERA);
        assertThat(unit.values()).isEqualTo("etcd");

        pid = service.pid();
        sandbox.run("apt-get purge --yes cetera");
        assertThat(service.pid()).isEqualTo(pid);
        assertThat(service.failToStart()).contains("etcd-forwarder is missing: install a package of Cetera");

        DebianInteropTest.install(sandbox);
        service.restart();
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void aMemberRestartsAfterAnExitCodeWithAPause() throws Exception {
        DebianInteropTest.install(sandbox);
        sandbox.run("echo CETERA_JAVA_OPTS=-Xmx128m >>/etc/default/etcd");
        unit.startEtcd(Shape.DEBIAN);
        unit.takeOver();

        sandbox.run("""
                name=$(printf %01000d 0)
                for txn in $(seq 100); do
                  { echo; seq --format="put key/$txn/%g/$name v" 100; echo; echo; } | etcdctl txn >/dev/null
                done
                """);
        var findRuns = "find " + DATA_DIR + "/member/index -type f -size +1M";
        service.await("a file of the key index", () -> !sandbox.run(findRuns).isEmpty());
        service.restart();
        var pid = service.pid();
        sandbox.run(findRuns + " -exec dd if=/dev/zero of={} bs=64K seek=4 count=4 conv=notrunc ';'");
        var listKeys = "etcdctl --command-timeout 60s get --prefix key/ --keys-only | grep -c key/";
        var _ = sandbox.start(listKeys.replace("60s", "2s")).exitCode();
        service.awaitSuccessor(pid);
        assertThat(service.journal()).contains("checksum mismatch in the key index", "status=1/");
        assertThat(sandbox.run(listKeys)).isEqualTo("10000");

        sandbox.run("""
                echo 'CETERA_JAVA_OPTS="-Xms4m -Xmx4m -XX:AOTMode=off"' >>/etc/default/etcd
                date +%s >/tmp/start
                ! systemctl restart etcd
                """);
        service.await("three exits for lack of heap", () -> service.journal().split("status=3/", -1).length > 3);
        assertThat(Integer.parseInt(sandbox.run("echo $(($(date +%s) - $(cat /tmp/start)))")))
                .as("seconds, with a pause after each of the first two")
                .isGreaterThanOrEqualTo(10);
        pid = service.pid();
        sandbox.run("sed -i '$d' /etc/default/etcd");
        service.awaitSuccessor(pid);
    }

    @Test
    void aUnitThatStartsCeteraItselfIsCheckedButNotHandedBack() throws Exception {
        DebianInteropTest.install(sandbox);
        unit.startEtcd(Shape.FLAGS);
        var override = """
                mkdir -p /etc/systemd/system/etcd.service.d
                printf '%s\\n' [Service] ExecStart= "ExecStart=/usr/lib/cetera/bin/etcd $1" MemoryDenyWriteExecute=no \
                  >/etc/systemd/system/etcd.service.d/override.conf
                """;

        sandbox.run(override, "");
        service.restart();
        assertThat(check("--revision 2 --members 1")).contains("its revision is 1, below 2");
        sandbox.run("etcdctl put empty cluster");
        assertThat(check("--revision 2 --members 3")).contains("its number of members is 1, not 3");

        sandbox.run(override, "--name s1 --data-dir=" + DATA_DIR);
        service.restart();
        assertThat(unit.program()).isEqualTo(CETERA);
        assertThat(check("--revision 2 --members 1")).endsWith("passed");
        assertThat(unit.run("take-over --yes").succeeded()).contains("already runs Cetera");
        unit.assertRefuses("hand-back --yes", "does not run Cetera by its own copy", "Move back by hand");

        sandbox.run(COPY_DROP_IN, "use-cetera");
        sandbox.run("sed -i s,:/usr/bin/,:/usr/lib/cetera/bin/, /etc/systemd/system/etcd.service.d/use-cetera.conf");
        assertThat(service.failToStart()).contains("the forwarder covers Cetera's own program");
    }

    @Test
    void anEmptiedDirectoryBootstrapsOnlyWithAnInitialRelease() throws Exception {
        DebianInteropTest.install(sandbox);
        var ca = new TestCa(scope.directory(), "ca");
        var member = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        var files = List.of(ca.file(), member.certificate(), member.key()).stream()
                .map(file -> "/shared/" + scope.directory().relativize(file))
                .toList();
        var url = "https://127.0.0.1:2379";
        unit.write("Type=notify", "EnvironmentFile=-/etc/etcd.env", """
                ExecStart=/usr/bin/etcd --data-dir %s --listen-client-urls %s --advertise-client-urls %2$s \
                --trusted-ca-file %s --cert-file %s --key-file %s""".formatted(
                        DATA_DIR, url, files.get(0), files.get(1), files.get(2)));
        service.restart();
        var tls = "--cacert %s --cert %s --key %s".formatted(files.toArray());
        var withoutCertificate = "curl -sk " + url + "/version || true";
        sandbox.run("etcdctl " + tls + " put key etcd");
        unit.takeOver(tls);
        assertThat(sandbox.run(withoutCertificate)).isEmpty();

        service.stop();
        sandbox.run("rm -r $1", DATA_DIR);
        assertThat(service.failToStart())
                .contains(DebianInteropTest.REFUSAL, DATA_DIR + " holds no member", "ETCD_INITIAL_CLUSTER_RELEASE");
        sandbox.run("test ! -e $1", DATA_DIR);

        sandbox.run("echo ETCD_INITIAL_CLUSTER_RELEASE=3.4 >/etc/etcd.env");
        service.restart();
        sandbox.run("rm /etc/etcd.env");
        service.restart();
        assertThat(sandbox.run("ceteractl " + tls + " endpoint status")).contains(" 3.4.");
        assertThat(sandbox.run(withoutCertificate)).isEmpty();
        assertThat(service.journal()).doesNotContain("alone requires no certificate");
    }

    @Test
    void aDiskThatTheDropInHidesStartsNoCluster() throws Exception {
        DebianInteropTest.install(sandbox);
        sandbox.run("mount --make-rshared /; mkdir /srv/disk /srv/data");
        unit.write(
                "  Type=notify",
                "  ExecStartPre = /bin/sh -c 'mountpoint -q /srv/data || mount --bind /srv/disk /srv/data'",
                "  ExecCondition=/bin/true",
                "  ExecStart=/usr/bin/etcd --data-dir /srv/data/etcd");
        service.restart();
        sandbox.run("etcdctl put key etcd");

        unit.assertRefuses(
                "take-over --yes",
                "ExecStartPre=/bin/sh -c mountpoint",
                "ExecCondition=/bin/true",
                "--confirm-no-mounts");
        unit.takeOver("--confirm-no-mounts");

        service.stop();
        sandbox.run("umount /srv/data");
        assertThat(service.failToStart()).contains(DebianInteropTest.REFUSAL);
        unit.assertRefuses("hand-back --yes --data-dir /srv/disk/etcd", "did not find its data");

        sandbox.run("mount --bind /srv/disk /srv/data");
        service.restart();
        unit.handBack();
        assertThat(unit.values()).isEqualTo("etcd");
    }

    private String check(String options) throws Exception {
        return sandbox.run("ceteractl cluster check $1 || true", options);
    }
}
