package dev.cetera.lab.campaign;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.proxy.Conditions;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Faults that make a follower lag until it needs a snapshot, and then disrupt the transfer.
///
/// Confined to the round's thread.
final class SnapshotFaults {
    /// More than the entries that a member retains for slow followers plus its snapshot count.
    private static final int ENTRIES = 5_000 + 1_500;

    private static final int IN_FLIGHT = 256;
    private static final long HEALTHY_SECONDS = 20;
    private static final long LEADER_SECONDS = 8;
    private static final long FILL_SECONDS = 12;
    private static final long SNAPSHOT_SECONDS = 10;
    private static final ByteString NEVER_WRITTEN = ByteString.copyFromUtf8("never written");

    private final FaultCluster faultCluster;

    SnapshotFaults(FaultCluster faultCluster) {
        this.faultCluster = faultCluster;
    }

    List<Fault> all() {
        return faultCluster.cluster().members().size() < 3
                ? List.of()
                : List.of(
                        new Fault("receiver of a snapshot killed", 6, () -> lag(this::killReceiver)),
                        new Fault("sender of a snapshot killed", 3, () -> lag(this::killSender)),
                        new Fault("snapshot interrupted", 5, () -> lag(receiver -> {})));
    }

    private interface FollowUp {
        void happen(Member receiver) throws IOException, InterruptedException;
    }

    private void lag(FollowUp followUp) throws IOException, InterruptedException {
        Member receiver = faultCluster.follower();
        faultCluster.networkLock().lock();
        try {
            if (!faultCluster.awaitAllHealthy(TimeUnit.SECONDS.toNanos(HEALTHY_SECONDS))) {
                faultCluster.note("skipped: not all members are healthy");
                return;
            }
            faultCluster.kill(receiver);
            int filled = fill(receiver);
            faultCluster.note(receiver.name() + " is down and lags by " + filled + " entries");
            int seen = faultCluster.network().snapshotsTo(receiver.name());
            // Throttle the transfer so that a fault can hit it midway, and abort it after a random byte count.
            var slow = Conditions.FAIR
                    .withRate(100_000 + faultCluster.random().nextInt(900_000))
                    .withSnapshotsBrokenAfter(1 + faultCluster.random().nextInt(150_000));
            for (Member sender : faultCluster.cluster().others(receiver)) {
                faultCluster.network().set(sender.name(), receiver.name(), slow);
            }
            faultCluster.revive(receiver);
            boolean begun = faultCluster
                    .network()
                    .awaitSnapshot(receiver.name(), seen, TimeUnit.SECONDS.toNanos(SNAPSHOT_SECONDS));
            faultCluster.note(begun ? "a snapshot is in flight to " + receiver.name() : "no snapshot was needed");
            faultCluster.sleepUpTo(300);
            followUp.happen(receiver);
        } finally {
            for (Member sender : faultCluster.cluster().others(receiver)) {
                faultCluster.network().set(sender.name(), receiver.name(), Conditions.FAIR);
            }
            faultCluster.networkLock().unlock();
        }
    }

    private void killReceiver(Member receiver) throws IOException, InterruptedException {
        faultCluster.note("kill " + receiver.name());
        faultCluster.kill(receiver);
        faultCluster.sleepUpTo(500);
        faultCluster.revive(receiver);
    }

    private void killSender(Member receiver) throws IOException, InterruptedException {
        Member leader = faultCluster.leaderMonitor().leader();
        if (leader != null && leader != receiver) {
            faultCluster.note("kill " + leader.name());
            faultCluster.kill(leader);
            faultCluster.sleepUpTo(1000);
            faultCluster.revive(leader);
        }
    }

    /// Grows the raft log without changing any key, using write transactions whose comparison always fails. Returns
    /// the number of responses.
    private int fill(Member excluded) throws InterruptedException {
        Member target =
                faultCluster.leaderMonitor().awaitLeaderOtherThan(excluded, TimeUnit.SECONDS.toNanos(LEADER_SECONDS));
        if (target == null) {
            return 0;
        }
        RawConnection rawConnection = faultCluster.cluster().direct(target);
        rawConnection.channel().resetConnectBackoff();
        var request = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(NEVER_WRITTEN)
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setResult(Compare.CompareResult.GREATER)
                        .setVersion(0))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(NEVER_WRITTEN)))
                .build();
        var kv = KVGrpc.newStub(rawConnection.channel()).withDeadlineAfter(FILL_SECONDS, TimeUnit.SECONDS);
        var permits = new Semaphore(IN_FLIGHT);
        var responses = new AtomicInteger();
        for (int sent = 0; responses.get() < ENTRIES && sent < 2 * ENTRIES; sent++) {
            permits.acquire();
            kv.txn(request, new StreamObserver<>() {
                @Override
                public void onNext(TxnResponse response) {
                    responses.incrementAndGet();
                }

                @Override
                public void onError(Throwable error) {
                    permits.release();
                }

                @Override
                public void onCompleted() {
                    permits.release();
                }
            });
        }
        permits.acquire(IN_FLIGHT);
        return responses.get();
    }
}
