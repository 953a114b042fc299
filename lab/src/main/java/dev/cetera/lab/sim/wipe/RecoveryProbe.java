package dev.cetera.lab.sim.wipe;

import dev.cetera.config.Clustering;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.SimServices;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.recovery.RecoveryPlan;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.util.Map;

/// Tries both kinds of recovery at a running member, as if all others were lost, and without an effect on the run.
/// Stateless.
final class RecoveryProbe {
    private RecoveryProbe() {}

    static void run(WipeCluster cluster, WipeProcess process) throws IOException {
        if (!process.host.isUp() || process.isSecondCluster()) {
            return;
        }
        var node = process.host.node();
        var refusal = new RecoveryPlan(node.report(), node.members(), Map.of(), 1).refusal();
        if (process.hasData()) {
            ReferenceLog.check(
                    !refusal.contains("no data") && !refusal.contains("lost its data"),
                    () -> process + " has data, and cannot be recovered: " + refusal);
        } else if (process.isEmptied()) {
            cluster.record(process, "RECOVERY_OF_EMPTIED");
            ReferenceLog.check(!refusal.isEmpty(), () -> process + " would be recovered to an empty store");
        }
        // Its disk lags behind what it knows and has received.
        if (process.isServing()) {
            ReferenceLog.check(canBeForced(process), () -> process + " serves, and refuses --force-new-cluster");
        } else if (!process.hasData() && process.hasStoredItsLoss()) {
            cluster.record(process, "FORCE_OF_EMPTIED");
            ReferenceLog.check(!canBeForced(process), () -> process + " would be forced to an empty store");
        }
    }

    private static boolean canBeForced(WipeProcess process) throws IOException {
        var host = process.host;
        var config = host.config();
        var environment =
                NodeEnvironment.of(host.clock, RaftTransport.NONE, PeerClient.NONE, SimServices.METRICS, 0, _ -> {});
        try {
            Engine.open(
                            host.disk().copy(),
                            config.withClustering(config.clustering().withRestart(Clustering.Restart.ALONE)),
                            _ -> {},
                            environment.withWalOptions(new WalOptions(Host.WAL_SEGMENT_BYTES)))
                    .close();
            return true;
        } catch (StartException _) {
            return false;
        }
    }
}
