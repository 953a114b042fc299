package dev.cetera.ctl.doctor;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.cluster.Membership;
import dev.cetera.ctl.migrate.MemberLog;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.raft.ConfState;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.recovery.LogStatus;
import dev.cetera.snap.Snapshots;
import dev.cetera.v2.V2FormatException;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The contents of a stopped member's files. Immutable.
///
/// @param configurations the configuration at the backend's consistent index and each later committed one. The
///     backend's member rows may match any of them, because releases before 3.5 write rows without storing the index.
/// @param alarms the alarms that are active after the last committed entry, which the backend may not have applied yet
/// @param downgrade the target of an enabled downgrade; null if there is none
record StoppedMember(
        DataDirectory directory,
        long id,
        long clusterId,
        BackendContents backend,
        Log log,
        LogStatus logStatus,
        List<Configuration> configurations,
        List<AlarmMember> alarms,
        @Nullable Version downgrade,
        boolean hasV2Keys,
        boolean hasV2Auth) {

    /// The membership at one index, according to raft and to the v2 store.
    record Configuration(ConfState confState, Membership v2Store) {
        boolean contains(long id) {
            return confState.voters().contains(id) || confState.learners().contains(id);
        }
    }

    /// A summary of the WAL. The counts cover all entries after the snapshot, committed or not.
    ///
    /// @param commitIndex the last index that is known to be committed
    /// @param recoverableTerm the term at `recoverableIndex`
    /// @param recoverableIndex the last index that a recovery keeps: the one before the first uncommitted change of
    ///     members, or else `lastIndex`
    /// @param customV2Entries the v2 entries that do not publish a member's attributes or the cluster version
    /// @param newerEntries the entries that only releases after the target can apply
    record Log(
            long commitIndex,
            long lastTerm,
            long lastIndex,
            long recoverableTerm,
            long recoverableIndex,
            int v2Entries,
            int customV2Entries,
            int newerEntries) {}

    /// Reads a data directory.
    ///
    /// @throws CorruptionException if the files are damaged
    static StoppedMember read(DataDirectory directory, @Nullable Version target) throws IOException {
        var log = MemberLog.read(Disk.real(), directory.snap(), directory.wal(), LogReplay::withoutKeyValues);
        long snapshotIndex = log.snapshot() == null ? 0 : log.snapshot().meta().index();
        try {
            return new LogReplay(backend(directory, snapshotIndex), target).run(directory, log);
        } catch (V2FormatException | MalformedException e) {
            throw new CorruptionException(directory.path(), -1, String.valueOf(e.getMessage()));
        }
    }

    /// Reads the backend that the member would start from. If it stopped while installing a snapshot, that is the
    /// received file.
    private static BackendContents backend(DataDirectory directory, long snapshotIndex) throws IOException {
        var file = directory.backend();
        var localBackend = Files.exists(file) ? BackendContents.read(file, directory.index()) : null;
        if (localBackend != null && localBackend.consistentIndex() >= snapshotIndex) {
            return localBackend;
        }
        var receivedSnapshot = new Snapshots(Disk.real(), directory.snap(), (_, _) -> {}).database(snapshotIndex);
        if (Files.exists(receivedSnapshot)) {
            return BackendContents.read(receivedSnapshot, directory.index());
        }
        // Go etcd accepts a backend without an index, which has never had v3 data.
        if (localBackend != null && localBackend.consistentIndex() == 0) {
            return localBackend;
        }
        throw new CorruptionException(
                file,
                -1,
                localBackend == null
                        ? "the file is missing"
                        : "it ends at index " + localBackend.consistentIndex() + ", before the snapshot at "
                                + snapshotIndex);
    }

    Configuration configuration() {
        return configurations.getLast();
    }

    /// Returns the cluster version, or null if none was ever decided.
    @Nullable
    Version clusterVersion() {
        var replayed = configuration().v2Store().version();
        return replayed != null ? replayed : backend.membership().version();
    }

    String name() {
        return nameOf(id);
    }

    /// Returns a member's name, or its hexadecimal ID if the name is unknown.
    String nameOf(long memberId) {
        var member = configuration().v2Store().member(memberId);
        return member == null || member.name().isEmpty() ? Long.toHexString(memberId) : member.name();
    }
}
