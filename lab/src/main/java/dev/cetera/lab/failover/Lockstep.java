package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Gives both sides of a run the same conditions. They take each step together, under the same load of the machine,
/// and a member of etcd stays down for as long as Cetera's did, whose JVM starts more slowly. Thread-safe.
final class Lockstep {
    private final CyclicBarrier barrier = new CyclicBarrier(2);
    private final BlockingQueue<Long> downtimeNanos = new LinkedBlockingQueue<>();

    void awaitOtherSide() throws InterruptedException, BrokenBarrierException {
        barrier.await();
    }

    void restartCetera(Member member, long exitNanos) throws IOException {
        member.launch(member.program());
        member.awaitHealthy(Cluster.WAIT_TIMEOUT);
        downtimeNanos.add(System.nanoTime() - exitNanos);
    }

    void restartEtcd(Member member, long exitNanos) throws IOException, InterruptedException {
        var downtime = downtimeNanos.poll(2, TimeUnit.MINUTES);
        if (downtime == null) {
            throw new IOException(member.name() + " has exited, and its counterpart has not");
        }
        TimeUnit.NANOSECONDS.sleep(exitNanos + downtime - System.nanoTime());
        member.launch(member.program());
    }
}
