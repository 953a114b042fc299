package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.AgeKeyFile;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import dev.cetera.version.Releases;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The Debian package, installed beside `etcd-server`. systemd checks the units but does not run them: [#START_UNIT]
/// applies their user, variables and command.
@Tag("interop")
@Tag("release")
class DebianInteropTest {
    static final String START_UNIT = """
            shopt -s nullglob
            unit=$(sed "s/%H/host/; s/%p/$1/" "/lib/systemd/system/$1.service" "/etc/systemd/system/$1.service.d"/*.conf)
            values() { sed -n "s/^$1=//p" <<<"$unit"; }
            export $(values Environment) NOTIFY_SOCKET=/run/notify
            for state in $(values StateDirectory); do install -d -m 700 -o "$(values User)" "/var/lib/$state"; done
            set -a
            . "$(values EnvironmentFile | cut -c2-)"
            eval exec setpriv --reuid="$(values User)" --regid="$(values User)" --clear-groups --no-new-privs \
              "$(values ExecStart | tail -n 1)"
            """;
    private static final String RECEIVE_NOTIFICATION = """
            umask 0
            exec perl -MIO::Socket::UNIX -e '$| = 1; alarm 120;
              $socket = IO::Socket::UNIX->new(Type => SOCK_DGRAM, Local => "/run/notify") or die $!;
              print "listening\\n"; $socket->recv($message, 100); print $message; unlink "/run/notify"'
            """;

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
        assertThat(sandbox.run("dpkg --listfiles cetera"))
                .contains("/man1/cetera.1.gz", "/man1/ceteractl.1.gz", "/usr/share/cetera/monitoring/alerts.yaml")
                .contains("/usr/share/doc/cetera/NOTICE");

        var member = start(sandbox, "cetera");
        assertThat(sandbox.run("ceteractl put key value; ceteractl get key; ceteractl endpoint status"))
                .startsWith("OK\nkey\nvalue\n")
                .contains(Releases.NEWEST.text());
        member.terminate();

        assertThat(sandbox.run("""
                systemctl --root=/ --quiet enable cetera.service cetera-backup.service
                apt-get purge --yes cetera >&2
                find /etc /usr/bin /usr/lib /usr/share -maxdepth 4 -name 'cetera*'
                """)).isEmpty();
        install(sandbox);
        start(sandbox, "cetera");
        assertThat(sandbox.run("ceteractl get key")).isEqualTo("key\nvalue");
    }

    @Test
    void aLaterCommitIsAnUpgradeThatKeepsSettingsAndData() throws Exception {
        var sandbox = scope.closing(new Sandbox(scope.directory()));
        install(sandbox, Packages.copyOfEarlierCommit(".deb", scope.directory()));
        var version = "dpkg-query --show --showformat='${Version}' cetera";
        var earlierVersion = sandbox.run(version);
        sandbox.run("echo ETCD_NAME=kept >>/etc/default/cetera");
        var earlier = start(sandbox, "cetera");
        sandbox.run("ceteractl put key value");

        install(sandbox);

        sandbox.run("dpkg --compare-versions \"$1\" lt \"$2\"", earlierVersion, sandbox.run(version));
        earlier.terminate();
        var member = start(sandbox, "cetera");
        assertThat(Files.readString(Path.of("/proc/" + member.server().pid() + "/maps")))
                .contains("launcher.aot");
        assertThat(sandbox.run("ceteractl get key; tail -n 1 /etc/default/cetera"))
                .isEqualTo("key\nvalue\nETCD_NAME=kept");
    }

    @Test
    void backupServiceUsesTheSettingsInItsDefaultsFile() throws Exception {
        var sandbox = newSandboxWithPackage();
        assertThat(sandbox.run("systemd-analyze verify cetera-backup.service 2>&1"))
                .isEmpty();
        sandbox.run("systemd-analyze security --offline=true --threshold=20 cetera-backup.service");
        assertThat(sandbox.run("stat -c '%U %a' /etc/default/cetera-backup")).isEqualTo("root 600");
        var key = AgeKeyFile.create(scope.directory().resolve("key.txt"));
        sandbox.run(
                "echo \"BACKUP_ARGS='--encrypt-to=$1 --retention=1h'\" >>/etc/default/cetera-backup", key.recipient());
        start(sandbox, "cetera");
        sandbox.run("ceteractl put key value");

        var recorder = sandbox.start(START_UNIT, "cetera-backup");
        var restore =
                "ceteractl backup restore --from /var/lib/cetera-backup/backup --to-latest --data-dir /srv/restored";
        Await.await(
                "a snapshot",
                Duration.ofMinutes(1),
                () -> !recorder.isAlive()
                        || !sandbox.run("find /var/lib/cetera-backup/backup -name '*.db.age' 2>/dev/null || true")
                                .isEmpty());
        assertThat(recorder.isAlive()).as(recorder.log()).isTrue();
        assertThat(sandbox.run(restore + " --identity /shared/key.txt")).contains("Restored 1 key");
    }

    @Test
    void systemdDropInSwitchesEtcdServiceToCeteraAndBack() throws Exception {
        var sandbox = newSandboxWithPackage();
        sandbox.run("mount -t tmpfs -o uid=$(id -u etcd),mode=700 empty /var/lib/etcd");
        // The file names another directory than the unit's ETCD_DATA_DIR.
        sandbox.run("""
                echo 'data-dir: /var/lib/etcd/configured' >/etc/etcd.yml
                echo ETCD_CONFIG_FILE=/etc/etcd.yml >>/etc/default/etcd
                """);
        var go = start(sandbox, "etcd");
        sandbox.run("etcdctl put first go");
        go.terminate();

        assertThat(sandbox.run("""
                install -D -m 644 -t /etc/systemd/system/etcd.service.d /usr/share/cetera/replace-etcd.conf
                systemd-analyze verify etcd.service 2>&1
                """)).isEmpty();
        var cetera = start(sandbox, "etcd");
        assertThat(cetera.server().info().command().orElseThrow()).endsWith("/usr/lib/cetera/runtime/bin/java");
        assertThat(sandbox.run("etcdctl put second cetera; etcdctl get first")).isEqualTo("OK\nfirst\ngo");
        cetera.terminate();

        sandbox.run("rm /etc/systemd/system/etcd.service.d/replace-etcd.conf");
        start(sandbox, "etcd");
        assertThat(sandbox.run("etcdctl get second")).isEqualTo("second\ncetera");
        assertThat(sandbox.run("ls /var/lib/etcd")).isEqualTo("configured");
    }

    @Test
    void packageUpgradeFinishesWhileTheRestartWaitsForQuorum() throws Exception {
        var sandbox = newSandboxWithPackage();
        assertThat(sandbox.run("""
                mkdir -p /run/systemd/system
                rm -f /usr/sbin/policy-rc.d
                printf '#!/bin/sh\\n[ "$1" != try-restart ] || exec sleep 3600\\n' >/usr/local/sbin/systemctl
                chmod +x /usr/local/sbin/systemctl
                PATH=/usr/local/sbin:$PATH timeout 300 dpkg --install "$1" 2>&1
                """, Packages.inSandbox(".deb"))).contains("cetera.service is not ready");
        assertThat(sandbox.run("dpkg --status cetera")).contains("Status: install ok installed");
    }

    private Sandbox newSandboxWithPackage() throws Exception {
        var sandbox = scope.closing(new Sandbox(scope.directory()));
        install(sandbox);
        return sandbox;
    }

    private static void install(Sandbox sandbox) throws Exception {
        install(sandbox, Packages.inSandbox(".deb"));
    }

    private static void install(Sandbox sandbox, String file) throws Exception {
        sandbox.run("DEBIAN_FRONTEND=noninteractive apt-get install --yes \"$1\"", file);
    }

    /// Starts a unit's command, and waits for its notification.
    private static Job start(Sandbox sandbox, String unit) throws Exception {
        var notifyListener = sandbox.start(RECEIVE_NOTIFICATION);
        Await.await(
                "the notification socket",
                Duration.ofMinutes(1),
                () -> notifyListener.log().contains("listening"));
        var service = sandbox.start(START_UNIT, unit);
        notifyListener.exitCode();
        assertThat(notifyListener.log()).as(service.log()).contains("READY=1");
        return service;
    }
}
