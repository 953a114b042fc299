package dev.cetera.lab.differential;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.differential.Script.Option;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// The command lines of members and of Go's offline tools, for each release.
///
/// @param jwtKey a file with the secret that signs JWTs
record Programs(Program cetera, Set<Option> options, Path jwtKey) {
    /// Smaller than the large values of [KvRequests], and far larger than everything else that a history stores.
    private static final int SMALL_QUOTA = 1_500_000;

    private static final int SNAPSHOT_COUNT = 50;

    /// The number of entries that etcd retains after a snapshot. It is not configurable before 3.5.
    private static final int DEFAULT_CATCH_UP_ENTRIES = 5000;

    private static final int CATCH_UP_ENTRIES = 20;

    /// etcd 3.6 and later compact the in-memory raft log at this interval.
    private static final int LOG_COMPACTION_INTERVAL = 100;

    /// Returns the number of entries after which a leader of this or a later release has compacted all earlier ones.
    static int entriesToForceSnapshot(Release release) {
        int retainedEntries = release.isAtLeast(Release.V3_5) ? CATCH_UP_ENTRIES : DEFAULT_CATCH_UP_ENTRIES;
        return retainedEntries + SNAPSHOT_COUNT + LOG_COMPACTION_INTERVAL;
    }

    /// Returns the program whose `snapshot` and `defrag` subcommands handle the files of a release.
    static String offlineTool(Release release) {
        Path tool = release.isAtLeast(Release.V3_5)
                ? ReferencePrograms.path("etcdctl-3.7", "etcdutl")
                : ReferencePrograms.path("etcd-" + release, "etcdctl");
        return tool.toString();
    }

    /// Returns the program and flags for a member.
    ///
    /// @param release the release of a Go member, or the one that a Cetera member presents
    Program member(Server server, Release release) {
        // The strict check depends on how long members have been connected. Topology protects the quorum instead.
        var flags = new ArrayList<>(List.of("--strict-reconfig-check=false"));
        if (server.isCetera() || release.isAtLeast(Release.V3_4)) {
            flags.add("--bcrypt-cost=4");
        }
        if (options.contains(Option.JWT)) {
            flags.add("--auth-token=jwt,sign-method=HS256,ttl=1h,priv-key=" + jwtKey);
        }
        if (options.contains(Option.SMALL_QUOTA)) {
            flags.add("--quota-backend-bytes=" + SMALL_QUOTA);
        }
        if (options.contains(Option.FREQUENT_SNAPSHOTS)) {
            flags.add("--snapshot-count=" + SNAPSHOT_COUNT);
            if (release.isAtLeast(Release.V3_5)) {
                String prefix = release.isAtLeast(Release.V3_6) ? "--" : "--experimental-";
                flags.add(prefix + "snapshot-catchup-entries=" + CATCH_UP_ENTRIES);
            }
        }
        Program program = server.isCetera() ? cetera : Program.etcd(release.toString());
        return program.withFlags(flags.toArray(String[]::new));
    }
}
