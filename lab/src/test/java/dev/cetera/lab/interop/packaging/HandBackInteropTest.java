package dev.cetera.lab.interop.packaging;

import static dev.cetera.lab.interop.packaging.EtcdUnit.CETERA;
import static dev.cetera.lab.interop.packaging.EtcdUnit.DATA_DIR;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// `ceteractl service hand-back` on a single member under systemd, when it or its operator has made a mistake.
@Tag("interop")
@Tag("release")
class HandBackInteropTest {
    private static final String DROP_IN = "/etc/systemd/system/etcd.service.d/use-cetera.conf";
    private static final String UNIT_FILE = "/etc/systemd/system/etcd.service";
    private static final String DEFAULT_MEMBER_ID = Long.toUnsignedString(0x8e9e05c52164694dL);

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

    @Test
    void aUnitThatWasMovedByHandGoesBackUnlessTheClusterVersionHasRisen() throws Exception {
        unit.startEtcd(Shape.SCRIPT);
        sandbox.run("install -D -m 644 /usr/share/cetera/use-cetera.conf $1", DROP_IN);
        sandbox.run("sed -i 's|:/usr/bin/etcd|:/usr/local/bin/etcd-link|' $1", DROP_IN);
        service.restart();
        assertThat(unit.program()).isEqualTo(CETERA);

        sandbox.run("ceteractl cluster upgrade 3.5");
        unit.assertRefuses("hand-back --yes", "cluster version 3.5 is above", "cluster downgrade 3.4");
        service.stop();
        unit.assertRefuses("hand-back --yes --data-dir " + DATA_DIR, "refuses a directory of cluster version 3.5");
        service.restart();
        sandbox.run("ceteractl cluster downgrade 3.4");

        unit.handBack();
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @ParameterizedTest
    @EnumSource(names = {"FLAGS", "SIMPLE"})
    void ceteraRunsAgainIfEtcdExitsOnAFlagOfCetera(Shape shape) throws Exception {
        unit.startEtcd(shape);
        unit.takeOver();
        sandbox.run(TakeOverInteropTest.START_DEPENDENTS);
        sandbox.run("sed -i '/^ExecStart=/s/$/ --online-defrag=false/' /etc/systemd/system/etcd.service");
        sandbox.run("echo Environment=EDITED=yes >>$1; systemctl daemon-reload", DROP_IN);

        assertThat(unit.run("hand-back --yes").failed())
                .contains("flag provided but not defined: -online-defrag", "Cetera runs again");

        assertThat(unit.program()).isEqualTo(CETERA);
        assertThat(unit.dropInFiles()).isEqualTo("use-cetera.conf");
        assertThat(service.property("Environment")).contains("EDITED=yes");
        assertThat(unit.values()).isEqualTo("etcd");
        sandbox.run(TakeOverInteropTest.DEPENDENTS_RUN);
    }

    @Test
    void aRestrictionThatEtcdIgnoresIsRefusedUntilTheUnitHasLostIt() throws Exception {
        unit.startEtcd(Shape.VARIABLES);
        unit.takeOver();
        sandbox.run("echo ETCD_TLS_MIN_VERSION=TLS1.3 >>/etc/etcd.env");
        var ignored = "ignores ETCD_TLS_MIN_VERSION";

        unit.assertRefuses("hand-back", ignored);
        service.stop();
        unit.assertRefuses("hand-back --yes --data-dir " + DATA_DIR, ignored);
        service.restart();
        sandbox.run("sed -i s/TLS1.3/TLS1.2/ /etc/etcd.env; echo ETCD_HOST_WHITELIST=127.0.0.1 >>/etc/etcd.env");
        unit.assertRefuses("hand-back --yes --without-check", ignored, "restart the unit");
        service.restart();

        unit.handBack();
        assertThat(unit.values()).isEqualTo("etcd");
    }

    /// The unit has no `Type=`, so it is active before its launcher has become the JVM.
    @Test
    void ceteraRunsAgainIfTheDoctorObjects() throws Exception {
        unit.startEtcd(Shape.SIMPLE);
        unit.takeOver();
        var alarm = "curl -fsS 127.0.0.1:2379/v3/maintenance/alarm -d \"$1\"";
        var request = "{\"action\":\"%s\",\"memberID\":\"%s\",\"alarm\":\"CORRUPT\"}";
        sandbox.run(alarm, request.formatted("ACTIVATE", DEFAULT_MEMBER_ID));

        assertThat(unit.run("hand-back --yes --without-check").failed()).contains("alarm-corrupt", "Cetera runs again");
        assertThat(unit.program()).isEqualTo(CETERA);

        sandbox.run(alarm, request.formatted("DEACTIVATE", DEFAULT_MEMBER_ID));
        sandbox.run(alarm, request.formatted("ACTIVATE", "1"));
        assertThat(unit.handBack("--without-check"))
                .as("with the alarm of another member")
                .contains("without the lease");
    }

    @Test
    void theClusterVersionIsCheckedFirstAlsoAtAPortWithoutHttp() throws Exception {
        unit.startEtcd(Shape.FLAGS);
        unit.takeOver();
        sandbox.run("sed -i '/^ExecStart=/s|$| --listen-client-http-urls http://127.0.0.1:2381|' $1", UNIT_FILE);
        service.restart();
        sandbox.run("ceteractl cluster upgrade 3.5");

        unit.assertRefuses("hand-back --yes", "cluster version 3.5 is above");
    }

    /// ramfs records no time of creation.
    @Test
    void theUnitsOwnDirectoryStaysIfTheOperatorNamesACopy() throws Exception {
        sandbox.run("mount -t ramfs ramfs /var/lib/etcd");
        unit.startEtcd(Shape.FLAGS);
        unit.takeOver();
        service.stop();
        sandbox.run("cp -a $1 /srv/copy", DATA_DIR);

        assertThat(unit.run("hand-back --yes --data-dir /srv/copy").leftTheMemberDown())
                .contains("etcd does not have the data")
                .doesNotContain("renamed");

        unit.handBack("--data-dir", DATA_DIR);
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void aBackupThatIsRestoredAfterAFailedMoveKeepsServing() throws Exception {
        unit.startEtcd(Shape.VARIABLES);
        sandbox.run("etcdctl snapshot save /srv/backup.db; etcdctl put key2 lost");
        sandbox.run("echo ETCD_DATA_DIR=/srv/new >/etc/etcd.env");
        var _ = unit.run("take-over --yes").leftTheMemberDown();
        service.stop();
        sandbox.run("echo ETCD_DATA_DIR=$1 >/etc/etcd.env; rm -r $1", DATA_DIR);
        sandbox.run("etcdctl snapshot restore /srv/backup.db --data-dir $1", DATA_DIR);

        assertThat(unit.run("take-over --yes").failed()).contains("its revision is 2, below 3", "It keeps running");

        unit.handBack();
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void aMemberThatRestartsInALoopNeedsItsDirectories() throws Exception {
        unit.startEtcd(Shape.SIMPLE);
        unit.takeOver();
        sandbox.run("echo Environment=CETERA_JAVA_OPTS=-XX:+NoSuchOption >>$1", DROP_IN);
        service.restart();
        service.await("a restart", () -> !service.property("NRestarts").equals("0"));
        sandbox.run("mkdir /srv/empty");

        assertThat(unit.run("hand-back --yes").failed()).contains("--data-dir");
        assertThat(unit.run("hand-back --yes --data-dir /srv/missing").failed()).contains("holds no member");
        assertThat(unit.run("hand-back --yes --data-dir /srv/empty").failed()).contains("holds no member");
        assertThat(unit.run("hand-back --yes --data-dir " + DATA_DIR).failed()).contains("use --wal-dir");
        assertThat(unit.dropInFiles()).isEqualTo("use-cetera.conf");

        assertThat(unit.handBack("--data-dir", DATA_DIR, "--wal-dir /var/lib/etcd/wal"))
                .contains("without the lease, because the member is down", "Not verified: ");
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void etcdIsStoppedIfItOpensAnotherDirectoryThanTheCheckedOne() throws Exception {
        unit.startEtcd(Shape.FLAGS);
        unit.takeOver();
        service.stop();
        sandbox.run("mv $1 /srv/moved", DATA_DIR);

        assertThat(unit.run("hand-back --yes --data-dir /srv/moved").leftTheMemberDown())
                .contains("etcd does not have the data", "is stopped");

        assertThat(service.failToStart()).contains(DebianInteropTest.REFUSAL);
        sandbox.run("rm -r $1; mv /srv/moved $1", DATA_DIR);
        service.restart();
        unit.handBack();
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void aFullClusterMovesOnlyWithoutTheCheck() throws Exception {
        unit.startEtcd(Shape.VARIABLES);
        sandbox.run("echo ETCD_QUOTA_BACKEND_BYTES=500000 >>/etc/etcd.env");
        unit.takeOver();
        service.await(
                "the alarm",
                () -> sandbox.run("printf %0100000d 0 | etcdctl put filler || etcdctl alarm list")
                        .contains("NOSPACE"));

        unit.assertRefuses("hand-back", "NOSPACE", "--without-check");
        unit.assertRefuses("hand-back --yes", "database space exceeded", "--without-check");
        assertThat(unit.handBack("--without-check")).contains("may cost the quorum", "Not verified: ");

        assertThat(unit.values()).isEqualTo("etcd");
        unit.assertRefuses("take-over --yes", "alarm-nospace", "--without-check");
        unit.takeOver("--without-check");
    }

    @Test
    void aLaterEtcdIsAnnouncedAndOneThatSkipsAReleaseIsRefused() throws Exception {
        unit.startEtcd(Shape.FLAGS);
        unit.takeOver();
        for (var release : List.of("etcd-3.5", "etcd-3.6")) {
            Files.copy(
                    ReferencePrograms.path(release, "etcd"), scope.directory().resolve(release));
        }

        sandbox.run("install /shared/etcd-3.6 /usr/local/bin/etcd");
        unit.assertRefuses("hand-back --yes", "skips a release after the cluster version 3.4");
        service.stop();
        unit.assertRefuses("hand-back --yes --data-dir " + DATA_DIR, "skips a release");

        sandbox.run("install /shared/etcd-3.5 /usr/local/bin/etcd");
        service.restart();
        assertThat(unit.run("hand-back").succeeded()).contains("rises from 3.4 to 3.5", "needs a downgrade");
    }

    @ParameterizedTest
    @ValueSource(strings = {"StopWhenUnneeded=yes", "PartOf=etcd.service"})
    void dataWhoseMountStopsWithTheUnitIsMountedForTheCheck(String setting) throws Exception {
        sandbox.run("""
                mount --make-rshared /
                mkdir /srv/disk /srv/data
                printf '%s\\n' [Unit] "$1" [Mount] What=/srv/disk Where=/srv/data Options=bind >/etc/systemd/system/srv-data.mount
                """, setting);
        unit.write(
                "Type=notify", "ExecStart=/usr/bin/etcd --data-dir /srv/data", "[Unit]", "RequiresMountsFor=/srv/data");
        service.restart();
        sandbox.run("etcdctl put key etcd");
        unit.takeOver();
        unit.handBack();

        unit.takeOver();
        sandbox.run("""
                mkdir /etc/systemd/system/srv-data.mount.d
                printf '%s\\n' [Unit] BindsTo=etcd.service >/etc/systemd/system/srv-data.mount.d/bound.conf
                systemctl daemon-reload
                """);
        unit.assertRefuses("hand-back --yes", "srv-data.mount requires etcd.service", "PartOf=");
        sandbox.run("rm -r /etc/systemd/system/srv-data.mount.d && systemctl daemon-reload");
        service.stop();
        service.await(
                "the unmount", () -> sandbox.start("test -e /srv/data/member").exitCode() != 0);
        assertThat(unit.handBack("--data-dir /srv/data")).doesNotContain("cetera-move-mount");

        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void aRefusedStartBeforeAGoodOneDoesNotCount() throws Exception {
        unit.startEtcd(Shape.VARIABLES);
        sandbox.run("printf '%s\\n' ETCD_LOGGER=zap ETCD_LOG_LEVEL=warn >>/etc/etcd.env");
        unit.takeOver();
        service.stop();
        sandbox.run("mv $1 /var/lib/etcd/away", DATA_DIR);
        assertThat(service.failToStart()).contains(DebianInteropTest.REFUSAL);
        sandbox.run("rm -rf $1; mv /var/lib/etcd/away $1", DATA_DIR);
        unit.assertRefuses("hand-back --yes --data-dir " + DATA_DIR, "did not find its data");

        service.restart();
        service.stop();

        unit.handBack("--data-dir", DATA_DIR);
        assertThat(unit.values()).isEqualTo("etcd");
    }

    @Test
    void nothingStopsWithoutEtcdsProgram() throws Exception {
        unit.startEtcd(Shape.FLAGS);
        unit.takeOver();
        service.stop();
        sandbox.run("rm /usr/local/bin/etcd");
        service.restart();

        unit.assertRefuses("hand-back --yes", "/usr/local/bin/etcd");
    }
}
