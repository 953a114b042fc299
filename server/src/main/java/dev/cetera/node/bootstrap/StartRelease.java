package dev.cetera.node.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.apply.StoredCluster;
import dev.cetera.cluster.Members;
import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import dev.cetera.entry.EntryPayload;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Snapshot;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Determines the release that a member presents from its start until it has caught up with its cluster.
///
/// That is the newest cluster version in its files. A new member's files have no version yet, or only an outdated one,
/// so it records the release that it was created with in `member/initial-release`. The file is absent for the oldest
/// release, and applies until the member has published itself in a cluster that has a version. etcd ignores it.
///
/// | Start | Release |
/// |---|---|
/// | New cluster | `--initial-cluster-release` |
/// | Joining | The cluster version that the other members report |
/// | Joining at the provisional version | The lowest release of the other members |
/// | Restart, or a restored backup | The newest cluster version in the log, the snapshot or the backend |
/// | Restart at the provisional version, with none recorded | The lowest release of the etcd members that respond |
/// | The same, if none responds and etcd 3.5 or later wrote the backend | 3.5, or a later one that the flag names |
///
/// Immutable.
public final class StartRelease {
    /// Entries that set the cluster version are shorter than this; decoding all others would slow down a start.
    private static final int MAX_VERSION_ENTRY_BYTES = 1024;

    private final Disk disk;
    private final MemberConfig config;
    private final Path file;

    public StartRelease(Disk disk, MemberConfig config) {
        this.disk = disk;
        this.config = config;
        this.file = config.memberDir().resolve("initial-release");
    }

    /// Returns a quick estimate for use before the data directory is open. It changes no file and never fails.
    public Version estimate() {
        try {
            if (!Wal.exists(disk, config.effectiveWalDir())) {
                return config.initialRelease();
            }
            try (var backend = Snapshot.of(disk, config.backendFile())) {
                var stored = new StoredCluster(backend);
                var recorded = readRecorded();
                return Releases.presentedAt(
                        stored.version(), recorded.equals(Releases.OLDEST) ? inferFromBackend(stored) : recorded);
            }
        } catch (IOException | RuntimeException e) {
            return estimateUnreadable();
        }
    }

    /// The start will probably fail, and its last log line must have the format of the member's earlier ones.
    private Version estimateUnreadable() {
        try {
            return disk.exists(file) ? readRecorded() : config.initialRelease();
        } catch (IOException _) {
            return config.initialRelease();
        }
    }

    /// Records the release of a new member. Must be called before its WAL is created.
    void record(Version release) throws IOException {
        if (release.equals(Releases.OLDEST)) {
            if (disk.exists(file)) {
                disk.delete(file);
                disk.syncDirectory(config.memberDir());
            }
            return;
        }
        disk.replace(file, (release.shortText() + "\n").getBytes(UTF_8));
    }

    /// Returns the release of a restarting member.
    ///
    /// @param loadedVersion the cluster version of the membership that it starts from
    /// @param entries entries after the snapshot, including all that [#setsVersion] accepts
    Version forRestart(
            long memberId, @Nullable Version loadedVersion, List<Entry> entries, Backend backend, PeerClient peers)
            throws IOException {
        var version = lastVersion(entries, loadedVersion, backend);
        if (version == null) {
            // Restored from a backup. The cluster decides its version anew and overwrites the row.
            try (var stored = backend.snapshot()) {
                var restored = Releases.presentedAt(new StoredCluster(stored).version(), Releases.OLDEST);
                if (VersionPolicy.isUpgrade(readRecorded(), restored)) {
                    record(restored);
                }
            }
        }
        if (!VersionPolicy.isDecided(version) && readRecorded().equals(Releases.OLDEST)) {
            record(inferFromPeers(memberId, backend, peers));
        }
        var recorded = readRecorded();
        var clusterRelease = Releases.presentedAt(version, recorded);
        return recorded.equals(Releases.OLDEST) || hasPublished(memberId, backend)
                ? clusterRelease
                : VersionPolicy.max(recorded, clusterRelease);
    }

    /// Determines the release from the running etcd members, because a directory that etcd wrote before the cluster
    /// version was decided does not record it.
    private Version inferFromPeers(long memberId, Backend backend, PeerClient peers) throws IOException {
        try (var file = backend.snapshot()) {
            var stored = new StoredCluster(file);
            if (VersionPolicy.isDecided(stored.version())) {
                return Releases.OLDEST; // restored from a backup of 3.3 or earlier
            }
            var releases = new RemoteCluster(peers)
                    .versions(stored.membership().members(), memberId).stream()
                            .flatMap(versions -> Stream.ofNullable(versions.etcdRelease()))
                            .toList();
            return releases.isEmpty()
                    ? inferFromBackend(stored)
                    : Releases.presentedAt(VersionPolicy.lowest(releases), Releases.OLDEST);
        }
    }

    /// Infers from the backend alone which release wrote it, while the cluster version is undecided.
    private Version inferFromBackend(StoredCluster stored) throws IOException {
        return stored.hasTerm()
                ? VersionPolicy.max(config.assumedRelease(), Releases.oldestWith(Feature.RAFT_META_KEYS))
                : Releases.OLDEST;
    }

    /// Returns whether an entry sets the cluster version, conditionally or not.
    static boolean setsVersion(Entry entry) {
        var payload = entry.type() == EntryType.NORMAL ? decodeIfMaySetVersion(entry.data()) : new EntryPayload.Empty();
        return Members.versionSetBy(payload) != null || Members.isConditionalVersionSet(payload);
    }

    private static @Nullable Version lastVersion(List<Entry> entries, @Nullable Version defaultVersion, Backend backend)
            throws IOException {
        for (var entry : entries.reversed()) {
            var payload =
                    entry.type() == EntryType.NORMAL ? decodeIfMaySetVersion(entry.data()) : new EntryPayload.Empty();
            var version = Members.versionSetBy(payload);
            if (version != null) {
                return version;
            }
            // Only applying a conditional entry shows whether it takes effect.
            if (Members.isConditionalVersionSet(payload) && entry.index() <= backend.consistentIndex()) {
                try (var stored = backend.snapshot()) {
                    return new StoredCluster(stored).version();
                }
            }
        }
        return defaultVersion;
    }

    /// Decodes an entry that may set the cluster version; any other is returned as empty.
    private static EntryPayload decodeIfMaySetVersion(byte[] data) {
        try {
            return data.length < MAX_VERSION_ENTRY_BYTES && mentionsVersion(data)
                    ? EntryPayload.decode(data)
                    : new EntryPayload.Empty();
        } catch (InvalidProtocolBufferException e) {
            return new EntryPayload.Empty();
        }
    }

    /// Returns whether the bytes contain `.0` after a digit, as every cluster version does.
    private static boolean mentionsVersion(byte[] data) {
        for (int i = 2; i < data.length; i++) {
            if (data[i] == '0' && data[i - 1] == '.' && data[i - 2] >= '0' && data[i - 2] <= '9') {
                return true;
            }
        }
        return false;
    }

    private static boolean hasPublished(long memberId, Backend backend) throws IOException {
        try (var stored = backend.snapshot()) {
            return new StoredCluster(stored).hasPublished(memberId);
        }
    }

    private Version readRecorded() throws IOException {
        if (!disk.exists(file)) {
            return Releases.OLDEST;
        }
        var content = ByteBuffer.allocate(16);
        try (var in = disk.open(file, OpenMode.READ)) {
            var _ = in.read(content, 0);
        }
        var release = Releases.byName(new String(content.array(), 0, content.position(), UTF_8).strip());
        if (release == null) {
            throw new IOException(file + " does not name a release from " + Releases.OLDEST.shortText() + " to "
                    + Releases.NEWEST.shortText());
        }
        return release;
    }
}
