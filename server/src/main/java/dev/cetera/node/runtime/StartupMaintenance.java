package dev.cetera.node.runtime;

import dev.cetera.apply.StateMachine;
import dev.cetera.config.Settings;
import dev.cetera.disk.DiskFullException;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.schema.Backend;
import java.io.IOException;

/// The work that flags request between opening the data directory and starting the loops. Stateless.
final class StartupMaintenance {
    private static final Log LOG = Log.of("etcdserver");

    private StartupMaintenance() {}

    static void run(StateMachine machine, Settings settings) throws IOException {
        checkV2Content(machine, settings.text("v2-deprecation"));
        defragment(machine.backend(), settings.number("bootstrap-defrag-threshold-megabytes"));
    }

    /// Like etcd, this sees the v2 store of the latest snapshot.
    private static void checkV2Content(StateMachine machine, String stage) throws StartException {
        if (stage.equals("not-yet") || !machine.hasLegacyKeys()) {
            return;
        }
        if (!stage.equals("write-only-skip-check")) {
            throw new StartException(
                    "detected disallowed custom content in v2store for stage --v2-deprecation=" + stage);
        }
        LOG.warning(
                "WARNING: --v2-deprecation=write-only-skip-check is enabled; v2 content detected, but validation check is being bypassed");
    }

    private static void defragment(Backend backend, long thresholdMegabytes) throws IOException {
        if (thresholdMegabytes == 0) {
            return;
        }
        long size = backend.size();
        long free = size - backend.sizeInUse();
        if (Long.compareUnsigned(free >> 20, thresholdMegabytes) < 0) {
            LOG.info("Skipping defragmentation: " + free + " of " + size + " bytes are free");
            return;
        }
        try {
            backend.defragment();
            LOG.info("finished defragmenting " + backend.path() + " from " + size + " to " + backend.size() + " bytes");
        } catch (DiskFullException full) {
            if (!backend.isWritable()) {
                throw full;
            }
            // The old file is intact, and a member that serves lets the operator free space in it.
            LOG.warning("failed to defragment " + backend.path() + " (" + full.getMessage() + ")");
        }
    }
}
