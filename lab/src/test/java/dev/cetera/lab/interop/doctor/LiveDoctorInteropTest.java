package dev.cetera.lab.interop.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Evidence;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Causes faults in running clusters, and checks what the doctor reports and that its remedies work.
@Tag("interop")
class LiveDoctorInteropTest {
    /// Only for clusters of one member, which cannot lose an election.
    private static final String[] FAST_START = {"--heartbeat-interval=10", "--election-timeout=100"};

    @RegisterExtension
    final Evidence evidence = new Evidence();

    private Cluster start(int size, Program program, String... flags) throws IOException {
        return evidence.closing(Cluster.of(evidence.directory(), size, flags))
                .start(Collections.nCopies(size, program));
    }

    private static Program program(String name) {
        return name.equals("cetera") ? Program.underTest() : Program.etcd(name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.2", "3.3", "3.4", "3.5", "3.6", "3.7", "cetera"})
    void aHealthyMemberHasNoFaultsAndAFullOneHas(String release) throws Exception {
        var cluster = start(1, program(release).withFlags("--quota-backend-bytes=1000000"), FAST_START);
        var member = cluster.member(0);
        var ctl = Ceteractl.at(member);
        ctl.ok("put key value");
        ctl.ok("compaction 2");
        long index = cluster.status(member).getRaftIndex();

        assertThat(ctl.doctor("--target 3.7").faults()).isEmpty();

        // Before 3.4, alarms can be listed only through the log.
        assertThat(cluster.status(member).getRaftIndex() - index)
                .as("entries added by the doctor")
                .isEqualTo(List.of("3.2", "3.3", "cetera").contains(release) ? 1 : 0);

        var put = "put big " + "x".repeat(100_000);
        cluster.eventually("the quota is exceeded", () -> ctl.run(put).err().contains("space exceeded"));
        cluster.eventually("the alarm is raised", () -> ctl.ok("alarm list").contains("NOSPACE"));
        var full = ctl.doctor("");
        assertThat(full.faults()).contains("UNSAFE alarm-nospace m1");
        assertThat(ctl.doctor("--target 3.7").faults())
                .contains("WARNING alarm-nospace m1")
                .noneMatch(each -> each.startsWith("UNSAFE"));
        if (!release.equals("3.2")) {
            assertThat(full.messages("quota")).singleElement().asString().contains("% of the quota of 1.0 MB");
        }

        applyRemedy(ctl, full.of("alarm-nospace").getFirst());
        assertThat(ctl.doctor("").faults()).isEmpty();
        ctl.ok("put key again");
    }

    private static void applyRemedy(Ceteractl ctl, Finding finding) {
        finding.remedy()
                .lines()
                .filter(line -> line.startsWith("ceteractl "))
                .forEach(line -> ctl.ok(line.substring("ceteractl ".length()).replaceFirst("#.*", "")));
    }

    @Test
    void stoppedMembersAndAlarms() throws Exception {
        var cluster = start(3, Program.etcd("3.6"));
        var first = cluster.member(0);
        var ctl = Ceteractl.at(first);
        cluster.moveLeader(first);
        cluster.direct(first).putAll(50, LiveDoctorInteropTest::put);
        assertThat(ctl.doctor("").findings())
                .allMatch(finding -> finding.check().equals("slow-disk"));

        raiseCorruptAlarm(cluster, cluster.member(1));
        cluster.member(2).kill();
        assertThat(ctl.doctor("").faults()).containsExactly("UNSAFE alarm-corrupt m2", "WARNING member-unreachable m3");
        ctl.ok("alarm disarm");
        assertThat(ctl.doctor("--target 3.7").faults()).containsExactly("UNSAFE member-unreachable m3");

        cluster.member(1).kill();
        cluster.eventually("the leader steps down", () -> cluster.status(first).getLeader() == 0);
        var text = ctl.run("cluster doctor");
        assertThat(text.code()).isEqualTo(11);
        assertThat(text.out())
                .startsWith("UNSAFE   no-quorum: no member has a leader; 1 of 3 respond\n")
                .contains(
                        "WARNING  member-unreachable (m2): " + cluster.member(1).endpoint() + ": connection refused")
                .endsWith("\nResult: unsafe.\n");

        first.kill();
        var nothing = ctl.run("cluster doctor");
        assertThat(nothing.code()).isEqualTo(2);
        assertThat(nothing.err()).contains("no endpoint responds", "--data-dir");
    }

    private static void raiseCorruptAlarm(Cluster cluster, Member member) {
        var request = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.CORRUPT)
                .setMemberID(cluster.idOf(member, member));
        var _ = cluster.direct(cluster.member(0)).maintenance(Cluster.PATIENCE).alarm(request.build());
    }

    static PutRequest put(long number) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("key/" + number))
                .setValue(ByteString.copyFromUtf8("value"))
                .build();
    }

    @Test
    void learnersAndMembersThatNeverStarted() throws Exception {
        var cluster = start(
                1, Program.etcd("3.6").withFlags("--max-learners=2", "--strict-reconfig-check=false"), FAST_START);
        var first = cluster.member(0);
        var ctl = Ceteractl.at(first);
        cluster.addLearner("learner", first).start(first.program());
        assertThat(ctl.doctor("--target 3.4").faults()).isEmpty();
        assertThat(ctl.doctor("--target 3.3").faults()).containsExactly("UNSAFE learners");

        var absent = Long.toHexString(cluster.idOf(cluster.addLearner("absent", first), first));
        assertThat(ctl.doctor("").faults()).containsExactly("WARNING member-not-started " + absent);
        assertThat(ctl.doctor("--target 3.7").faults()).containsExactly("UNSAFE member-not-started " + absent);
        var report = ctl.doctor("--target 3.5");
        assertThat(report.faults()).containsExactly("UNSAFE member-not-started " + absent, "UNSAFE learners");

        applyRemedy(ctl, report.of("member-not-started").getFirst());
        assertThat(ctl.doctor("--target 3.5").faults()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.3", "cetera"})
    void v2ContentPreventsAReleaseAbove35(String release) throws Exception {
        var member = start(1, program(release), FAST_START).member(0);
        var ctl = Ceteractl.at(member);
        Ceteractl.v2(member, "mkdir /empty");
        assertThat(ctl.doctor("--target 3.5").faults()).isEmpty();
        assertThat(ctl.doctor("--target 3.6").faults()).containsExactly("UNSAFE v2-content");

        Ceteractl.v2(member, "rm --recursive /empty");
        Ceteractl.v2(member, "user add root:secret");
        assertThat(ctl.doctor("--target 3.7").messages("v2-content"))
                .singleElement()
                .asString()
                .contains("has users or roles");
        Ceteractl.v2(member, "auth enable");
        assertThat(ctl.doctor("--target 3.7").faults()).containsExactly("UNSAFE v2-content");
    }

    @Test
    void aDowngradeLeftEnabled() throws Exception {
        var cluster = start(1, Program.etcd("3.6"), FAST_START);
        var ctl = Ceteractl.at(cluster.member(0));
        ctl.ok("downgrade enable 3.5");
        var report = ctl.doctor("--target 3.6");
        assertThat(report.faults()).containsExactly("WARNING downgrade-enabled");
        applyRemedy(ctl, report.of("downgrade-enabled").getFirst());
        assertThat(ctl.doctor("").faults()).isEmpty();
    }
}
