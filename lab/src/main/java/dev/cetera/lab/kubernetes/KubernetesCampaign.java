package dev.cetera.lab.kubernetes;

import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.SyncDelay;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// Migrates the store of a busy control plane from etcd to Cetera, and then injects one fault at a time.
///
/// After each step, the controllers must have kept their leadership, pods must be scheduled, and the members' hashes
/// must agree. The first member is never restarted after its migration, so that a leak shows in its [ResourceTrend].
///
/// Confined to the calling thread.
final class KubernetesCampaign {
    /// The first revision that needs more than 32 bits. The cluster passes it while it has members of both kinds.
    private static final long LARGE_REVISION = 1L << 32;

    private static final long REVISIONS_BEFORE = 2_000;

    /// Longer than the controllers' leases of 15 s, so that they keep these only if the fault is hidden from them.
    private static final Duration FAULT_LENGTH = Duration.ofSeconds(20);

    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(10);

    /// In a shorter campaign, the WAL still grows in the second quarter.
    private static final Duration MIN_TREND_DURATION = Duration.ofHours(2);

    private enum Fault {
        KILL,
        HUNG_DISK,
        CUT_LINK,
        LOST_DISK,
        DEFRAGMENTATION,
        CA_ROTATION
    }

    private final Tools tools;
    private final Network network;
    private final Store store;
    private final ControlPlane controlPlane;
    private final Processes processes;
    private final Churn churn;
    private final Member observed;
    private final ResourceTrend trend = new ResourceTrend();
    private final long startNanos = System.nanoTime();

    private KubernetesCampaign(
            Tools tools, Network network, Store store, ControlPlane controlPlane, Processes processes, Churn churn) {
        this.tools = tools;
        this.network = network;
        this.store = store;
        this.controlPlane = controlPlane;
        this.processes = processes;
        this.churn = churn;
        observed = store.cluster().member(0);
    }

    /// Returns the violations.
    static List<String> run(Tools tools, Duration duration, Duration pause) throws IOException, InterruptedException {
        try (var network = new Network(() -> Thread.ofPlatform().daemon());
                var store = new Store(tools, network)) {
            store.startAsEtcd(LARGE_REVISION - REVISIONS_BEFORE);
            try (var controlPlane = new ControlPlane(tools.directory(), store, network);
                    var processes = new Processes(tools.directory());
                    var churn = new Churn(controlPlane::api)) {
                return new KubernetesCampaign(tools, network, store, controlPlane, processes, churn)
                        .run(duration, pause);
            }
        } catch (AssertionError e) {
            return List.of(e.getMessage() + (e.getCause() == null ? "" : "\n" + e.getCause()));
        }
    }

    private List<String> run(Duration duration, Duration pause) throws IOException, InterruptedException {
        var backup = new Backup(tools, store);
        backup.startRecorder(processes);
        controlPlane.startControllers(processes);
        churn.start();
        check("start on etcd");
        migrate();
        var faults = Fault.values();
        for (int step = 0; step < faults.length || elapsed().compareTo(duration) < 0; step++) {
            sampleFor(pause);
            int cycle = step / faults.length;
            int index = step % faults.length;
            var target = store.cluster().member(1 + cycle / 2 % 2);
            boolean leads = (cycle + index) % 2 == 1;
            store.moveLeader(leads ? target : observed);
            inject(faults[index], target);
            store.awaitHealthyVoters();
            if (faults[index] == Fault.LOST_DISK) {
                store.expectNewId(target);
            }
            check(faults[index] + ", " + target.name() + (leads ? " as leader" : " as follower"));
            if (index == faults.length - 1) {
                trend.sampleLog(observed);
            }
        }
        log("medians of " + observed.name() + " in each quarter:" + trend.table());
        log("the backup restores the same " + backup.check() + " keys");
        if (duration.compareTo(MIN_TREND_DURATION) < 0) {
            log("too short to judge whether the use of resources levels off");
            return List.of();
        }
        return trend.growing().stream()
                .map(resource -> "does not level off: " + resource)
                .toList();
    }

    private void migrate() throws IOException, InterruptedException {
        var members = store.cluster().members();
        for (var member : members) {
            if (member == members.getLast()) {
                while (store.revision() <= LARGE_REVISION) {
                    churn.awaitProgress();
                }
                check("revision 2^32");
            }
            member.terminate();
            store.launchAsCetera(member);
            store.awaitServing();
            if (member == observed && store.revision() >= LARGE_REVISION) {
                throw new IOException("the revision passed 2^32 before the first migration had ended");
            }
            check("migration of " + member.name());
        }
    }

    private void inject(Fault fault, Member target) throws IOException, InterruptedException {
        switch (fault) {
            case KILL, LOST_DISK -> {
                target.kill();
                if (fault == Fault.LOST_DISK) {
                    Directories.delete(target.dataDir());
                }
                Thread.sleep(FAULT_LENGTH);
                store.launchAsCetera(target);
            }
            case HUNG_DISK -> {
                try (var _ = SyncDelay.start(store.cluster(), target, SyncDelay.HANG)) {
                    Thread.sleep(FAULT_LENGTH);
                }
            }
            case CUT_LINK -> {
                long logOffset = target.logLength();
                network.setBetween(observed.name(), target.name(), Conditions.SILENT);
                Thread.sleep(FAULT_LENGTH);
                if (!target.logFrom(logOffset).contains("became inactive")) {
                    throw new IOException(target.name() + " has not noticed the cut");
                }
                network.heal();
            }
            case DEFRAGMENTATION -> tools.run(store.etcdctl(target), "defrag");
            case CA_ROTATION -> {
                store.beginCaRotation();
                controlPlane.replaceApiServer();
                store.dropOldCas();
            }
        }
    }

    private void check(String step) throws IOException, InterruptedException {
        checkProcesses(step);
        churn.awaitProgress();
        store.checkHashes();
        store.checkIds();
        checkProcesses(step);
        if (!churn.violations().isEmpty()) {
            throw new AssertionError(step + ": " + churn.violations());
        }
        log(step + ": revision " + store.revision() + ", " + churn.summary());
    }

    private void checkProcesses(String step) {
        processes.byName().forEach((name, process) -> {
            if (!process.isAlive()) {
                throw new AssertionError(step + ": " + name + " has exited; see " + name + ".log");
            }
        });
    }

    private void sampleFor(Duration pause) throws IOException, InterruptedException {
        long samples = Math.max(1, pause.dividedBy(SAMPLE_INTERVAL));
        for (long i = 0; i < samples; i++) {
            Thread.sleep(pause.dividedBy(samples));
            trend.sample(observed);
        }
    }

    private Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    private void log(String event) {
        System.out.printf(Locale.ROOT, "%6.1f min  %s%n", elapsed().toSeconds() / 60.0, event);
    }
}
