package dev.cetera.lab.campaign;

import com.google.common.util.concurrent.ListenableFuture;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.DefragmentResponse;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.lab.cluster.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Faults that kill, stop or freeze one or several members. Members are also killed right after a restart, and during a
/// compaction or defragmentation.
///
/// Confined to the round's thread.
final class ProcessFaults {
    private static final int CRASHES = 7;
    private static final long MAX_LOOP_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final FaultCluster faultCluster;
    private final Compactor compactor;
    private final int electionMillis;

    ProcessFaults(FaultCluster faultCluster, Compactor compactor, int electionMillis) {
        this.faultCluster = faultCluster;
        this.compactor = compactor;
        this.electionMillis = electionMillis;
    }

    List<Fault> all() {
        var faults = new ArrayList<Fault>();
        faults.add(new Fault("kill one", 18, this::killOne));
        faults.add(new Fault("kill all", 8, this::killAll));
        faults.add(new Fault("stop one", 8, this::stopOne));
        faults.add(new Fault("freeze one briefly", 8, () -> freeze(singleVictim(), electionMillis)));
        faults.add(new Fault("freeze one for long", 10, () -> freeze(singleVictim(), 6 * electionMillis)));
        faults.add(new Fault("crash loop", 8, this::crashLoop));
        faults.add(new Fault("kill in a defragmentation", 6, this::killDefragmenting));
        faults.add(new Fault("kill in a compaction", 6, this::killCompacting));
        if (faultCluster.cluster().members().size() > 1) {
            faults.add(new Fault("kill a majority", 8, this::killMajority));
            faults.add(new Fault("freeze all", 3, () -> freeze(faultCluster.shuffled(), 2 * electionMillis)));
        }
        return faults;
    }

    private List<Member> singleVictim() {
        return List.of(faultCluster.victim());
    }

    private void killOne() throws IOException, InterruptedException {
        Member victim = faultCluster.victim();
        faultCluster.logEvent("kill " + victim.name());
        faultCluster.kill(victim);
        faultCluster.sleepUpTo(4000);
        faultCluster.restartIfDown();
    }

    private void killMajority() throws IOException, InterruptedException {
        List<Member> members = faultCluster.shuffled();
        List<Member> victims = members.subList(0, members.size() / 2 + 1);
        faultCluster.logEvent("kill " + names(victims));
        for (Member victim : victims) {
            faultCluster.kill(victim);
        }
        faultCluster.sleepUpTo(1000);
        faultCluster.restartIfDown();
    }

    private void killAll() throws IOException, InterruptedException {
        faultCluster.logEvent("kill all");
        for (Member victim : faultCluster.shuffled()) {
            faultCluster.kill(victim);
        }
        faultCluster.restartIfDown();
    }

    private void stopOne() throws IOException, InterruptedException {
        Member victim = faultCluster.victim();
        faultCluster.logEvent("stop " + victim.name());
        faultCluster.stop(victim);
        faultCluster.sleepUpTo(1000);
        faultCluster.restartIfDown();
    }

    private void freeze(List<Member> victims, int maxMillis) throws IOException, InterruptedException {
        faultCluster.logEvent("freeze " + names(victims));
        for (Member victim : victims) {
            faultCluster.leaderMonitor().recordLoss(victim);
            victim.suspend();
        }
        try {
            faultCluster.sleepUpTo(maxMillis);
        } finally {
            for (Member victim : victims) {
                victim.resume();
            }
        }
        faultCluster.logEvent("thawed");
    }

    private void crashLoop() throws IOException, InterruptedException {
        Member victim = faultCluster.victim();
        int crashes = 2 + faultCluster.random().nextInt(CRASHES);
        faultCluster.logEvent("kill " + victim.name() + " " + crashes + " times");
        long startNanos = System.nanoTime();
        for (int i = 0; i < crashes && System.nanoTime() - startNanos < MAX_LOOP_NANOS; i++) {
            faultCluster.kill(victim);
            faultCluster.restartIfDown(victim);
            faultCluster.sleepUpTo(faultCluster.startMillis());
        }
        faultCluster.kill(victim);
        faultCluster.restartIfDown();
    }

    private void killDefragmenting() throws IOException, InterruptedException {
        Member victim = faultCluster.victim();
        faultCluster.logEvent("kill " + victim.name() + " in a defragmentation");
        ListenableFuture<DefragmentResponse> call = MaintenanceGrpc.newFutureStub(
                        faultCluster.cluster().connection(victim).channel())
                .defragment(DefragmentRequest.getDefaultInstance());
        faultCluster.sleepUpTo(30);
        faultCluster.kill(victim);
        call.cancel(true);
        faultCluster.sleepUpTo(500);
        faultCluster.restartIfDown();
    }

    private void killCompacting() throws IOException, InterruptedException {
        Member victim = faultCluster.victim();
        faultCluster.logEvent("kill " + victim.name() + " in a compaction");
        compactor.compact(faultCluster.cluster().connection(victim).channel(), victim.name());
        faultCluster.sleepUpTo(60);
        faultCluster.kill(victim);
        faultCluster.sleepUpTo(500);
        faultCluster.restartIfDown();
    }

    private static String names(List<Member> members) {
        return String.join(", ", members.stream().map(Member::name).toList());
    }
}
