package dev.cetera.ctl.command.storage;

import static dev.cetera.golang.GoStrconv.quote;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.snapshot.Restore;
import dev.cetera.ctl.snapshot.RestoreDirectories;
import dev.cetera.ctl.snapshot.SnapshotAlarms;
import dev.cetera.disk.Disk;
import dev.cetera.endpoint.Hosts;
import dev.cetera.paths.NewPaths;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/// The member of a new cluster that `snapshot restore` and `backup restore` create, as their common flags describe it.
/// Confined to the thread that runs the command.
record RestoreDestination(Session session, Path dataDirectory, Path walDirectory) {
    /// A backend that is ready for [Restore].
    ///
    /// @param raisedRevision see [Restore]
    /// @param tokenSuffix appended to the cluster token, which changes the cluster and member IDs
    /// @param contents identifies the data and changes only the cluster ID; empty for etcd's ID
    /// @param clearsNoSpace whether it has a NOSPACE alarm that the restore must clear
    record Backend(long raisedRevision, String tokenSuffix, String contents, boolean clearsNoSpace) {}

    interface Source {
        /// Writes the file `db` into the directory.
        Backend writeTo(Path snapDirectory) throws CommandException, IOException;
    }

    /// Validates the flags and checks that the target directories are absent or empty.
    static RestoreDestination of(Session session) throws CommandException, IOException {
        var flags = session.flags();
        var name = flags.text("name");
        var _ = memberId(bootstrap(session, ""), name);
        var dataDir = Path.of(flags.text("data-dir").isEmpty() ? name + ".etcd" : flags.text("data-dir"));
        var wal = flags.text("wal-dir").isEmpty()
                ? dataDir.resolve("member").resolve("wal")
                : Path.of(flags.text("wal-dir"));
        NewPaths.check("--data-dir", dataDir);
        NewPaths.check("--wal-dir", wal);
        if (!RestoreDirectories.isAbsentOrEmpty(dataDir)) {
            var problem = session.has(Feature.CTL_NOT_EMPTY_ERROR) ? " not empty or could not be read" : " exists";
            throw new CommandException(ExitCode.INVALID_INPUT, "data-dir " + quote(dataDir.toString()) + problem);
        }
        if (!RestoreDirectories.isAbsentOrEmpty(wal)) {
            throw new CommandException(ExitCode.INVALID_INPUT, "wal-dir " + quote(wal.toString()) + " exists");
        }
        return new RestoreDestination(session, dataDir, wal);
    }

    /// Creates the member's directories. A failure leaves nothing behind.
    void restore(Source source) throws CommandException, IOException {
        InitialCluster.Resolved cluster;
        try (var directories = new RestoreDirectories(Disk.real(), dataDirectory, walDirectory)) {
            directories.create();
            var backend = source.writeTo(directories.snap());
            cluster = bootstrap(session, backend.tokenSuffix);
            if (!backend.contents.isEmpty()) {
                cluster = new InitialCluster.Resolved(
                        MemberId.restoredClusterId(cluster.clusterId(), backend.contents), cluster.members());
            }
            long localId = memberId(cluster, session.flags().text("name"));
            new Restore(Disk.real(), directories.snap(), directories.wal(), cluster, localId, backend.raisedRevision)
                    .run();
            if (backend.clearsNoSpace) {
                SnapshotAlarms.clearNoSpace(Disk.real(), directories.snap().resolve("db"));
            }
            directories.publish();
        }
        for (var clusterMember : cluster.members()) {
            session.log("etcdserver/membership: added member " + Long.toHexString(clusterMember.id()) + " ["
                    + String.join(" ", clusterMember.peerUrls()) + "] to cluster "
                    + Long.toHexString(cluster.clusterId()));
        }
    }

    private static long memberId(InitialCluster.Resolved cluster, String name) throws CommandException {
        return cluster.members().stream()
                .filter(clusterMember -> clusterMember.name().equals(name))
                .findFirst()
                .map(Member::id)
                .orElseThrow(() -> CommandException.badArguments(
                        "couldn't find local name " + quote(name) + " in the initial cluster configuration"));
    }

    /// Unlike a member, it does not wait for an unknown name.
    private static List<String> resolve(String url) {
        try {
            return PeerUrls.hasHostName(url)
                    ? PeerUrls.withAddresses(url, List.of(Hosts.addresses(PeerUrls.host(url))))
                    : List.of(url);
        } catch (UnknownHostException _) {
            return List.of(url);
        }
    }

    private static InitialCluster.Resolved bootstrap(Session session, String tokenSuffix) throws CommandException {
        var flags = session.flags();
        var name = flags.text("name");
        try {
            var cluster = InitialCluster.parse(flags.text("initial-cluster"));
            cluster.check(name);
            var advertised = PeerUrls.parseFlag(
                    Arrays.asList(flags.text("initial-advertise-peer-urls").split(",", -1)));
            cluster.checkAdvertised(name, advertised, RestoreDestination::resolve);
            return cluster.bootstrap(flags.text("initial-cluster-token") + tokenSuffix);
        } catch (BadClusterException e) {
            // The prefix applies only to member startup.
            throw CommandException.badArguments(
                    String.valueOf(e.getMessage()).replaceFirst("^error setting up initial cluster: ", ""));
        }
    }
}
