package dev.cetera.node.bootstrap;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.disk.Disk;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerClient.ClusterView;
import dev.cetera.node.spi.PeerException;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Keeps hosts that were each restored as an only member from becoming one cluster each. That is what a restore without
/// `--initial-cluster` writes, and the flags of a start do not change it. Immutable.
///
/// @param view what this member responds to `/members` until it has started. Two hosts that start at the same time find
///     each other through it, because each binds its peer port before it queries the other
public record DuplicateRestoreCheck(MemberConfig config, ClusterView view) {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final Log LOG = Log.of("etcdserver");

    /// Returns null unless the directory was restored for an only member, and has had no election.
    public static @Nullable DuplicateRestoreCheck of(Disk disk, MemberConfig config) {
        var restored = RestoredBackend.find(disk, config);
        try {
            if (restored == null || restored.members().size() != 1 || !restored.hasUnusedWal(restored.walDir())) {
                return null;
            }
            var listed = restored.members().getFirst();
            var self = Member.of(listed.id(), listed.peerUrls(), config.name());
            long clusterId = Wal.readMetadata(disk, restored.walDir()).clusterId();
            return new DuplicateRestoreCheck(config, new ClusterView(clusterId, List.of(self)));
        } catch (IOException _) {
            return null; // the start reports it
        }
    }

    /// Queries the other hosts of `--initial-cluster`. Blocks.
    ///
    /// @throws StartException if one of them is this member too
    void run(PeerClient peers) throws StartException {
        var urls = otherUrls();
        if (urls.isEmpty()) {
            return;
        }
        var self = "member " + MemberId.text(memberId()) + " of cluster " + MemberId.text(view.clusterId());
        var remedy = "restore on every host with its --name, --initial-advertise-peer-urls and --initial-cluster";
        var duplicates = urls.stream().map(url -> isDuplicate(peers, url)).toList();
        for (int i = 0; i < urls.size(); i++) {
            if (await(duplicates.get(i))) {
                throw new StartException("this directory was restored as the only " + self + ", and so was that of "
                        + urls.get(i) + ", so each host would be a cluster of its own; stop all, and " + remedy
                        + ". Or keep that host, and add this one to it with 'member add' and an empty directory");
            }
        }
        LOG.warning("this directory was restored as the only " + self + ", although --initial-cluster names other"
                + " hosts. They must join it with 'member add' and empty directories. If they were restored too, each is"
                + " a cluster of its own; stop all, and " + remedy);
    }

    private long memberId() {
        return view.members().getFirst().id();
    }

    private List<String> otherUrls() {
        try {
            return NewCluster.otherPeerUrls(InitialCluster.parse(config.initialCluster()), config.name()).stream()
                    .filter(url -> !PeerUrls.overlap(List.of(url), config.peerUrls()))
                    .toList();
        } catch (BadClusterException _) {
            return List.of(); // a member with a WAL does not need the flag
        }
    }

    /// A former member lists this ID too, but beside its own. An equal view is from another URL of this process.
    private CompletableFuture<Boolean> isDuplicate(PeerClient peers, String url) {
        return peers.members(url)
                .thenCompose(other -> other.clusterId() != view.clusterId() || other.equals(view)
                        ? CompletableFuture.completedFuture(false)
                        : other.members().size() == 1
                                ? CompletableFuture.completedFuture(
                                        other.members().getFirst().id() == memberId())
                                : peers.report(url).thenApply(report -> report.getID() == memberId()));
    }

    private static boolean await(CompletableFuture<Boolean> result) throws StartException {
        try {
            return RemoteCluster.await(result, TIMEOUT_NANOS);
        } catch (PeerException _) {
            return false;
        }
    }
}
