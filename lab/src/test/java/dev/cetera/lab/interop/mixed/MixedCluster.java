package dev.cetera.lab.interop.mixed;

import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.Writers;
import dev.cetera.lab.cluster.Writers.Pace;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A running cluster of Go and Cetera members under constant writes, with users and leases.
///
/// It knows which cluster version to expect, and fails if a member reports or logs another one.
/// Confined to the test's thread.
final class MixedCluster {
    static final Program CETERA = Program.underTest();

    private static final int WRITES_PER_STEP = 15;
    private static final long LONG_TTL = 3600;

    /// Longer than the 4 s between a leader's decisions on the cluster version.
    private static final long SHORT_TTL = 5;

    /// Matches a change of the cluster version in both log formats. The groups are the old and the new version.
    private static final Pattern VERSION_CHANGE =
            Pattern.compile("updated (?:the )?cluster version.*from\\W+(\\d\\.\\d)\\W+to\\W+(\\d\\.\\d)");

    /// The version of a new cluster until all of its members respond.
    private static final String PROVISIONAL_VERSION = "3.0";

    private final Cluster cluster;
    private final UserFixture users;
    private final Writers writers;
    private final Map<Long, ByteString> leasedKeys = new LinkedHashMap<>();

    /// The length of each log when the cluster version last changed on purpose.
    private final Map<Member, Long> logOffsets = new HashMap<>();

    private String release;

    /// The minor version that Cetera members report as their own, if it is not the cluster version.
    private @Nullable String ceteraRelease;

    private MixedCluster(Cluster cluster, String release, Writers writers) {
        this.cluster = cluster;
        this.release = release;
        this.users = new UserFixture(cluster);
        this.writers = writers;
    }

    /// Starts the members of `cluster` as `programs`, and waits until the cluster version is `release`.
    static MixedCluster start(TestScope scope, Cluster cluster, String release, List<Program> programs)
            throws IOException {
        scope.closing(cluster).start(programs);
        var mixed = new MixedCluster(cluster, release, scope.closing(Writers.start(cluster.members(), Pace.LIGHT, 1)));
        mixed.awaitRelease(release);
        mixed.users.add(UserFixture.ROOT, cluster.member(0));
        mixed.addUserAndLease(cluster.member(0));
        return mixed;
    }

    /// Creates a certificate whose common name makes root the user of every request without a token.
    static ClusterTls rootCertificate(Path directory) {
        var ca = new TestCa(directory, "authority");
        var memberCertificate = ca.sign("member", CertificateSpec.of(UserFixture.ROOT, "IP:127.0.0.1"));
        return new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
    }

    static boolean isCetera(Member member) {
        return member.program().name().equals(CETERA.name());
    }

    Cluster cluster() {
        return cluster;
    }

    UserFixture users() {
        return users;
    }

    Writers writers() {
        return writers;
    }

    /// Adds a user, and a key with a lease that outlasts the test.
    void addUserAndLease(Member member) {
        String name = "tenant" + leasedKeys.size();
        users.add(name, member);
        var key = ByteString.copyFromUtf8("leased/" + name);
        leasedKeys.put(putWithLease(member, key, LONG_TTL), key);
    }

    private long putWithLease(Member member, ByteString key, long ttl) {
        var connection = cluster.connection(member);
        var grant = LeaseGrantRequest.newBuilder().setTTL(ttl).build();
        long lease = Requests.retry(
                        cluster, () -> connection.lease(Requests.DEADLINE).leaseGrant(grant))
                .getID();
        var put = PutRequest.newBuilder().setKey(key).setLease(lease).build();
        Requests.retry(cluster, () -> connection.kv(Requests.DEADLINE).put(put));
        return lease;
    }

    /// Stops a member with SIGTERM and starts `nextProgram` on its directory.
    void replace(Member member, Program nextProgram) throws Exception {
        member.terminate();
        restart(member, nextProgram);
    }

    /// Starts `nextProgram` on the directory of a stopped member, which has missed some writes by then.
    void restart(Member member, Program nextProgram) throws Exception {
        writers.awaitMore(WRITES_PER_STEP);
        member.start(nextProgram);
        writers.awaitMore(WRITES_PER_STEP);
        assertRelease();
    }

    /// Makes `member` the leader, and lets it commit some writes.
    void makeLeader(Member member) throws Exception {
        cluster.moveLeader(member);
        writers.awaitMore(WRITES_PER_STEP);
        assertRelease();
    }

    /// Waits until every voter lists `added`. A joining member exits if the one that it asks does not.
    void awaitListed(Member added) {
        for (Member member : cluster.membersExcept(added)) {
            cluster.eventually(member.name() + " lists " + added.name(), () -> cluster.idOf(added, member) != 0);
        }
    }

    /// Lets the leader expire a lease. That takes long enough for it to reconsider the cluster version.
    void awaitLeaseExpiry() throws Exception {
        Member leader = cluster.leader();
        var key = ByteString.copyFromUtf8("expiring");
        putWithLease(leader, key, SHORT_TTL);
        var range = RangeRequest.newBuilder().setKey(key).build();
        cluster.eventually("the lease expires", () -> {
            writers.awaitMore(WRITES_PER_STEP);
            return cluster.connection(leader).kv(Requests.DEADLINE).range(range).getCount() == 0;
        });
        assertRelease();
    }

    /// Waits until all members report the cluster version `expected`, which must then stay.
    void awaitRelease(String expected) throws IOException {
        release = expected;
        for (Member member : cluster.running()) {
            cluster.eventually(
                    member.name() + " reports the cluster version " + expected,
                    () -> member.get("/version").body().contains(clusterVersionField()));
            logOffsets.put(member, member.logLength());
        }
    }

    /// Sets the minor version that Cetera members must report as their own; null stands for the cluster version.
    void expectCeteraRelease(@Nullable String expected) {
        ceteraRelease = expected;
    }

    /// Checks that all members report the expected cluster version, and that Cetera presents its release.
    void assertRelease() throws Exception {
        for (Member member : cluster.running()) {
            var version = assertThat(member.get("/version").body()).as("/version of %s", member.name());
            version.contains(clusterVersionField());
            if (isCetera(member)) {
                version.contains("\"etcdserver\":\"" + Objects.requireNonNullElse(ceteraRelease, release) + ".");
            }
        }
    }

    private String clusterVersionField() {
        return "\"etcdcluster\":\"" + release + ".0\"";
    }

    /// Checks the leases and users as `member` serves them.
    void verifyLeasesAndUsers(Member member) {
        leasedKeys.forEach((id, key) -> {
            var request = timeToLiveWithKeysRequest(id);
            var lease = Requests.retry(
                    cluster,
                    () -> cluster.connection(member).lease(Requests.DEADLINE).leaseTimeToLive(request));
            assertThat(lease.getGrantedTTL())
                    .as("granted TTL on %s", member.name())
                    .isEqualTo(LONG_TTL);
            assertThat(lease.getTTL()).as("remaining TTL on %s", member.name()).isPositive();
            assertThat(lease.getKeysList())
                    .as("leased keys on %s", member.name())
                    .containsExactly(key);
        });
        users.verify(member);
    }

    /// Stops the writes and checks every member: no acknowledged write is lost, HashKV agrees, leases and users are
    /// intact, no alarm is raised, and the cluster version has not moved.
    void verify() throws Exception {
        writers.awaitMore(WRITES_PER_STEP);
        writers.stop();
        assertThat(cluster.awaitConvergence().historyHash()).as("HashKV").isPresent();
        assertRelease();
        for (Member member : cluster.members()) {
            writers.verify(member);
            verifyLeasesAndUsers(member);
            assertNoVersionChangeLogged(member);
        }
        assertNoAlarm();
    }

    void assertNoAlarm() {
        var connection = cluster.connection(cluster.member(0));
        var alarms = Requests.retry(
                cluster, () -> connection.maintenance(Requests.DEADLINE).alarm(AlarmRequest.getDefaultInstance()));
        assertThat(alarms.getAlarmsList()).as("alarms").isEmpty();
    }

    /// Finds a change that was undone between two checks. A restart logs earlier changes again when it replays them.
    private void assertNoVersionChangeLogged(Member member) throws IOException {
        var changes = VERSION_CHANGE.matcher(member.logFrom(logOffsets.getOrDefault(member, 0L)));
        while (changes.find()) {
            if (!changes.group(1).equals(PROVISIONAL_VERSION)
                    && !changes.group(2).equals(PROVISIONAL_VERSION)) {
                assertThat(changes.group(2))
                        .as("%s logged: %s", member.name(), changes.group())
                        .isEqualTo(release);
            }
        }
    }
}
