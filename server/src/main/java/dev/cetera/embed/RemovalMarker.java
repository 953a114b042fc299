package dev.cetera.embed;

import dev.cetera.config.MemberSetting;
import dev.cetera.disk.IoErrors;
import dev.cetera.disk.OpenMode;
import dev.cetera.logs.Log;
import dev.cetera.node.apply.RemovalHandler;
import dev.cetera.node.spi.MemberConfig;
import java.io.IOException;
import java.nio.file.Files;

/// Marks the directory of a member that has stopped as removed. Immutable.
record RemovalMarker(MemberConfig config) {
    private static final Log LOG = Log.of("etcdserver");

    void set(boolean isRemoved) {
        var file = config.memberDir().resolve(RemovalHandler.MARKER_FILE);
        try {
            if (isRemoved) {
                DiskMember.disk(config).open(file, OpenMode.CREATE).close();
            } else {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            LOG.warning("cannot update " + file + " (" + IoErrors.describe(e) + ")");
        }
    }

    void logRemedy() {
        LOG.error("if a recovery has removed this member, " + config.memberDir()
                + (config.walDir() == null ? "" : " and " + config.effectiveWalDir())
                + " may hold writes that the cluster has lost. To save them, start a copy on unused ports with"
                + " --force-new-cluster, and run 'ceteractl snapshot save'. To rejoin, move the data to a safe place, and start the member"
                + (config.settings().get(MemberSetting.AUTOPILOT) ? "" : " after 'member add'"));
    }
}
