package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import dev.cetera.version.Releases;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The RPM, and the launchers that installers copy. The machine has no RPM database, so dependencies are not checked.
@Tag("interop")
@Tag("release")
class RpmInteropTest {
    private static final String READY_URL = "http://127.0.0.1:2379/readyz";

    /// Installs an earlier package with the same scriptlets and settings, whose `etcd` only prints a word.
    private static final String INSTALL_EARLIER = """
            mkdir /tmp/files && cd /tmp/files
            rpm2archive --nocompression - <"$1" | tar --extract --exclude=runtime --exclude=jars --exclude='*.aot'
            printf '#!/bin/sh\\necho earlier' >usr/lib/cetera/bin/etcd
            rpmbuild -bb -D '_topdir /tmp/rpm' -D 'cetera_files /tmp/files' -D 'cetera_version 0' /shared/cetera.spec
            rpm --install --nodeps /tmp/rpm/RPMS/*/*.rpm
            """;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void serviceRunsAndRemovalKeepsTheData() throws Exception {
        var sandbox = scope.closing(new Sandbox(scope.directory()));
        installOrUpgrade(sandbox);
        assertThat(sandbox.run(
                        "rpm --verify --nodeps cetera; stat -c '%U %a' /var/lib/cetera /etc/default/cetera-backup"))
                .isEqualTo("cetera 700\nroot 600");
        assertThat(sandbox.run("rpm --query --requires cetera").lines().filter(line -> line.startsWith("lib")))
                .isNotEmpty()
                .allMatch(line -> line.matches("lib(c|dl|m|pthread|rt|z|gcc_s|stdc\\+\\+)\\.so.*"));
        var member = sandbox.start(DebianInteropTest.START_UNIT, "cetera");
        sandbox.awaitHealthy(member, READY_URL);
        assertThat(Files.readString(Path.of("/proc/" + member.server().pid() + "/maps")))
                .contains("launcher.aot");
        sandbox.run("ceteractl put key value");
        member.terminate();

        assertThat(sandbox.run("rpm --erase cetera; find /etc /usr -maxdepth 5 -name 'cetera*'"))
                .isEmpty();
        installOrUpgrade(sandbox);
        sandbox.awaitHealthy(sandbox.start(DebianInteropTest.START_UNIT, "cetera"), READY_URL);
        assertThat(sandbox.run("ceteractl get key")).isEqualTo("key\nvalue");
    }

    @Test
    void copiedLaunchersSettingsAndDataOutlastAnUpgrade() throws Exception {
        Files.copy(
                Program.repository().resolve("packaging/cetera.spec"),
                scope.directory().resolve("cetera.spec"));
        var sandbox = scope.closing(new Sandbox(scope.directory()));
        var release = Objects.requireNonNull(Releases.byName("3.5")).text();
        sandbox.run("tar -C /usr/local/bin --strip-components=1 -xf /packages/etcd-v$1-linux-*.tar.gz", release);
        assertThat(sandbox.run("! /usr/local/bin/etcd 2>&1")).contains("install its Debian package or RPM");
        sandbox.run(INSTALL_EARLIER, Packages.inSandbox(".rpm"));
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

    private static void installOrUpgrade(Sandbox sandbox) throws Exception {
        sandbox.run("rpm --upgrade --nodeps \"$1\"", Packages.inSandbox(".rpm"));
    }
}
