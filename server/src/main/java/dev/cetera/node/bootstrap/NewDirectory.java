package dev.cetera.node.bootstrap;

import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.disk.Disk;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.recovery.LogStatus;
import dev.cetera.version.Version;
import dev.cetera.wal.Wal;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.util.List;

/// Creates the data directory of a member whose identity autopilot has determined. [Bootstrap] then opens it as at any
/// restart. Immutable.
public final class NewDirectory {
    private final Disk disk;
    private final MemberConfig config;
    private final WalOptions walOptions;

    public NewDirectory(Disk disk, MemberConfig config, WalOptions walOptions) {
        this.disk = disk;
        this.config = config;
        this.walOptions = walOptions;
    }

    /// Creates the directories, durably, without any file.
    public void prepare() throws IOException {
        Bootstrap.prepareDirectories(disk, config);
    }

    /// Creates the WAL of the first member of a new cluster.
    public void bootstrap(long memberId, InitialCluster.Resolved cluster) throws IOException {
        create(new InitialState(
                memberId, cluster.clusterId(), cluster.confChanges(), List.of(), config.initialRelease()));
    }

    /// Creates the empty WAL of a member that a cluster has added.
    public void join(long memberId, long clusterId, Version release) throws IOException {
        create(new InitialState(memberId, clusterId, List.of(), List.of(), release));
    }

    /// Checks that this member's `--max-learners` allows the learners of a cluster.
    public void checkLearners(List<Member> members, Version release) throws StartException {
        LearnerLimit.check(config, members, release);
    }

    private void create(InitialState state) throws IOException {
        ForceNewClusterGuard.recordStart(disk, config);
        new StartRelease(disk, config).record(state.release());
        new LogMarker(disk, config.memberDir()).store(LogStatus.State.COMPLETE); // autopilot uses no ID twice
        var metadata = new Wal.Metadata(state.memberId(), state.clusterId());
        try (var wal = Wal.create(disk, config.effectiveWalDir(), metadata, walOptions)) {
            var _ = Bootstrap.writeFirstEntries(wal, state);
        }
    }
}
