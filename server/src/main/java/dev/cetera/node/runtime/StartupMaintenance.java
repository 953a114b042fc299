package dev.cetera.node.runtime;

import dev.cetera.apply.StateMachine;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Settings;
import dev.cetera.disk.DiskFullException;
import dev.cetera.logs.Log;
import dev.cetera.schema.Backend;
import java.io.IOException;

/// The work that flags request between opening the data directory and starting the loops. Stateless.
final class StartupMaintenance {
    private static final Log LOG = Log.of("etcdserver");

    private StartupMaintenance() {}

    static void run(StateMachine machine, Settings settings) throws IOException {
        defragment(machine.backend(), settings.get(MemberSetting.BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES));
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
        } catch (DiskFullException e) {
            if (!backend.isWritable()) {
                throw e;
            }
            // The old file is intact, and the operator can free space in it only if the member starts.
            LOG.warning("failed to defragment " + backend.path() + " (" + e.getMessage() + ")");
        }
    }
}
