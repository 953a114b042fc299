package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.AgeKeyFile;
import dev.cetera.testkit.TestScope;
import dev.cetera.version.Releases;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The Debian package and its units under systemd, beside `etcd-server`.
@Tag("interop")
@Tag("release")
class DebianInteropTest {
    static final String REFUSAL = "refusing to bootstrap an empty cluster";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void lintianFindsNoErrorOrWarning() throws Exception {
        var deb = Packages.file(".deb").toString();
        assertThat(Job.run(scope.directory(), "lintian", "--allow-root", "--fail-on", "error,warning", deb))
                .doesNotContain("E: ", "W: ");
    }

    @Test
    void debianServiceRunsAndPurgeKeepsTheData() throws Exception {
        var sandbox = newSandboxWithPackage();
        assertThat(sandbox.run("systemd-analyze verify cetera.service 2>&1")).isEmpty();
        sandbox.run("systemd-analyze security --offline=true --threshold=20 cetera.service");
        assertThat(sandbox.run("stat -c '%U %a' /var/lib/cetera")).isEqualTo("cetera 700");
        assertThat(sandbox.run("dpkg-deb --contents \"$1\" | grep 'etc/default/.'", Packages.inSandbox(".deb"))
                        .lines())
                .hasSize(2)
                .allMatch(line -> line.startsWith("-rw------- root/root"));
        assertThat(sandbox.run("dpkg --listfiles cetera"))
                .contains("/man1/cetera.1.gz", "/man1/ceteractl.1.gz", "/usr/share/cetera/monitoring/alerts.yaml")
                .contains("/usr/share/doc/cetera/NOTICE");

        var service = new Service(sandbox, "cetera");
        service.restart();
        assertThat(sandbox.run("ceteractl put key value; ceteractl get key; ceteractl endpoint status"))
                .startsWith("OK\nkey\nvalue\n")
                .contains(Releases.NEWEST.text());

        assertThat(sandbox.run("""
                systemctl --quiet enable cetera.service cetera-backup.service
                apt-get purge --yes cetera >&2
                find /etc /usr/bin /usr/lib /usr/share -maxdepth 4 -name 'cetera*'
                """)).isEmpty();
        assertThat(service.pid()).isEqualTo("0");
        install(sandbox);
        service.restart();
        assertThat(sandbox.run("ceteractl get key")).isEqualTo("key\nvalue");
    }

    @Test
    void aLaterCommitIsAnUpgradeThatKeepsSettingsAndData() throws Exception {
        var sandbox = scope.closing(Sandbox.withSystemd(scope.directory()));
        install(sandbox, Packages.copyOfEarlierCommit(".deb", scope.directory()));
        var version = "dpkg-query --show --showformat='${Version}' cetera";
        var earlierVersion = sandbox.run(version);
        sandbox.run("echo ETCD_NAME=kept >>/etc/default/cetera");
        var service = new Service(sandbox, "cetera");
        service.restart();
        var earlierPid = service.pid();
        sandbox.run("ceteractl put key value");

        install(sandbox);

        sandbox.run("dpkg --compare-versions \"$1\" lt \"$2\"", earlierVersion, sandbox.run(version));
        service.awaitSuccessor(earlierPid);
        assertThat(sandbox.run("cat /proc/$1/maps", service.pid())).contains("launcher.aot");
        assertThat(sandbox.run("ceteractl get key; tail -n 1 /etc/default/cetera"))
                .isEqualTo("key\nvalue\nETCD_NAME=kept");
    }

    @Test
    void anUpgradeRestartsTheMemberOnlyIfTheCheckOfItsSettingsPasses() throws Exception {
        var sandbox = newSandboxWithPackage();
        var upgrade = RefusedUpgrade.prepare(sandbox);
        var file = Packages.inSandbox(".deb");

        upgrade.assertLeavesTheMemberRunning("dpkg --install", file, "client-cert-auth");
        assertThat(sandbox.run("dpkg --status cetera")).contains("Status: install ok installed");

        upgrade.correctTheSettings();
        sandbox.run("mv /usr/bin/nsenter /root");
        upgrade.assertLeavesTheMemberRunning("dpkg --install", file, "nsenter");

        sandbox.run("mv /root/nsenter /usr/bin; chown :adm /etc/default/cetera; chmod 640 /etc/default/cetera");
        upgrade.assertRestartsTheMember("dpkg --install", file);
        assertThat(sandbox.run("stat -c '%G %a' /etc/default/cetera")).isEqualTo("adm 640");
    }

    @Test
    void bothUnitsWorkWithTlsAndTheBackupIsEncrypted() throws Exception {
        var sandbox = newSandboxWithPackage();
        assertThat(sandbox.run("systemd-analyze verify cetera-backup.service 2>&1"))
                .isEmpty();
        sandbox.run("systemd-analyze security --offline=true --threshold=20 cetera-backup.service");
        assertThat(sandbox.run("stat -c '%U %a' /etc/default/cetera-backup")).isEqualTo("root 600");
        var key = AgeKeyFile.create(scope.directory().resolve("key.txt"));
        sandbox.run("""
                ceteractl ca init /root/test.pem
                install -D -o cetera -m 600 /root/test.pem /etc/cetera/cluster.pem
                echo ETCD_CLUSTER_CA=/etc/cetera/cluster.pem >>/etc/default/cetera
                echo CETERACTL_CLUSTER_CA=/etc/cetera/cluster.pem >>/etc/default/cetera-backup
                echo "BACKUP_ARGS='--encrypt-to=$1 --retention=1h'" >>/etc/default/cetera-backup
                """, key.recipient());
        new Service(sandbox, "cetera").restart();
        sandbox.run("ceteractl --cluster-ca /root/test.pem put key value");
        assertThat(sandbox.start("etcdctl --command-timeout 1s get key").exitCode())
                .isNotZero();

        var recorder = new Service(sandbox, "cetera-backup");
        recorder.restart();

        recorder.await(
                "a snapshot",
                () -> !sandbox.run("find /var/lib/cetera-backup -path '*/backup/*' -name '*.db.age'")
                        .isEmpty());
        assertThat(sandbox.run("ceteractl backup restore --from /var/lib/cetera-backup/backup --to-latest"
                        + " --data-dir /srv/restored --identity /shared/key.txt"))
                .contains("Restored 1 key");
        assertThat(recorder.property("NRestarts")).isEqualTo("0");
    }

    @Test
    void packageUpgradeFinishesWhileTheRestartWaitsForQuorum() throws Exception {
        var sandbox = newSandboxWithPackage();
        sandbox.run("""
                echo ETCD_INITIAL_CLUSTER=s1=http://localhost:2380,s2=http://localhost:2390 >>/etc/default/cetera
                echo ETCD_NAME=s1 >>/etc/default/cetera
                systemctl start --no-block cetera
                """);

        assertThat(sandbox.run("timeout 300 dpkg --install \"$1\" 2>&1", Packages.inSandbox(".deb")))
                .contains("cetera.service is not ready");

        assertThat(sandbox.run("dpkg --status cetera")).contains("Status: install ok installed");
        assertThat(new Service(sandbox, "cetera").property("SubState")).isEqualTo("start");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/var/lib/cetera/s1", "/srv/cetera/s1"})
    void serviceDoesNotBootstrapAfterAPurgeHasDeletedItsDataDirSetting(String dataDir) throws Exception {
        var sandbox = newSandboxWithPackage();
        var service = new Service(sandbox, "cetera");
        var setDataDir = "echo ETCD_DATA_DIR=" + dataDir + " >>/etc/default/cetera";
        sandbox.run("""
                install -d -o cetera /srv/cetera
                install -d -m 700 /srv/cetera/private
                mkdir /etc/systemd/system/cetera.service.d
                printf '[Service]\\nReadWritePaths=/srv/cetera\\n' >/etc/systemd/system/cetera.service.d/data.conf
                """);
        sandbox.run(setDataDir);
        service.restart();
        sandbox.run("ceteractl put key value; apt-get purge --yes cetera");
        install(sandbox);

        assertThat(service.failToStart()).contains(REFUSAL, "ETCD_DATA_DIR=" + dataDir);

        sandbox.run(setDataDir);
        service.restart();
        assertThat(sandbox.run("test ! -e /var/lib/cetera/default; ceteractl get key"))
                .isEqualTo("key\nvalue");
    }

    @Test
    void serviceDoesNotBootstrapFromAConfigFileThatHidesItsData() throws Exception {
        var sandbox = newSandboxWithPackage();
        sandbox.run("""
                systemctl start cetera
                systemctl stop cetera
                echo 'data-dir: /var/lib/cetera/configured' >/etc/etcd.yml
                echo ETCD_CONFIG_FILE=/etc/etcd.yml >>/etc/default/cetera
                """);

        assertThat(new Service(sandbox, "cetera").failToStart()).contains(REFUSAL, "unset ETCD_CONFIG_FILE");
    }

    @Test
    void serviceThatWasEnabledBesideEtcdDoesNotTakeItsPort() throws Exception {
        var sandbox = newSandboxWithPackage();
        var service = new Service(sandbox, "cetera");
        sandbox.run("""
                systemctl enable --now etcd
                etcdctl put key value
                ! systemctl enable --now cetera
                systemctl stop etcd
                """);
        var restarts = Integer.parseInt(service.property("NRestarts"));

        service.await("two more attempts", () -> Integer.parseInt(service.property("NRestarts")) > restarts + 1);

        assertThat(service.journal()).contains(REFUSAL, "etcd.service is enabled");
        assertThat(sandbox.run("systemctl start etcd; etcdctl get key; ls /var/lib/cetera"))
                .isEqualTo("key\nvalue");
    }

    private Sandbox newSandboxWithPackage() throws Exception {
        var sandbox = scope.closing(Sandbox.withSystemd(scope.directory()));
        sandbox.run("rm -rf /var/lib/etcd/*");
        install(sandbox);
        return sandbox;
    }

    static void install(Sandbox sandbox) throws Exception {
        install(sandbox, Packages.inSandbox(".deb"));
    }

    static void install(Sandbox sandbox, String file) throws Exception {
        sandbox.run("DEBIAN_FRONTEND=noninteractive apt-get install --yes \"$1\"", file);
    }
}
