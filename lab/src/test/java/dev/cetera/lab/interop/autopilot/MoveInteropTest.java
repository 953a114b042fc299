package dev.cetera.lab.interop.autopilot;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The manual's procedures for moving all members to another network, here from 127.0.0.1 to 127.0.1.1.
@Tag("interop")
@Tag("release")
class MoveInteropTest {
    private static final Ceteractl OFFLINE = Ceteractl.OFFLINE.withFlags("--command-timeout=2m");
    private static final String WARNING = "Only one host may run this plan";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Program program = Program.underTestWithoutTraining();
    private Cluster cluster;
    private Member first;
    private Ceteractl ctl;

    @BeforeEach
    void startCluster() throws IOException {
        cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(Collections.nCopies(3, program));
        first = cluster.member(0);
        ctl = Ceteractl.forMember(first);
        ctl.runOk("put key value");
        var _ = cluster.awaitConvergence();
    }

    @Test
    void membersThatListBothUrlsFindEachOtherAfterTheMove() throws Exception {
        for (var member : cluster.members()) {
            ctl.runOk("member update " + member.name() + " --peer-urls=" + member.peerUrl() + "," + movedUrl(member));
        }
        var _ = cluster.awaitConvergence();
        stopAll();
        for (var member : cluster.members()) {
            launchMoved(member);
        }
        cluster.members().forEach(member -> member.awaitHealthy(WAIT_TIMEOUT));
        for (var member : cluster.members()) {
            ctl.runOk("member update " + member.name() + " --peer-urls=" + movedUrl(member));
        }

        assertAllServeAtTheirNewUrls();
    }

    @Test
    void afterAnUnpreparedMoveEachPlanWarnsAndOneRecoversTheCluster() throws Exception {
        stopAll();
        assertThat(OFFLINE.runOk(recover(first))).contains("only member").doesNotContain(WARNING);
        for (var member : cluster.members()) {
            // A member that responds at its listed client URL would prevent the recovery.
            launchMoved(member, "--listen-client-urls=http://127.0.1.1:" + member.advertisedClientPort());
        }
        for (var member : cluster.members()) {
            await(
                    "it has opened its files",
                    WAIT_TIMEOUT,
                    () -> member.logFrom(0).contains("restarting member"));
            assertThat(OFFLINE.runOk(recover(member))).contains("only member", WARNING);
        }
        stopAll();
        assertThat(OFFLINE.runOk(recover(first) + " --yes")).contains(WARNING);

        launchMoved(first);
        first.awaitHealthy(WAIT_TIMEOUT);
        ctl.runOk("member update " + first.name() + " --peer-urls=" + movedUrl(first));
        var initialCluster = "--initial-cluster=" + first.name() + "=" + movedUrl(first);
        for (var member : cluster.membersExcept(first)) {
            Directories.delete(member.dataDir());
            var add = "member add " + member.name() + " --peer-urls=" + movedUrl(member);
            await("the cluster takes a member", WAIT_TIMEOUT, () -> ctl.run(add).code() == 0);
            initialCluster += "," + member.name() + "=" + movedUrl(member);
            launchMoved(member, initialCluster, "--initial-cluster-state=existing");
            member.awaitHealthy(WAIT_TIMEOUT);
        }
        assertAllServeAtTheirNewUrls();
    }

    private void assertAllServeAtTheirNewUrls() {
        for (var member : cluster.members()) {
            assertThat(Ceteractl.forMember(member).runOk("get key")).contains("value");
            assertThat(ctl.runOk("member list")).contains(movedUrl(member)).doesNotContain(member.peerUrl());
        }
    }

    private void stopAll() throws InterruptedException {
        for (var member : cluster.members()) {
            var _ = member.terminate();
        }
    }

    private void launchMoved(Member member, String... flags) throws IOException {
        var allFlags = new ArrayList<>(List.of(flags));
        allFlags.add("--listen-peer-urls=" + movedUrl(member));
        allFlags.add("--initial-advertise-peer-urls=" + movedUrl(member));
        member.launch(program, allFlags.toArray(String[]::new));
    }

    private static String movedUrl(Member member) {
        return "http://127.0.1.1:" + member.peerPort();
    }

    private static String recover(Member member) {
        return "cluster recover --data-dir=" + member.dataDir();
    }
}
