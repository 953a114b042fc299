package dev.cetera.lab.interop.packaging;

import static dev.cetera.lab.interop.packaging.EtcdUnit.CETERA;
import static dev.cetera.lab.interop.packaging.EtcdUnit.DATA_DIR;
import static dev.cetera.lab.interop.packaging.EtcdUnit.ETCD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// `ceteractl service take-over` on a single member of Debian's etcd under systemd.
@Tag("interop")
@Tag("release")
class TakeOverInteropTest {
    /// Starts a unit that requires etcd's, and one that is bound to that unit.
    static final String START_DEPENDENTS = """
            cd /etc/systemd/system
            printf '%s\\n' [Unit] Requires=etcd.service After=etcd.service [Service] 'ExecStart=/bin/sleep inf' >app.service
            printf '%s\\n' [Unit] BindsTo=app.service After=app.service [Service] 'ExecStart=/bin/sleep inf' >'side\\x2dcar.service'
            cp app.service idle.service
            systemctl daemon-reload
            systemctl start 'side\\x2dcar'
            """;

    static final String DEPENDENTS_RUN =
            "systemctl is-active app; systemctl is-active 'side\\x2dcar'; ! systemctl is-active idle";

    /// Kills its caller at the call of systemctl that `/tmp/countdown` counts down to, before or after it has an
    /// effect.
    private static final String FATAL_SYSTEMCTL = """
            #!/bin/sh
            [ "$1" != show ] || exec /usr/bin/systemctl "$@"
            read -r count when </tmp/countdown
            echo "$((count - 1)) $when" >/tmp/countdown
            [ "$count" = 1 ] || exec /usr/bin/systemctl "$@"
            [ "$when" = before ] || /usr/bin/systemctl "$@"
            kill -KILL $PPID
            """;

    private static final int KILLED = 128 + 9;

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
        DebianInteropTest.install(sandbox);
    }

    @ParameterizedTest
    @EnumSource
    void theMoveAndTheWayBackKeepTheDataAndTheUnitsSettings(Shape shape) throws Exception {
        unit.startEtcd(shape);
        var restartSettings = "systemctl show --property=Restart,RestartUSec,User etcd";
        var settingsOfEtcd = sandbox.run(restartSettings);
        var before = unit.fingerprint();

        assertThat(unit.run("take-over").succeeded())
                .contains(shape.program + ", release 3.4.", DATA_DIR, "interrupts the cluster", "add --yes")
                .doesNotContain("no way back", "put and deleted");
        assertThat(unit.fingerprint()).isEqualTo(before);
        assertThat(unit.takeOver()).contains("serves revision 2, and all voters are healthy");

        assertThat(sandbox.run(restartSettings)).isEqualTo(settingsOfEtcd);
        assertThat(sandbox.run("$1 --version", shape.program)).doesNotContain(CETERA);
        sandbox.run("etcdctl put key2 cetera");
        before = unit.fingerprint();
        assertThat(unit.run("take-over --yes").succeeded()).contains("already runs Cetera");
        assertThat(unit.run("hand-back").succeeded()).contains("add --yes");
        assertThat(unit.fingerprint()).isEqualTo(before);

        assertThat(unit.handBack()).contains("serves revision 3").doesNotContain("Not verified");

        assertThat(unit.values()).isEqualTo("etcd\ncetera");
        assertThat(unit.run("hand-back --yes").succeeded()).contains("already runs etcd");
    }

    @Test
    void aRefusalChangesNothing() throws Exception {
        unit.assertRefuses("take-over --yes", "no process of etcd.service", "inactive");
        unit.startEtcd(Shape.FLAGS);

        // With the same settings, it has the same member ID and cluster ID.
        var _ = sandbox.start("""
                exec etcd --name s1 --data-dir /srv/other --listen-peer-urls http://127.0.0.2:2380 \
                  --listen-client-urls http://127.0.0.2:2379 --advertise-client-urls http://127.0.0.2:2379
                """);
        sandbox.run("etcdctl --endpoints 127.0.0.2:2379 --dial-timeout 60s --command-timeout 60s put other cluster");
        unit.assertRefuses("take-over --yes --endpoints 127.0.0.2:2379", "is none of the endpoints", "127.0.0.1:2379");
        unit.assertRefuses("take-over --yes --data-dir /srv/other", "directories of etcd's process are not /srv/other");
        assertThat(new EtcdUnit(new Service(sandbox, "missing"), "")
                        .run("take-over")
                        .failed())
                .contains("missing.service", "not-found");
        assertThat(sandbox.run("! setpriv --reuid=etcd ceteractl service take-over 2>&1"))
                .contains("Error: ");

        sandbox.run("echo RestartSec=2 >>/etc/systemd/system/etcd.service");
        unit.assertRefuses("take-over --yes", "systemctl daemon-reload");
        sandbox.run("systemctl daemon-reload; install /usr/bin/etcd /usr/local/bin/etcd");
        unit.assertRefuses("take-over --yes", "does not run the host's file /usr/local/bin/etcd");

        service.restart();
        sandbox.run("printf '[Unit]\\nRefuseManualStop=yes\\n' >>/etc/systemd/system/etcd.service");
        sandbox.run("systemctl daemon-reload");
        var pid = service.pid();
        assertThat(unit.run("take-over --yes").failed()).contains("systemctl restart failed");
        assertThat(service.pid() + unit.dropInFiles()).isEqualTo(pid);

        sandbox.run("etcdctl user add root:secret; etcdctl user add app:secret; etcdctl role add app");
        sandbox.run("etcdctl role grant-permission app --prefix readwrite ''; etcdctl user grant-role app app");
        sandbox.run("etcdctl user grant-role root root; etcdctl auth enable");
        unit.assertRefuses("take-over --yes", "root role");
        unit.assertRefuses("take-over --yes --user app:secret", "needs the root role");
    }

    @Test
    void settingsThatCeteraRefusesLeaveEtcdRunning() throws Exception {
        var start = "ExecStart=/usr/bin/etcd --data-dir /srv/data --wal-dir ''";
        for (var demand : List.of(" --client-cert-auth", "\nEnvironment=ETCD_CLIENT_CERT_AUTH=true")) {
            unit.write("Type=notify", "Environment=ETCD_ROOT_PASSWORD=hunter2", start + demand);
            service.restart();

            for (var command : List.of("take-over", "take-over --yes", "check-config")) {
                unit.assertRefuses(command, "client-cert-auth", "'cetera --check-config' has failed");
            }
            assertThat(unit.run("take-over").failed()).doesNotContain("hunter2", "add --yes");
            assertThat(sandbox.run("etcdctl lease list")).doesNotContain(EtcdUnit.LEASE_ID);
        }

        unit.write("Type=notify", start);
        service.restart();
        unit.takeOver();
        assertThat(unit.run("check-config").succeeded()).contains("accepts the settings");
        service.stop();
        unit.assertRefuses("check-config", "no process of etcd.service is a member");

        var gateway = new EtcdUnit(new Service(sandbox, "gateway"), "");
        gateway.write("Type=notify", "ExecStart=/usr/bin/cetera gateway start");
        gateway.service().restart();
        assertThat(gateway.run("check-config").succeeded()).contains("runs 'gateway'");
    }

    @Test
    void theCheckReadsTheConfigurationFileAsTheUnitDoes() throws Exception {
        sandbox.run("""
                mkdir /srv/settings /srv/mounted
                echo 'data-dir: /var/lib/etcd/private' | install -m 640 -g adm /dev/fd/0 /srv/settings/etcd.yml
                """);
        unit.write("""
                Type=notify
                User=etcd
                SupplementaryGroups=adm
                BindReadOnlyPaths=/srv/settings:/srv/mounted
                WorkingDirectory=/srv
                ExecStart=/usr/bin/etcd --config-file mounted/etcd.yml""");
        service.restart();
        assertThat(unit.run("take-over").succeeded()).contains("add --yes");

        sandbox.run("chgrp root /srv/settings/etcd.yml");

        unit.assertRefuses("take-over --yes", "mounted/etcd.yml", "denied");
    }

    @ParameterizedTest
    @EnumSource(names = {"DEBIAN", "SIMPLE"})
    void aMemberIsHandedBackIfCeteraExitsBeforeItServes(Shape shape) throws Exception {
        unit.startEtcd(shape);
        sandbox.run(START_DEPENDENTS);
        sandbox.run("""
                mkdir /etc/systemd/system/etcd.service.d
                printf '[Service]\\nEnvironment=CETERA_JAVA_OPTS=-XX:+NoSuchOption\\n' >/etc/systemd/system/etcd.service.d/override.conf
                systemctl daemon-reload
                """);

        assertThat(unit.run("take-over --yes").failed())
                .contains("These units stop with it, and are started again: app.service, side\\x2dcar.service.")
                .contains("NoSuchOption", "handed back to etcd");

        assertThat(unit.program()).isEqualTo(ETCD);
        assertThat(unit.dropInFiles()).isEqualTo("override.conf");
        assertThat(unit.values()).isEqualTo("etcd");
        sandbox.run(DEPENDENTS_RUN);
    }

    @ParameterizedTest
    @ValueSource(strings = {"""
                Environment=CETERA_JAVA_OPTS=-XX:+NoSuchOption
                ExecStart=/bin/sh -c 'while :; do /usr/bin/etcd --data-dir /srv/data; sleep 1; done'""", """
                Type=notify
                ExecStart=/usr/bin/etcd --data-dir /srv/data
                ExecStartPost=/bin/sh -c 'sleep 3; ! etcd --version | grep Cetera'"""})
    void aStartThatFailsInAWrapperOrAfterTheMemberServesIsHandedBack(String settings) throws Exception {
        unit.write(settings);
        service.restart();
        sandbox.run("etcdctl --dial-timeout 60s --command-timeout 60s put key etcd");

        assertThat(unit.run("take-over --yes").failed()).contains("handed back to etcd");

        assertThat(unit.program()).isEqualTo(ETCD);
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void theDropInIsRemovedIfEtcdStartsInstead() throws Exception {
        unit.startEtcd(Shape.SCRIPT);
        sandbox.run("ln -sf /usr/bin/etcd /usr/local/bin/etcd-link");

        assertThat(unit.run("take-over --yes").failed()).contains("runs etcd indirectly", "etcd has started instead");

        assertThat(unit.dropInFiles()).isEmpty();
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void theUnitRunsCeteraAfterItsLinkWasPointedElsewhere() throws Exception {
        unit.startEtcd(Shape.FLAGS);
        unit.write("Type=notify", "ExecStart=/usr/local/bin/etcd-link --name s1 --data-dir " + DATA_DIR);
        service.restart();
        assertThat(unit.takeOver()).doesNotContain("indirectly");

        sandbox.run("ln -sf /opt/etcd /usr/local/bin/etcd-link");
        service.restart();

        assertThat(unit.program()).isEqualTo(CETERA);
        unit.handBack();
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void bothCommandsWorkIfSystemctlCannotPrintTheMountsAsBefore242() throws Exception {
        unit.startEtcd(Shape.FLAGS);
        sandbox.run("echo \"$1\" >/usr/sbin/systemctl; chmod +x /usr/sbin/systemctl", """
                #!/bin/bash
                set -o pipefail
                /usr/bin/systemctl "$@" | sed 's/^BindReadOnlyPaths=.*/BindReadOnlyPaths=[unprintable]/'
                """);

        unit.takeOver();
        assertThat(sandbox.run("systemctl show etcd")).contains("BindReadOnlyPaths=[unprintable]");
        unit.handBack();
    }

    @Test
    void settingsThatHaveChangedSinceEtcdsStartCreateNoCluster() throws Exception {
        unit.startEtcd(Shape.VARIABLES);
        sandbox.run("echo ETCD_DATA_DIR=/srv/new >/etc/etcd.env");

        assertThat(unit.run("take-over --yes").leftTheMemberDown())
                .contains("/srv/new holds no member", "etcd was not started");
        sandbox.run("test ! -e /srv/new");

        sandbox.run("systemctl stop etcd; echo ETCD_INITIAL_CLUSTER_RELEASE=3.4 >>/etc/etcd.env");
        assertThat(unit.run("take-over --yes").leftTheMemberDown()).contains("does not have the data", "is stopped");
        sandbox.run("test ! -e /srv/new/member");

        sandbox.run("echo ETCD_DATA_DIR=$1 >/etc/etcd.env", DATA_DIR);
        unit.takeOver();
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void etcdEndsWithinTheLeaseAlthoughADependentStopsSlowly() throws Exception {
        unit.startEtcd(Shape.DEBIAN);
        sandbox.run(START_DEPENDENTS);
        sandbox.run("""
                echo "ExecStop=/bin/sh -c 'while kill -0 $1; do sleep 0.1; done; date +%%s >/tmp/ended'" >>/etc/systemd/system/app.service
                echo TimeoutStopSec=100 >>/etc/systemd/system/app.service
                systemctl daemon-reload
                """, service.pid());

        var command = unit.start("take-over --yes");
        service.await("the lease", () -> sandbox.run("etcdctl lease list").contains(EtcdUnit.LEASE_ID));
        long granted = Long.parseLong(sandbox.run("date +%s"));
        var _ = EtcdUnit.await(command).succeeded();

        assertThat(Long.parseLong(sandbox.run("cat /tmp/ended")) - granted).isLessThanOrEqualTo(30);
        assertThat(unit.program()).isEqualTo(CETERA);
        sandbox.run(DEPENDENTS_RUN);
    }

    /// After a crash before a step, the unit also restarts, as it would after a crash of the host.
    @ParameterizedTest
    @ValueSource(strings = {"before", "after"})
    void theSameCommandFinishesAfterACrashAtAnyStep(String when) throws Exception {
        unit.startEtcd(Shape.FLAGS);
        sandbox.run(START_DEPENDENTS);
        sandbox.run("mkdir /tmp/bin; echo \"$1\" >/tmp/bin/systemctl; chmod +x /tmp/bin/systemctl", FATAL_SYSTEMCTL);

        int step = 1;
        for (boolean hasCrashed = true; hasCrashed; step++) {
            hasCrashed = crash("take-over", step, when);
            unit.takeOver();
            sandbox.run(DEPENDENTS_RUN);
            sandbox.run("etcdctl put key1 \"$1\"", "step " + step);

            hasCrashed |= crash("hand-back", step, when);
            unit.handBack();
            sandbox.run(DEPENDENTS_RUN);
            assertThat(unit.values()).isEqualTo("step " + step);
        }
        assertThat(step).as("steps").isGreaterThan(5);
    }

    private boolean crash(String command, int step, String when) throws Exception {
        var job = sandbox.start(
                "echo $2 $3 >/tmp/countdown; PATH=/tmp/bin:$PATH ceteractl service $1 --yes; exit $?",
                command,
                String.valueOf(step),
                when);
        var result = EtcdUnit.await(job);
        assertThat(result.code()).as(result.output()).isIn(0, KILLED);
        if (when.equals("before")) {
            service.restart();
            assertThat(unit.values()).isNotEmpty();
        }
        unit.endLease();
        return result.code() == KILLED;
    }
}
