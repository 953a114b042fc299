package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.TestScope;
import dev.cetera.version.Releases;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The RPM under `dnf` and systemd, and the launchers that installers copy.
@Tag("interop")
@Tag("release")
class RpmInteropTest {
    private static final String READY_URL = "http://127.0.0.1:2379/readyz";

    /// Records in the empty RPM database what the base packages of a distribution provide. The libraries' names and
    /// symbol versions are those of this machine's files, and not taken from the package under test.
    private static final String RECORD_BASE_SYSTEM = """
            {
              printf '%s\\n' 'Name: base' 'Version: 1' 'Release: 1' 'Summary: base' 'License: none'
              echo 'Provides: system-release(releasever) = 1'
              echo Provides: coreutils sed /bin/{sh,bash} /usr/bin/{env,nsenter} /usr/sbin/useradd 'rtld(GNU_HASH)'
              /usr/lib/rpm/elfdeps --provides /lib/*-linux-gnu/{ld-linux*,lib{c,dl,m,pthread,rt,z,gcc_s,stdc++}}.so.? |
                sed 's/^/Provides: /'
              printf '%s\\n' %description %files
            } >/tmp/base.spec
            rpmbuild -bb -D '_topdir /tmp/base' /tmp/base.spec
            rpm --install /tmp/base/RPMS/*/*.rpm
            """;

    /// Builds a package with the version that snapshots had before it contained the commit's time. It has the same
    /// settings, and its `etcd` only prints a word. As in commit 1d39273d, its script always restarts the member.
    private static final String BUILD_EARLIER = """
            mkdir /tmp/files && cd /tmp/files
            rpm2archive --nocompression - <"$1" | tar --extract --exclude=runtime --exclude=jars --exclude='*.aot'
            printf '#!/bin/sh\\necho earlier' >usr/lib/cetera/bin/etcd
            grep -v '|| member=$' /shared/cetera.spec >/tmp/earlier.spec
            rpmbuild -bb -D '_topdir /tmp/rpm' -D 'cetera_files /tmp/files' -D 'cetera_version 0.1.0~SNAPSHOT' \
              -D 'cetera_release 1' /tmp/earlier.spec
            mv /tmp/rpm/RPMS/*/*.rpm /tmp/earlier.rpm
            """;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void serviceRunsAfterAnUpgradeAndRemovalKeepsTheData() throws Exception {
        var sandbox = newSandbox();
        install(sandbox, Packages.copyOfEarlierCommit(".rpm", scope.directory()));
        installOrUpgrade(sandbox);
        assertThat(sandbox.run("rpm --query cetera"))
                .isEqualTo(sandbox.run("rpm --query --package \"$1\"", Packages.inSandbox(".rpm")));
        assertThat(sandbox.run("rpm --query --provides cetera").lines()).allMatch(line -> line.contains("cetera"));
        assertThat(sandbox.run("rpm --verify cetera; stat -c '%U %a' /var/lib/cetera /etc/default/cetera*"))
                .isEqualTo("cetera 700\nroot 600\nroot 600");
        assertThat(sandbox.run("rpm --query --requires cetera").lines().filter(line -> line.startsWith("lib")))
                .isNotEmpty()
                .allMatch(line -> line.matches("lib(c|dl|m|pthread|rt|z|gcc_s|stdc\\+\\+)\\.so.*"));
        var service = new Service(sandbox, "cetera");
        service.restart();
        assertThat(sandbox.run("cat /proc/$1/maps", service.pid())).contains("launcher.aot");
        sandbox.run("ceteractl put key value");

        assertThat(sandbox.run("dnf --assumeyes remove cetera >&2; find /etc /usr -maxdepth 5 -name 'cetera*'"))
                .isEmpty();
        installOrUpgrade(sandbox);
        service.restart();
        assertThat(sandbox.run("ceteractl get key")).isEqualTo("key\nvalue");
    }

    @Test
    void anUpgradeRestartsTheMemberOnlyIfTheCheckOfItsSettingsPasses() throws Exception {
        var sandbox = newSandbox();
        installOrUpgrade(sandbox);
        buildEarlier(sandbox);
        var upgrade = RefusedUpgrade.prepare(sandbox);
        var file = Packages.inSandbox(".rpm");
        sandbox.run("rpm --upgrade --oldpackage --justdb --noscripts /tmp/earlier.rpm");

        upgrade.assertLeavesTheMemberRunning("dnf --assumeyes install", file, "client-cert-auth");
        upgrade.assertLeavesTheMemberRunning("dnf --assumeyes reinstall", file, "client-cert-auth");
        assertThat(sandbox.run("rpm --query cetera")).isEqualTo(sandbox.run("rpm --query --package \"$1\"", file));

        upgrade.correctTheSettings();
        upgrade.assertRestartsTheMember("dnf --assumeyes reinstall", file);
    }

    @Test
    void unitsRefuseToStartUntilTheirSavedSettingsAreBack() throws Exception {
        var sandbox = newSandbox();
        installOrUpgrade(sandbox);
        sandbox.run("""
                install -d -o cetera /srv/data
                mkdir /etc/systemd/system/cetera.service.d
                printf '[Service]\\nReadWritePaths=/srv/data\\n' >/etc/systemd/system/cetera.service.d/data.conf
                echo ETCD_DATA_DIR=/srv/data >>/etc/default/cetera
                echo BACKUP_ARGS=--retention=1h >>/etc/default/cetera-backup
                """);
        var member = new Service(sandbox, "cetera");
        var recorder = new Service(sandbox, "cetera-backup");
        member.restart();
        sandbox.run("ceteractl put key value; dnf --assumeyes remove cetera");
        installOrUpgrade(sandbox);

        assertThat(member.failToStart()).contains(DebianInteropTest.REFUSAL, "move it back to /etc/default/cetera.");
        sandbox.run("mv /etc/default/cetera{.rpmsave,}");
        member.restart();
        assertThat(sandbox.run("ceteractl get key")).isEqualTo("key\nvalue");

        assertThat(recorder.failToStart()).contains("move it back to /etc/default/cetera-backup");
        assertThat(sandbox.run("ls /var/lib/cetera-backup; mv /etc/default/cetera-backup{.rpmsave,}"))
                .isEmpty();
        recorder.restart();
    }

    @Test
    void dropInRunsTheForwarderOfTheRpm() throws Exception {
        var sandbox = newSandbox();
        installOrUpgrade(sandbox);
        sandbox.run("rm -rf /var/lib/etcd/*; systemctl start etcd; etcdctl put key value");

        new EtcdUnit(sandbox).takeOver();

        assertThat(sandbox.run("etcdctl get key")).isEqualTo("key\nvalue");
    }

    @Test
    void copiedLaunchersSettingsAndDataOutlastAnUpgrade() throws Exception {
        var sandbox = newSandbox();
        var release = Objects.requireNonNull(Releases.byName("3.5")).text();
        sandbox.run("tar -C /usr/local/bin --strip-components=1 -xf /packages/etcd-v$1-linux-*.tar.gz", release);
        assertThat(sandbox.run("! /usr/local/bin/etcd 2>&1")).contains("install its Debian package or RPM");
        buildEarlier(sandbox);
        install(sandbox, "/tmp/earlier.rpm");
        assertThat(sandbox.run("/usr/local/bin/etcd")).isEqualTo("earlier");
        sandbox.run("echo kept | tee /etc/default/cetera /var/lib/cetera/data");

        installOrUpgrade(sandbox);

        assertThat(sandbox.run("cat /etc/default/cetera /var/lib/cetera/data")).isEqualTo("kept\nkept");
        assertThat(sandbox.run("/usr/local/bin/etcd --version")).startsWith("etcd Version: " + release);
        sandbox.run("chmod 751 /usr/local/bin/etcd");
        assertThat(sandbox.run("setpriv --reuid=nobody --regid=nogroup --clear-groups /usr/local/bin/etcd --version"))
                .startsWith("etcd Version: " + release);
        assertThat(sandbox.run("head -n 1 /usr/local/bin/etcdctl")).hasSizeLessThan(127);
        var member = sandbox.start(
                "echo 'data-dir: /srv/etcd' >/etc/e.yml; exec /usr/local/bin/etcd --config-file /etc/e.yml");
        sandbox.awaitHealthy(member, READY_URL);
        assertThat(Files.readString(Path.of("/proc/" + member.server().pid() + "/cmdline")))
                .startsWith("/usr/local/bin/etcd\0");
        assertThat(sandbox.run("/usr/local/bin/etcdctl endpoint status")).contains(release);
        assertThat(sandbox.run("/usr/local/bin/etcdctl version")).contains(release);
        assertThat(sandbox.run("bash /usr/local/bin/etcdutl version")).contains(release);
        assertThat(sandbox.run("cp /usr/lib/cetera/bin/etcdctl /srv; /srv/etcdctl put key value"))
                .isEqualTo("OK");
    }

    @Test
    void etcdctlOfThe33ArchiveDefaultsToTheV2ApiAsGoEtcdctl33Does() throws Exception {
        Files.copy(
                ReferencePrograms.path("etcd-3.3", "etcdctl"), scope.directory().resolve("etcdctl"));
        var sandbox = newSandbox();
        installOrUpgrade(sandbox);
        sandbox.run("tar -C /usr/local/bin --strip-components=1 -xf /packages/etcd-v3.3.*.tar.gz");
        sandbox.awaitHealthy(sandbox.start("cd /srv; exec /usr/local/bin/etcd"), READY_URL);

        for (var etcdctl : List.of("/shared/etcdctl", "/usr/local/bin/etcdctl")) {
            assertThat(sandbox.run("$1 set /key v2; ETCDCTL_API=3 $1 put /key v3", etcdctl))
                    .isEqualTo("v2\nOK");
            assertThat(sandbox.run("$1 get /key; ETCDCTL_API=3 $1 get /key", etcdctl))
                    .isEqualTo("v2\n/key\nv3");
        }
        assertThat(sandbox.run("/usr/local/bin/etcdutl version")).startsWith("etcdutl version: 3.3");
    }

    private void buildEarlier(Sandbox sandbox) throws Exception {
        Files.copy(
                Program.repository().resolve("packaging/cetera.spec"),
                scope.directory().resolve("cetera.spec"));
        sandbox.run(BUILD_EARLIER, Packages.inSandbox(".rpm"));
    }

    private Sandbox newSandbox() throws Exception {
        var sandbox = scope.closing(Sandbox.withSystemd(scope.directory()));
        sandbox.run(RECORD_BASE_SYSTEM);
        return sandbox;
    }

    private static void installOrUpgrade(Sandbox sandbox) throws Exception {
        install(sandbox, Packages.inSandbox(".rpm"));
    }

    private static void install(Sandbox sandbox, String file) throws Exception {
        sandbox.run("dnf --assumeyes install \"$1\"", file);
    }
}
