package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Replaces Debian's etcd under systemd by the [Manual], also with steps that are skipped or repeated.
@Tag("interop")
@Tag("release")
class DropInInteropTest {
    private static final String CETERA = "Cetera";
    private static final String NOT_CETERA = "not Cetera";
    private static final String DEBIAN_PROGRAM = "/usr/bin/etcd";
    private static final String DATA_DIR = "/var/lib/etcd/default";
    private static final String COPY_DROP_IN =
            "install -D -m 644 -t /etc/systemd/system/etcd.service.d /usr/share/cetera/$1.conf";

    /// Where a unit has etcd's program and settings.
    enum Shape {
        /// The unit of `etcd-server`.
        DEBIAN(DEBIAN_PROGRAM, ""),
        /// As with Kubespray.
        VARIABLES("/usr/local/bin/etcd", """
                EnvironmentFile=/etc/etcd.env
                ExecStart=/usr/local/bin/etcd
                Restart=always
                RestartSec=1s
                """),
        /// As in Kubernetes the Hard Way.
        FLAGS("/usr/local/bin/etcd", """
                ExecStart=/usr/local/bin/etcd --name s1 --data-dir=/var/lib/etcd/default
                Restart=on-failure
                """),
        /// As with Pigsty.
        CONFIG_FILE(DEBIAN_PROGRAM, """
                User=etcd
                ExecStart=/usr/bin/etcd --config-file /etc/etcd.yml
                Restart=always
                """),
        /// A script adds the flags, and runs a link to the program.
        SCRIPT("/usr/local/bin/etcd-link", """
                ExecStart=/usr/local/bin/start-etcd
                """);

        final String program;
        final String settings;

        Shape(String program, String settings) {
            this.program = program;
            this.settings = settings;
        }
    }

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Sandbox sandbox;
    private Manual manual;
    private Service service;

    @BeforeEach
    void boot() throws Exception {
        sandbox = scope.closing(Sandbox.withSystemd(scope.directory()));
        manual = new Manual(sandbox);
        service = new Service(sandbox, "etcd");
        sandbox.run("rm -rf /var/lib/etcd/*");
    }

    @ParameterizedTest
    @EnumSource
    void theMoveAndTheWayBackKeepTheDataAndTheUnitsSettings(Shape shape) throws Exception {
        DebianInteropTest.install(sandbox);
        var noted = startEtcd(shape);
        var restartSettings = "systemctl show --property=Restart,RestartUSec,User etcd";
        var settingsOfEtcd = sandbox.run(restartSettings);

        assertThat(manual.move(shape.program)).as("%s", service.journal()).isEqualTo(CETERA);

        assertThat(manual.passesCheck(noted)).isTrue();
        assertThat(sandbox.run(restartSettings)).isEqualTo(settingsOfEtcd);
        assertThat(sandbox.run("$1 --version", shape.program)).doesNotContain(CETERA);
        if (service.property("Restart").equals("always")) {
            var pid = service.pid();
            sandbox.run("kill -TERM $1", pid);
            service.awaitSuccessor(pid);
        }
        sandbox.run("etcdctl put key2 cetera");

        assertThat(manual.goBack(DATA_DIR)).isEqualTo(NOT_CETERA);

        assertThat(manual.passesCheck(noted)).isTrue();
        assertThat(values()).isEqualTo("etcd\ncetera");
    }

    @ParameterizedTest
    @EnumSource(names = {"FLAGS", "CONFIG_FILE"})
    void anUneditedDropInServesTheDataAndTheManualShowsByWhichProgram(Shape shape) throws Exception {
        DebianInteropTest.install(sandbox);
        var _ = startEtcd(shape);

        sandbox.run(COPY_DROP_IN, "use-cetera");
        service.restart();

        assertThat(values()).isEqualTo("etcd");
        assertThat(manual.runningProgram()).isEqualTo(shape.program.equals(DEBIAN_PROGRAM) ? CETERA : NOT_CETERA);
    }

    @Test
    void wrongOrRepeatedStepsLeaveAProgramThatServesTheData() throws Exception {
        DebianInteropTest.install(sandbox);
        var _ = startEtcd(Shape.SCRIPT);

        assertThat(manual.move("/usr/local/bin/start-etcd")).isEqualTo(NOT_CETERA);
        assertThat(manual.move("/usr/bin/missing")).isEqualTo(NOT_CETERA);
        sandbox.run("test ! -e /usr/bin/missing");
        sandbox.run("echo ExecStartPre=/bin/true >>/etc/systemd/system/etcd.service");
        assertThat(manual.move(Shape.SCRIPT.program))
                .as("with a command that may mount")
                .isEqualTo(NOT_CETERA);
        sandbox.run("sed -i /ExecStartPre/d /etc/systemd/system/etcd.service");

        assertThat(manual.move(Shape.SCRIPT.program)).isEqualTo(CETERA);
        assertThat(manual.move(Shape.SCRIPT.program)).isEqualTo(CETERA);

        assertThat(manual.goBack("/srv/missing")).isEqualTo(CETERA);
        sandbox.run("ceteractl cluster upgrade 3.5");
        assertThat(manual.goBack(DATA_DIR)).as("without the downgrade").isEqualTo(CETERA);
        assertThat(values()).isEqualTo("etcd");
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
        var _ = startEtcd(Shape.DEBIAN);
        assertThat(manual.move(DEBIAN_PROGRAM)).isEqualTo(CETERA);

        var pid = service.pid();
        sandbox.run("systemctl enable etcd; dpkg --install /shared/etcd-server_*.deb");
        service.awaitSuccessor(pid);
        assertThat(manual.runningProgram()).isEqualTo(CETERA);

        DebianInteropTest.install(sandbox);
        service.restart();
        assertThat(manual.runningProgram()).isEqualTo(CETERA);
        assertThat(values()).isEqualTo("etcd");

        pid = service.pid();
        sandbox.run("apt-get purge --yes cetera");
        assertThat(service.pid()).isEqualTo(pid);
        assertThat(service.failToStart()).contains("etcd-forwarder is missing: install a package of Cetera");

        DebianInteropTest.install(sandbox);
        service.restart();
        assertThat(values()).isEqualTo("etcd");
    }

    @Test
    void aNewClusterHasRelease33AndRestartsAfterAnExitCodeWithAPause() throws Exception {
        DebianInteropTest.install(sandbox);
        sandbox.run("echo CETERA_JAVA_OPTS=-Xmx128m >>/etc/default/etcd");
        assertThat(manual.move(DEBIAN_PROGRAM)).isEqualTo(CETERA);
        assertThat(sandbox.run("curl -s 127.0.0.1:2379/version")).contains("\"etcdserver\":\"3.3.");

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
    void threeVotersAndALearnerLoseNoAcknowledgedWrite() throws Exception {
        DebianInteropTest.install(sandbox);
        var cluster = "s1=http://localhost:2380,s2=http://localhost:22380,s3=http://localhost:32380";
        startOtherMember("2", cluster, "new");
        startOtherMember("3", cluster, "new");
        sandbox.run("printf '%s\\n' ETCD_NAME=s1 ETCD_INITIAL_CLUSTER=$1 >>/etc/default/etcd", cluster);
        service.restart();
        var writer = sandbox.start("""
                for ((i = 0; ; i++)); do
                  [ ! -e /tmp/stop ] || exit 0
                  ! etcdctl --endpoints localhost:2379,localhost:22379,localhost:32379 put key/$i v >&2 || echo key/$i
                  sleep 0.05
                done
                """);
        service.await("three healthy members", () -> manual.passesCheck(new Manual.Noted(2, 3)));
        service.await(
                "a learner",
                () -> sandbox.start("etcdctl member add s4 --learner --peer-urls http://localhost:42380")
                                .exitCode()
                        == 0);
        startOtherMember("4", cluster + ",s4=http://localhost:42380", "existing");
        service.await("its start", () -> sandbox.run("etcdctl member list").contains("42379"));
        var noted = manual.note();

        assertThat(manual.move(DEBIAN_PROGRAM)).isEqualTo(CETERA);
        service.await("the check", () -> manual.passesCheck(noted));
        assertThat(manual.note().revision()).isGreaterThan(noted.revision());
        assertThat(manual.goBack(DATA_DIR)).isEqualTo(NOT_CETERA);
        service.await("the check", () -> manual.passesCheck(noted));

        sandbox.run("touch /tmp/stop");
        var acknowledged = writer.result().lines().toList();
        for (var port : List.of("2379", "22379", "32379")) {
            assertThat(sandbox.run("etcdctl --endpoints localhost:$1 get --prefix key/ --keys-only", port)
                            .lines())
                    .containsAll(acknowledged);
        }
    }

    @Test
    void anEditedCopyOfTheEarlierDropInOutlastsAnUpgradeAndTheCheckDetectsAnUneditedOne() throws Exception {
        DebianInteropTest.install(sandbox, Packages.copyOfEarlierCommit(".deb", scope.directory()));
        var noted = startEtcd(Shape.FLAGS);

        sandbox.run(COPY_DROP_IN, "replace-etcd");
        service.restart();
        assertThat(manual.passesCheck(noted)).as("a lower revision").isFalse();
        assertThat(manual.passesCheck(new Manual.Noted(1, 1)))
                .as("only v2 keys")
                .isFalse();
        sandbox.run("etcdctl put empty cluster");
        assertThat(manual.passesCheck(new Manual.Noted(2, 3)))
                .as("fewer members")
                .isFalse();

        sandbox.run(
                "sed -i \"s|.DAEMON_ARGS|--name s1 --data-dir=$1|\" /etc/systemd/system/etcd.service.d/replace-etcd.conf",
                DATA_DIR);
        service.restart();
        DebianInteropTest.install(sandbox);
        service.restart();
        assertThat(manual.runningProgram()).isEqualTo(CETERA);
        assertThat(manual.passesCheck(noted)).isTrue();

        sandbox.run(COPY_DROP_IN, "use-cetera");
        sandbox.run("sed -i s,:/usr/bin/,:/usr/lib/cetera/bin/, /etc/systemd/system/etcd.service.d/use-cetera.conf");
        assertThat(service.failToStart()).contains("the forwarder covers Cetera's own program");

        assertThat(manual.goBack(DATA_DIR)).as("with the earlier drop-in").isEqualTo(CETERA);
        sandbox.run("rm /etc/systemd/system/etcd.service.d/replace-etcd.conf");
        assertThat(manual.goBack(DATA_DIR)).isEqualTo(NOT_CETERA);
        assertThat(values()).isEqualTo("etcd");
    }

    private void startOtherMember(String number, String cluster, String state) throws Exception {
        var _ = sandbox.start("""
                client=http://localhost:${1}2379 peer=http://localhost:${1}2380
                exec etcd --name s$1 --data-dir /srv/s$1 --initial-cluster $2 --initial-cluster-state $3 \
                  --listen-client-urls $client --advertise-client-urls $client \
                  --listen-peer-urls $peer --initial-advertise-peer-urls $peer
                """, number, cluster, state);
    }

    /// Starts a single etcd member, and writes a key.
    private Manual.Noted startEtcd(Shape shape) throws Exception {
        sandbox.run("""
                cp /usr/bin/etcd /usr/local/bin
                ln -s etcd /usr/local/bin/etcd-link
                printf '#!/bin/sh\\nexec etcd-link --data-dir=%s\\n' "$1" >/usr/local/bin/start-etcd
                chmod +x /usr/local/bin/start-etcd
                echo "ETCD_DATA_DIR=$1" >/etc/etcd.env
                echo "data-dir: $1" >/etc/etcd.yml
                [ -z "$2" ] || printf '[Service]\\nType=notify\\n%s' "$2" >/etc/systemd/system/etcd.service
                """, DATA_DIR, shape.settings);
        service.restart();
        sandbox.run("etcdctl put key1 etcd");
        var noted = manual.note();
        assertThat(noted).isEqualTo(new Manual.Noted(2, 1));
        return noted;
    }

    private String values() throws Exception {
        return sandbox.run("etcdctl get --prefix key --print-value-only");
    }
}
