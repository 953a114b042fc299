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
    private static final int ENTRIES_TO_FORCE_SNAPSHOT = 5_000 + 1_500;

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
                        new Fault("receiver of a snapshot killed", 6, () -> forceSnapshot(this::killReceiver)),
                        new Fault("sender of a snapshot killed", 3, () -> forceSnapshot(this::killSender)),
                        new Fault("snapshot interrupted", 5, () -> forceSnapshot(receiver -> {})));
    }

    private interface FollowUp {
        void inject(Member receiver) throws IOException, InterruptedException;
    }

    private void forceSnapshot(FollowUp followUp) throws IOException, InterruptedException {
        Member receiver = faultCluster.follower();
        faultCluster.networkLock().lock();
        try {
            if (!faultCluster.awaitAllHealthy(TimeUnit.SECONDS.toNanos(HEALTHY_SECONDS))) {
                faultCluster.logEvent("skipped: not all members are healthy");
                return;
            }
            faultCluster.kill(receiver);
            int entryCount = growLog(receiver);
            faultCluster.logEvent(receiver.name() + " is down and lags by " + entryCount + " entries");
            int previousSnapshots = faultCluster.network().snapshotsTo(receiver.name());
            // Throttle the transfer so that a fault can hit it midway, and abort it after a random byte count.
            var throttled = Conditions.HEALTHY
                    .withRate(100_000 + faultCluster.random().nextInt(900_000))
                    .withSnapshotsAbortedAfter(1 + faultCluster.random().nextInt(150_000));
            for (Member sender : faultCluster.cluster().membersExcept(receiver)) {
                faultCluster.network().set(sender.name(), receiver.name(), throttled);
            }
            faultCluster.restartIfDown(receiver);
            boolean transferStarted = faultCluster
                    .network()
                    .awaitSnapshot(receiver.name(), previousSnapshots, TimeUnit.SECONDS.toNanos(SNAPSHOT_SECONDS));
            faultCluster.logEvent(
                    transferStarted ? "a snapshot is in flight to " + receiver.name() : "no snapshot was needed");
            faultCluster.sleepUpTo(300);
            followUp.inject(receiver);
        } finally {
            for (Member sender : faultCluster.cluster().membersExcept(receiver)) {
                faultCluster.network().set(sender.name(), receiver.name(), Conditions.HEALTHY);
            }
            faultCluster.networkLock().unlock();
        }
    }

    private void killReceiver(Member receiver) throws IOException, InterruptedException {
        faultCluster.logEvent("kill " + receiver.name());
        faultCluster.kill(receiver);
        faultCluster.sleepUpTo(500);
        faultCluster.restartIfDown(receiver);
    }

    private void killSender(Member receiver) throws IOException, InterruptedException {
        Member leader = faultCluster.leaderMonitor().leader();
        if (leader != null && leader != receiver) {
            faultCluster.logEvent("kill " + leader.name());
            faultCluster.kill(leader);
            faultCluster.sleepUpTo(1000);
            faultCluster.restartIfDown(leader);
        }
    }

    /// Grows the raft log without changing any key, using write transactions whose comparison always fails. Returns
    /// the number of responses.
    private int growLog(Member excluded) throws InterruptedException {
        Member target =
                faultCluster.leaderMonitor().awaitLeaderOtherThan(excluded, TimeUnit.SECONDS.toNanos(LEADER_SECONDS));
        if (target == null) {
            return 0;
        }
        RawConnection rawConnection = faultCluster.cluster().connection(target);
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
        for (int sent = 0;
                responses.get() < ENTRIES_TO_FORCE_SNAPSHOT && sent < 2 * ENTRIES_TO_FORCE_SNAPSHOT;
                sent++) {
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
