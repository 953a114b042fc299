package dev.cetera.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.config.Clustering;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.recovery.RecoveryPlan;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AcceptedRecoveryTest {
    @ParameterizedTest
    @ValueSource(strings = {"3.3", "3.7"})
    void actsOnceAfterACrashAtAnyDiskOperation(String release) throws Exception {
        try (var cluster = InMemoryCluster.startedAt(release, List.of("a", "b", "c"))) {
            var survivor = cluster.leader();
            survivor.put("key", "value");
            cluster.advanceTime(200);
            cluster.partition(survivor);
            survivor.put("key", "uncommitted");
            survivor.runBatches();
            accept(cluster, survivor);
            cluster.members.values().forEach(InMemoryCluster.TestMember::kill);
            var accepted = survivor.disk.copy();
            survivor.start();
            long operations = survivor.disk.operations();
            assertThat(operations).isGreaterThan(20);

            for (long operation = 1; operation <= operations; operation++) {
                var disk = accepted.copy();
                disk.failAt(operation, Fault.CRASH);
                survivor.disk = disk;
                try {
                    survivor.start();
                } catch (SimulatedCrash _) {
                    // the injected crash
                }
                for (var remains : List.of(disk.crash(), disk.crash(), disk.kill())) {
                    survivor.disk = remains;
                    survivor.start();
                    assertThat(failure(survivor)).as("crash at %d", operation).isEmpty();
                    survivor.kill(); // success means that a power loss changes nothing
                    survivor.start();
                    cluster.awaitReady();
                    var view = survivor.engine().machine().store().view();
                    assertThat(List.of(view.revision(), view.compactRevision()))
                            .as("crash at %d", operation)
                            .containsOnly(1003L);
                    assertThat(survivor.get("key")).isEqualTo("uncommitted");
                    assertThat(survivor.state().confState().voters()).containsExactly(survivor.id());
                    assertThat(survivor.disk.exists(survivor.config.memberDir().resolve(RecoveryFiles.ACCEPTED)))
                            .isFalse();
                }
            }
        }
    }

    @Test
    void isAbandonedIfAQuorumHasCommittedSince() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var member = cluster.follower();
            accept(cluster, member);
            cluster.leader().put("key", "value");
            cluster.advanceTime(200);
            member.stop();
            member.start();
            cluster.awaitReady();
            assertThat(member.state().confState().voters()).hasSize(3);
            assertThat(member.engine().machine().store().view().revision()).isEqualTo(2);
            assertThat(failure(member)).contains("a quorum has committed");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"has started", "cannot be queried", "has recovered"})
    void isAbandonedIfAnotherMemberMayBeRecovering(String change) throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c", "d")) {
            var member = cluster.leader();
            var other = cluster.follower();
            var report = other.node().report();
            if (change.equals("has recovered")) {
                cluster.reports.put(
                        other.peerUrl,
                        report.toBuilder().setCommitIndex(1).setAppliedIndex(1).build());
            }
            accept(cluster, member);
            member.stop();
            if (change.equals("cannot be queried")) {
                cluster.listeningUrls.add(other.peerUrl);
            } else {
                cluster.reports.put(other.peerUrl, report);
            }
            member.start();
            cluster.awaitReady();
            assertThat(failure(member)).contains(change);
            assertThat(member.state().confState().voters()).hasSize(4);
        }
    }

    @Test
    void interruptedRecoveryDoesNotContinueBesideAnotherMember() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var member = cluster.leader();
            var other = cluster.follower();
            accept(cluster, member);
            member.stop();
            member.disk.failNextSync(path -> path.endsWith(RecoveryFiles.RESULT + ".tmp"));
            assertThatThrownBy(member::start).isInstanceOf(IOException.class);
            member.kill();

            cluster.reports.put(other.peerUrl, other.node().report());
            assertThatThrownBy(member::start).hasMessageContaining("cannot continue the interrupted recovery");
            cluster.reports.clear();
            member.start();
            assertThat(failure(member)).isEmpty();
            assertThat(member.node().revision()).isEqualTo(1001);
        }
    }

    @Test
    void malformedFileIsAFailure() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var member = cluster.leader();
            member.stop();
            member.disk.put(member.config.memberDir().resolve(RecoveryFiles.ACCEPTED), new byte[] {'{'});
            member.start();
            assertThat(failure(member)).contains("malformed");
        }
    }

    @Test
    void planCountsAMemberThatRespondsToEitherQuery() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var other = cluster.follower();
            Runnable starts =
                    () -> cluster.reports.put(other.peerUrl, other.node().report());
            assertThat(plan(cluster, cluster.leader(), starts).refusal()).contains("2 of 3");
            assertThat(plan(cluster, cluster.leader(), cluster.reports::clear).refusal())
                    .contains("2 of 3");
            assertThat(plan(cluster, cluster.leader(), () -> {}).refusal()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"3.3, false", "3.7, false", "3.3, true", "3.7, true"})
    void revisionStaysOnlyIfTheOtherOfTwoVotersHasNeverRun(String release, boolean hasRun) throws Exception {
        try (var cluster = InMemoryCluster.startedAt(release, List.of("a"))) {
            var survivor = cluster.member("a");
            cluster.write("key");
            if (hasRun) {
                cluster.join("b").kill();
            } else {
                var typo = MemberAddRequest.newBuilder().addPeerURLs("http://typo:2380");
                survivor.node().memberAdd(typo.build(), Callback.noop());
            }
            cluster.advanceTime(5_000);
            var plan = plan(cluster, survivor, () -> {});
            var byDefault = plan.forRequest(new RecoveryFiles.Request(Instant.EPOCH, true, 1000, true));
            assertThat(byDefault.revisionBump()).isEqualTo(hasRun ? 1000 : 0);
            assertThat(byDefault.describe().contains("are lost")).isEqualTo(hasRun);
            assertThat(plan.forRequest(new RecoveryFiles.Request(Instant.EPOCH, true, 7))
                            .revisionBump())
                    .isEqualTo(7);

            survivor.kill(); // only its log has the other's client URLs
            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            survivor.start();
            cluster.awaitReady();
            assertThat(survivor.node().revision()).isEqualTo(hasRun ? 2 + Revision.DEFAULT_BUMP : 2);
        }
    }

    private static RecoveryPlan plan(InMemoryCluster cluster, InMemoryCluster.TestMember member, Runnable duringPause) {
        var planner = new RecoveryPlanner(member.node()::report, member.node()::members, cluster.peerClient, task -> {
            duringPause.run();
            task.run();
        });
        return planner.plan(1000).join();
    }

    private static void accept(InMemoryCluster cluster, InMemoryCluster.TestMember member) throws Exception {
        // The backend must list the members, as it does in a real survivor.
        member.engine().timers().commit();
        member.runBatches();
        AcceptedRecovery.accept(member.disk, member.config.memberDir(), plan(cluster, member, () -> {}));
    }

    private static String failure(InMemoryCluster.TestMember member) throws IOException {
        return RecoveryFiles.parseFailure(
                member.disk.bytes(member.config.memberDir().resolve(RecoveryFiles.RESULT)));
    }
}
