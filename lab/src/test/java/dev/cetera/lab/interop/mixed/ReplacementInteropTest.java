package dev.cetera.lab.interop.mixed;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.VerifyingWatcher;
import dev.cetera.testkit.TestScope;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Replaces three Go members one by one with Cetera, and back, under constant writes.
@Tag("interop")
@Isolated("beside two other clusters on two cores, members take too long to start")
class ReplacementInteropTest {
    private static final Program CETERA = MixedCluster.CETERA.withDefaultRelease();

    /// More than the 5000 entries that a leader keeps behind its snapshot, so that an empty member needs a snapshot.
    private static final int BACKLOG = 5600;

    /// The strict check would delay each change of membership until all members have been connected for 5 s.
    private static final String[] FLAGS = {"--snapshot-count=500", "--strict-reconfig-check=false"};

    private static final int JOIN_ATTEMPTS = 3;

    private static final Pattern SNAPSHOT_SENDER =
            Pattern.compile("etcd_network_snapshot_receive_success\\{From=\"([0-9a-f]+)\"} [1-9]");

    enum Variant {
        PLAIN,
        TLS_AND_AUTH,
        KILL
    }

    private static final Map<String, Variant> DEFAULT_VARIANTS =
            Map.of("3.5", Variant.KILL, "3.6", Variant.TLS_AND_AUTH, "3.7", Variant.PLAIN);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private int joinerCount;

    /// Each release has one variant, unless the full matrix is selected. 3.4 has none, to save time: the bootstrap and
    /// learner tests also replace its members.
    static List<Arguments> cases() {
        var cases = new ArrayList<Arguments>();
        for (String release : Releases.selected("3.6")) {
            for (Variant variant : Variant.values()) {
                if (variant == DEFAULT_VARIANTS.get(release) || Releases.isFullMatrix()) {
                    cases.add(Arguments.of(release, variant));
                }
            }
        }
        return cases;
    }

    @ParameterizedTest(name = "{0} {1}", allowZeroInvocations = true)
    @MethodSource("cases")
    @Tag("variants")
    void goMembersAreReplacedByCeteraAndBack(String release, Variant variant) throws Exception {
        Program go = Program.etcd(release);
        Cluster cluster = newCluster(variant);
        var mixed = MixedCluster.start(scope, cluster, release, List.of(go, go, go));
        Member first = cluster.member(0);
        Member second = cluster.member(1);
        Member third = cluster.member(2);
        if (variant == Variant.TLS_AND_AUTH) {
            mixed.users().enableAuth(first);
        }
        cluster.connection(cluster.leader()).putAll(BACKLOG, ReplacementInteropTest::backlogPut);
        // An open watch delays a Go member's graceful stop by 7 s.
        var watcher = variant == Variant.KILL ? scope.closing(VerifyingWatcher.start(cluster.members(), 0)) : null;

        replace(mixed, first, CETERA, variant);
        sendSnapshotToNewMember(mixed, second, CETERA, variant);
        mixed.addUserAndLease(first);
        // The leader is replaced here, and a follower before.
        replace(mixed, second, CETERA, variant);
        sendSnapshotToNewMember(mixed, first, go, variant);
        mixed.verifyLeasesAndUsers(third);
        replace(mixed, third, CETERA, variant);

        mixed.awaitLeaseExpiry();
        mixed.verifyLeasesAndUsers(second);
        cluster.awaitConvergence();

        mixed.makeLeader(first);
        replace(mixed, first, go, variant);
        mixed.makeLeader(first);
        replace(mixed, second, go, variant);
        mixed.makeLeader(third);
        replace(mixed, third, go, variant);

        mixed.verify();
        if (watcher != null) {
            watcher.verify(first, mixed.writers().writeLog().newestRevision());
        }
        if (variant != Variant.TLS_AND_AUTH) {
            // Passwords can be checked only with auth enabled.
            mixed.users().enableAuth(first);
            mixed.users().verify(first);
        }
    }

    private Cluster newCluster(Variant variant) throws Exception {
        if (variant != Variant.TLS_AND_AUTH) {
            return Cluster.of(scope.directory(), 3, FLAGS);
        }
        var tls = MixedCluster.rootCertificate(scope.directory());
        return Cluster.withTls(tls, scope.directory(), 3, FLAGS);
    }

    private static PutRequest backlogPut(long number) {
        return putRequest(copyFromUtf8("backlog/" + number % 500), copyFromUtf8("value " + number));
    }

    private static void replace(MixedCluster mixed, Member member, Program nextProgram, Variant variant)
            throws Exception {
        if (variant == Variant.KILL) {
            member.kill();
            mixed.restart(member, nextProgram);
        } else {
            mixed.replace(member, nextProgram);
        }
    }

    /// Lets `leader` send a snapshot to an empty member of the other kind. That member then hands its directory to the
    /// leader's kind, and leaves. An unplanned election can change the sender, and then another member joins.
    private void sendSnapshotToNewMember(MixedCluster mixed, Member leader, Program joinerProgram, Variant variant)
            throws Exception {
        Cluster cluster = mixed.cluster();
        String leaderId = Long.toHexString(Requests.retry(cluster, () -> cluster.idOf(leader, leader)));
        var senders = new ArrayList<String>();
        for (int attempt = 0; attempt < JOIN_ATTEMPTS && !senders.contains(leaderId); attempt++) {
            mixed.makeLeader(leader);
            Member joiner = cluster.add("joiner" + ++joinerCount, leader);
            mixed.awaitListed(joiner);
            mixed.restart(joiner, joinerProgram);
            cluster.eventually(
                    joiner.name() + " has received a snapshot",
                    () -> senders.addAll(SNAPSHOT_SENDER
                            .matcher(joiner.get("/metrics").body())
                            .results()
                            .map(match -> match.group(1))
                            .toList()));
            cluster.awaitConvergence();
            mixed.verifyLeasesAndUsers(joiner);
            replace(mixed, joiner, leader.program(), variant);
            cluster.awaitConvergence();
            cluster.remove(joiner, leader);
            joiner.kill();
        }
        assertThat(senders).as("senders of snapshots").contains(leaderId);
    }
}
