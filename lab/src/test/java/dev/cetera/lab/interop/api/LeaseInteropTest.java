package dev.cetera.lab.interop.api;

import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.testkit.TestScope;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A leader change neither loses a lease nor expires it early, and a lease that is not renewed
/// still expires.
@Tag("interop")
class LeaseInteropTest {
    private static final Program CETERA = Program.underTest();
    private static final Program ETCD = Program.etcd();
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(8);
    private static final long SHORT_TTL_SECONDS = 4;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Cluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(CETERA, ETCD, CETERA));
    }

    @Test
    void leasesSurviveLeaderChangesAndExpireOnlyWhenNotRenewed() throws Exception {
        cluster.moveLeader(cluster.member(0));
        long renewedLease = grant(cluster.member(1), SHORT_TTL_SECONDS, "renewed");
        long longLease = grant(cluster.member(2), 3600, "patient");
        var renewer = scope.closing(new LeaseRenewer(cluster, renewedLease));

        assertRemainingTtlOnEveryMember(longLease);
        // Leadership moves between Cetera and Go members, by kills and by transfers.
        killAndRestart(cluster.member(0));
        assertRemainingTtlOnEveryMember(longLease);
        cluster.moveLeader(cluster.member(1));
        renewer.awaitRenewals(3);
        killAndRestart(cluster.member(1));
        cluster.moveLeader(cluster.member(2));

        long expiringLease = grant(cluster.member(0), SHORT_TTL_SECONDS, "mortal");
        long grantNanos = System.nanoTime();
        cluster.moveLeader(cluster.member(0));
        cluster.eventually("the lease without renewals expires", () -> !exists("mortal"));
        assertThat(System.nanoTime() - grantNanos)
                .as("life of a lease of %s s, ns", SHORT_TTL_SECONDS)
                .isGreaterThanOrEqualTo(Duration.ofSeconds(SHORT_TTL_SECONDS).toNanos());
        assertThat(timeToLive(cluster.member(1), expiringLease).getTTL()).isEqualTo(-1);

        renewer.awaitRenewals(3);
        awaitKey("renewed");
        assertRemainingTtlOnEveryMember(longLease);
        renewer.close();
        cluster.eventually("the lease expires once its renewals stop", () -> !exists("renewed"));
        awaitKey("patient");
        cluster.awaitConvergence();
    }

    private void killAndRestart(Member member) throws Exception {
        member.kill();
        cluster.leader();
        awaitKey("renewed");
        member.start(member.program());
    }

    /// Retries, because a read that was sent to the previous leader fails.
    private void awaitKey(String key) {
        cluster.eventually("the key " + key + " is there", () -> exists(key));
    }

    /// Followers forward the request to the leader, which returns the remaining TTL.
    private void assertRemainingTtlOnEveryMember(long lease) {
        for (Member member : cluster.running()) {
            // Only the member that served the grant is certain to have applied it.
            cluster.eventually(
                    member.name() + " knows the lease",
                    () -> timeToLive(member, lease).getTTL() > 0);
            LeaseTimeToLiveResponse response = timeToLive(member, lease);
            assertThat(response.getTTL()).as(member.name()).isBetween(3400L, 3601L);
            assertThat(response.getGrantedTTL()).isEqualTo(3600);
            assertThat(response.getKeysList()).containsExactly(ByteString.copyFromUtf8("patient"));
        }
    }

    private LeaseTimeToLiveResponse timeToLive(Member member, long lease) {
        return cluster.connection(member).lease(CALL_TIMEOUT).leaseTimeToLive(timeToLiveWithKeysRequest(lease));
    }

    private boolean exists(String key) {
        return cluster.connection(cluster.running().getFirst())
                        .kv(CALL_TIMEOUT)
                        .range(RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .build())
                        .getKvsCount()
                == 1;
    }

    /// A new lease with one key.
    private long grant(Member member, long seconds, String key) {
        RawConnection rawConnection = cluster.connection(member);
        long lease = rawConnection
                .lease(CALL_TIMEOUT)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(seconds).build())
                .getID();
        var _ = rawConnection
                .kv(CALL_TIMEOUT)
                .put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setLease(lease)
                        .build());
        return lease;
    }

    /// Renews a lease several times a second, through any member that responds.
    private static final class LeaseRenewer implements AutoCloseable {
        private static final long PAUSE_NANOS = 200_000_000;

        private final Cluster cluster;
        private final List<RawConnection> connections;
        private final long lease;
        private final Thread thread;
        private volatile boolean stopping;
        private final AtomicInteger renewals = new AtomicInteger();
        private volatile boolean hasExpired;

        LeaseRenewer(Cluster cluster, long lease) {
            this.cluster = cluster;
            this.connections =
                    cluster.members().stream().map(RawConnection::new).toList();
            this.lease = lease;
            this.thread = Thread.ofPlatform().name("keeper").daemon().start(this::run);
        }

        private void run() {
            for (int i = 0; !stopping; i++) {
                renewThrough(connections.get(i % connections.size()));
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }

        private void renewThrough(RawConnection connection) {
            var streamEnded = new CountDownLatch(1);
            connection.channel().resetConnectBackoff();
            StreamObserver<LeaseKeepAliveRequest> requests = LeaseGrpc.newStub(connection.channel())
                    .leaseKeepAlive(new StreamObserver<>() {
                        @Override
                        public void onNext(LeaseKeepAliveResponse response) {
                            renewals.incrementAndGet();
                            if (response.getTTL() <= 0) {
                                hasExpired = true;
                            }
                        }

                        @Override
                        public void onError(Throwable error) {
                            streamEnded.countDown();
                        }

                        @Override
                        public void onCompleted() {
                            streamEnded.countDown();
                        }
                    });
            while (!stopping && streamEnded.getCount() > 0) {
                requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
                LockSupport.parkNanos(PAUSE_NANOS);
            }
            if (stopping) {
                requests.onCompleted();
            }
        }

        void awaitRenewals(int count) {
            int target = renewals.get() + count;
            cluster.eventually("the lease is renewed", () -> renewals.get() >= target);
            assertThat(hasExpired).as("a renewal reported the lease as expired").isFalse();
        }

        @Override
        public void close() {
            stopping = true;
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            connections.forEach(RawConnection::close);
        }
    }
}
