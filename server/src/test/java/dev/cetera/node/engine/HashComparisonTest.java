package dev.cetera.node.engine;

import static dev.cetera.node.engine.Divergences.RIGHT;
import static dev.cetera.node.engine.Divergences.WRONG;
import static dev.cetera.node.engine.Divergences.compact;
import static dev.cetera.node.engine.Divergences.divergedNames;
import static dev.cetera.node.engine.Divergences.restart;
import static dev.cetera.node.engine.Divergences.restartWithWrongValue;
import static dev.cetera.node.engine.Divergences.skipTime;
import static dev.cetera.node.engine.Divergences.startCluster;
import static dev.cetera.node.engine.Divergences.write;
import static dev.cetera.node.engine.Divergences.writeWrongValue;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.cluster.Members;
import dev.cetera.logs.LogLines;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.integrity.HashCheck;
import dev.cetera.node.runtime.LocalHasher;
import dev.cetera.testkit.Seeds;
import dev.cetera.version.Releases;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Members with equal revisions compare their hashes.
class HashComparisonTest {
    private static final List<String> RELEASES = List.of("3.3", "3.4", "3.5", "3.6", "3.7");

    @Test
    void memberWithAnotherValueWithdrawsTenMinutesAfterItsStartAndRaisesNoAlarm() throws Exception {
        try (var cluster = startCluster("3.7", 3)) {
            var damaged = cluster.follower();
            restartWithWrongValue(cluster, damaged);
            cluster.advanceTime(ofSeconds(595).toMillis());
            assertThat(damaged.publishCount).isOne();
            assertThat(damaged.get("balance")).isEqualTo(WRONG);
            assertThat(cluster.hashRequests).isEmpty();
            assertThat(divergedNames(cluster)).isEmpty();

            cluster.advanceTime(10_000);

            assertThat(divergedNames(cluster)).containsExactly(damaged.name);
            assertThat(damaged.state().divergence()).contains("this member has hash ");
            assertThat(cluster.leader().engine().machine().alarms().list()).isEmpty();
        }
    }

    @Test
    void etcdsPeriodicCheckRaisesTheAlarmAlsoForAMemberThatHasWithdrawn() throws Exception {
        try (var cluster = startCluster("3.7", 3)) {
            var damaged = cluster.follower();
            restartWithWrongValue(cluster, damaged);
            skipTime(cluster, ofMinutes(10));
            assertThat(divergedNames(cluster)).containsExactly(damaged.name);

            var leader = cluster.leader();
            LocalHasher.corruptionCheck(leader.engine(), new BlockingExecutor(Runnable::run, leader.fatalErrors::add))
                    .periodicCheck();
            cluster.runUntilIdle();

            assertThat(leader.engine().machine().alarms().list())
                    .singleElement()
                    .matches(alarm -> alarm.getAlarm() == AlarmType.CORRUPT && alarm.getMemberID() == damaged.id());
        }
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "5, 2"})
    void healthyMemberQueriesOnlyTheFollowersThatCompleteAMajorityOnceADay(int voters, int queries) throws Exception {
        try (var cluster = startCluster("3.7", voters)) {
            skipTime(cluster, ofMinutes(10));
            assertThat(cluster.hashRequests).hasSize(voters * queries).doesNotContain(cluster.leader());
            skipTime(cluster, ofHours(23));
            assertThat(cluster.hashRequests).hasSize(voters * queries);
            skipTime(cluster, ofHours(1));
            assertThat(cluster.hashRequests).hasSize(2 * voters * queries);
        }
    }

    @Test
    void ceteraPeersAreQueriedBeforeThoseOfEtcd() throws Exception {
        try (var cluster = startCluster("3.7", 3)) {
            var etcd = cluster.follower();
            cluster.releaseOverrides.put(etcd.id(), "3.7.5");
            skipTime(cluster, ofMinutes(10));

            assertThat(cluster.hashRequests).hasSize(3).doesNotContain(etcd);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, false, 1", "2, false, 0", "1, true, 2"})
    void etcdScansALargeStoreOnlyAfterADifference(int etcdPeers, boolean differs, int queries) throws Exception {
        try (var cluster = startCluster("3.7", 3)) {
            var member = cluster.follower();
            cluster.members.values().stream()
                    .filter(peer -> peer != member)
                    .limit(etcdPeers)
                    .forEach(peer -> cluster.releaseOverrides.put(peer.id(), "3.7.5"));
            member.hashPolicy = new HashCheck.Policy(0, ofDays(1).toNanos(), false, 0);
            member.stop();
            member.start();
            cluster.alterHash = hash -> differs ? ~hash : hash;
            cluster.advanceTime(60_000);

            assertThat(cluster.hashRequests).hasSize(queries);
        }
    }

    @ParameterizedTest
    @CsvSource({"3, 1, false", "3, 2, false", "5, 1, true", "5, 2, false"})
    void onlyAMajorityOfCeteraVotersWithdrawsAMember(int voters, int etcdPeers, boolean withdraws) throws Exception {
        try (var cluster = startCluster("3.7", voters);
                var log = new LogLines("etcdserver")) {
            var damaged = cluster.follower();
            cluster.members.values().stream()
                    .filter(member -> member != damaged)
                    .limit(etcdPeers)
                    .forEach(member -> cluster.releaseOverrides.put(member.id(), "3.7.5"));
            restartWithWrongValue(cluster, damaged);
            skipTime(cluster, ofMinutes(10));

            assertThat(divergedNames(cluster)).isEqualTo(withdraws ? List.of(damaged.name) : List.of());
            assertThat(log.lines)
                    .filteredOn(line -> line.contains("This member keeps serving"))
                    .hasSize(withdraws ? 0 : 1);
        }
    }

    @Test
    void withAutopilotAMemberComparesSoonAndCountsPeersOfEtcd() throws Exception {
        try (var cluster = startCluster("3.7", 3)) {
            var damaged = cluster.follower();
            cluster.releaseOverrides.put(cluster.leader().id(), "3.7.5");
            damaged.configure("autopilot", "true");
            restartWithWrongValue(cluster, damaged);
            cluster.advanceTime(15_000);

            assertThat(divergedNames(cluster)).containsExactly(damaged.name);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.3", "3.7"})
    void idleStoreThatIsCompactedAtItsRevisionIsCompared(String release) throws Exception {
        try (var cluster = startCluster(release, 3)) {
            var damaged = cluster.follower();
            writeWrongValue(cluster, damaged);
            compact(cluster, 0);
            restart(cluster, damaged);
            skipTime(cluster, ofMinutes(10));

            assertThat(divergedNames(cluster)).containsExactly(damaged.name);
        }
    }

    @Test
    void comparisonWaitsForTheVoterThatIsDown() throws Exception {
        try (var cluster = startCluster("3.7", 3)) {
            var damaged = cluster.leader();
            var absent = cluster.follower();
            writeWrongValue(cluster, damaged);
            absent.stop();
            skipTime(cluster, ofHours(1));
            assertThat(cluster.hashRequests).isEmpty();

            absent.start();
            cluster.advanceTime(5_000);

            assertThat(divergedNames(cluster)).containsExactly(damaged.name);
        }
    }

    @Test
    void scansThatSettleNothingBackOff() throws Exception {
        try (var cluster = startCluster("3.7", 3)) {
            cluster.respondsToPeers = _ -> false;
            for (int i = 0; i < 24 * 6; i++) {
                skipTime(cluster, ofMinutes(10));
            }

            int requestsPerRound = 3 * 2;
            assertThat(cluster.hashRequests).hasSizeBetween(2 * requestsPerRound, 8 * requestsPerRound);
        }
    }

    @Test
    void oneRoundWithAnotherHashWithdrawsNoMember() throws Exception {
        try (var cluster = startCluster("3.7", 3)) {
            var member = cluster.follower();
            member.hashPolicy = new HashCheck.Policy(0, ofDays(1).toNanos(), false, Long.MAX_VALUE);
            member.stop();
            member.start();
            cluster.alterHash = hash -> cluster.hashRequests.size() <= 2 ? ~hash : hash;
            cluster.advanceTime(10_000);

            assertThat(cluster.hashRequests).hasSize(3);
            assertThat(divergedNames(cluster)).isEmpty();
        }
    }

    @Test
    void twoVotersDoNotCompare() throws Exception {
        try (var cluster = startCluster("3.7", 2)) {
            skipTime(cluster, ofDays(1));

            assertThat(cluster.hashRequests).isEmpty();
        }
    }

    @Test
    void featureGateTurnsTheComparisonOff() throws Exception {
        try (var cluster = startCluster("3.7", 3, "feature-gates", "DivergenceCheck=false", "autopilot", "true")) {
            skipTime(cluster, ofDays(1));

            assertThat(cluster.hashRequests).isEmpty();
        }
    }

    @Test
    void clusterVersion32IsNotCompared() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            cluster.release = "3.2.32";
            cluster.clusterVersion = "3.2.0";
            for (var member : cluster.members.values()) {
                member.start();
            }
            cluster.awaitReady();
            write(cluster, "balance", RIGHT);
            cluster.advanceTime(5_000);
            skipTime(cluster, ofDays(1));

            assertThat(cluster.leader().state().usableVersion().shortText()).isEqualTo("3.2");
            assertThat(cluster.hashRequests).isEmpty();
        }
    }

    /// Members compare all the time and believe any majority, while their compactions, releases and backends are at
    /// different stages.
    @Test
    void equalMembersNeverSeeDifferentHashes() {
        var reached = new HashSet<String>();
        Seeds.forEach(8, seed -> {
            var random = new Random(seed);
            try (var cluster = startCluster(RELEASES.get(random.nextInt(RELEASES.size())), 3);
                    var log = new LogLines("etcdserver")) {
                var members = List.copyOf(cluster.members.values());
                var firstVersion = cluster.leader().state().usableVersion();
                for (var member : members) {
                    member.hashPolicy = new HashCheck.Policy(0, 1, true, Long.MAX_VALUE);
                    member.config = SteppedEngine.Settings.DEFAULTS
                            .withSnapshotCount(8)
                            .withInitialCluster("a=http://a:2380,b=http://b:2380,c=http://c:2380")
                            .config(member.name, member.peerUrl);
                    member.stop();
                    member.start();
                }
                cluster.awaitReady();
                for (int step = 0; step < 150; step++) {
                    disturb(cluster, members.get(random.nextInt(members.size())), random);
                    cluster.advanceTime(100L * random.nextInt(8));
                }

                assertThat(divergedNames(cluster)).isEmpty();
                assertThat(log.lines).noneMatch(line -> line.contains("members differ"));
                assertThat(members).allMatch(member -> member.fatalErrors.isEmpty());
                assertThat(cluster.hashRequests).hasSizeGreaterThan(30);
                if (cluster.snapshotsDelivered > 0) {
                    reached.add("snapshot");
                }
                if (!members.getFirst().state().usableVersion().equals(firstVersion)) {
                    reached.add("change of release");
                }
            }
        });
        assertThat(reached).containsExactlyInAnyOrder("snapshot", "change of release");
    }

    private static void disturb(InMemoryCluster cluster, TestMember member, Random random) throws Exception {
        var key = "key" + random.nextInt(3);
        var put = SteppedEngine.put(key, "value" + random.nextInt(), 0);
        var delete = DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(random.nextBoolean() ? key : "\0"))
                .setRangeEnd(ByteString.copyFromUtf8("\0"));
        switch (random.nextInt(16)) {
            case 0 -> member.propose(InternalRaftRequest.newBuilder().setDeleteRange(delete));
            case 1 ->
                member.propose(InternalRaftRequest.newBuilder()
                        .setTxn(TxnRequest.newBuilder()
                                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete))
                                .addSuccess(RequestOp.newBuilder().setRequestPut(put.getPut()))));
            case 2, 3, 4 -> member.propose(Divergences.compaction(member, random.nextInt(3)));
            case 5 -> member.compactionsPaused = !member.compactionsPaused;
            case 6 -> {
                member.kill();
                member.start();
            }
            case 7 -> {
                cluster.partition(member);
                for (int i = 0; i < 30; i++) {
                    cluster.members.values().forEach(other -> other.put(key, "missed"));
                    cluster.advanceTime(100);
                }
                cluster.heal();
            }
            case 8 -> {
                var membership = member.state().membership();
                int current = RELEASES.indexOf(member.state().usableVersion().shortText());
                var next = RELEASES.get(Math.clamp(current + (random.nextBoolean() ? 1 : -1), 0, RELEASES.size() - 1));
                var version = Objects.requireNonNull(Releases.byName(next)).withoutPatch();
                member.engine().proposer().proposeInternal(Members.setVersionIf(membership, version), Callback.noop());
            }
            case 9 -> member.engine().timers().commit();
            default -> member.propose(put);
        }
    }
}
