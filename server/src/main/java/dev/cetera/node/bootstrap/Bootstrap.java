package dev.cetera.node.bootstrap;

import dev.cetera.apply.IncompatibleVersionException;
import dev.cetera.apply.StateMachine;
import dev.cetera.apply.StoredCluster;
import dev.cetera.auth.CredentialProviders;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.config.Clustering;
import dev.cetera.config.FeatureGate;
import dev.cetera.config.MemberSetting;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.disk.OpenMode;
import dev.cetera.index.load.IndexSettings;
import dev.cetera.lease.Lessor;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Compaction;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.recovery.LogStatus;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Revision;
import dev.cetera.snap.Snapshots;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Releases;
import dev.cetera.version.VersionPolicy;
import dev.cetera.wal.Wal;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Opens or creates a data directory. A member with a WAL restarts from its files regardless of the bootstrap flags;
/// one without a WAL creates a cluster or joins one.
public final class Bootstrap {
    /// The WAL's error message when no segment starts early enough.
    private static final String SEGMENT_MISSING = "wal: file not found";

    /// The maximum number of entries by which the backend may be ahead of the WAL. A corrupt backend may claim any
    /// index, and WAL entries that it lacks would then be treated as applied.
    private static final long MAX_MISSING_ENTRIES = 100_000;

    /// The state of a member that is ready to start.
    ///
    /// @param unfinishedCompaction a compaction that the last shutdown interrupted
    /// @param recovered the state from which raft starts
    /// @param remotes members that are not yet in this member's log
    /// @param forced whether `--force-new-cluster` or a recovery took effect
    public record Result(
            long memberId,
            long clusterId,
            StateMachine machine,
            @Nullable Compaction unfinishedCompaction,
            RecoveredState recovered,
            Wal wal,
            Disk disk,
            Snapshots snapshots,
            LogMarker logMarker,
            LogStatus logStatus,
            List<Member> remotes,
            boolean forced)
            implements Closeable {
        /// Closes the files, for a caller that fails to start the member.
        @Override
        public void close() throws IOException {
            try (wal) {
                machine.close();
            }
        }
    }

    private static final Log LOG = Log.of("etcdserver");
    private static final Log WAL_LOG = Log.of("wal");
    private static final Log SNAP_LOG = Log.of("snap");
    private static final Log MVCC_LOG = Log.of("mvcc");

    private final Disk disk;
    private final MemberConfig config;
    private final ChangeListener watchers;
    private final CredentialProviders credentialProviders;
    private final NodeEnvironment environment;
    private final Snapshots snapshots;
    private final LogMarker logMarker;
    private final ForceNewClusterGuard forceNewClusterGuard;

    /// Open files that a failed start must close.
    private final List<Closeable> openFiles = new ArrayList<>();

    /// The recovery that this start carries out, if any.
    private @Nullable AcceptedRecovery recovery;

    private Bootstrap(Disk disk, MemberConfig config, ChangeListener watchers, NodeEnvironment environment) {
        this.disk = disk;
        this.environment = environment;
        this.config = config;
        this.watchers = watchers;
        this.credentialProviders = new CredentialProviders(environment.passwordHasher(), environment.tokens());
        this.snapshots = new Snapshots(disk, config.snapDir(), SNAP_LOG::log);
        this.logMarker = new LogMarker(disk, config.memberDir());
        this.forceNewClusterGuard = new ForceNewClusterGuard(disk, config, environment);
    }

    /// Opens the data directory, creating it for a new member.
    ///
    /// @throws StartException if the directory's contents or the flags prevent a start
    /// @throws IOException if the disk fails or a file is corrupt
    public static Result open(Disk disk, MemberConfig config, ChangeListener watchers, NodeEnvironment environment)
            throws IOException {
        var bootstrap = new Bootstrap(disk, config, watchers, environment);
        boolean booted = false;
        try {
            var v2Deprecation = new V2Deprecation(config.settings());
            prepareDirectories(disk, config);
            RestoredBackend.prepare(disk, config, environment.peers());
            var result = Wal.exists(disk, config.effectiveWalDir())
                    ? bootstrap.restart(v2Deprecation)
                    : bootstrap.createMember();
            if (!result.logStatus().isComplete() || result.logStatus().contents() == LogStatus.Contents.RESTORE) {
                // Without an annotation, the next start would take the backend for one of etcd or of a new restore.
                result.machine().backend().commit();
            }
            ForceNewClusterGuard.recordStart(disk, config);
            if (bootstrap.recovery != null) {
                AcceptedRecovery.finish(disk, config.memberDir());
            }
            booted = true;
            return result;
        } finally {
            if (!booted) {
                bootstrap.closeOpened();
            }
        }
    }

    private <T extends Closeable> T closeOnFailure(T file) {
        openFiles.add(file);
        return file;
    }

    /// Closes the files of a failed start to release their locks. Errors are only logged, so that they do not mask
    /// the original failure.
    private void closeOpened() {
        for (var file : openFiles) {
            try {
                file.close();
            } catch (IOException e) {
                LOG.warning("failed to close a file (" + e.getMessage() + ")");
            }
        }
    }

    static void prepareDirectories(Disk disk, MemberConfig config) throws IOException {
        makeWritable(disk, config.dataDir(), "cannot access data directory: ");
        makeWritable(disk, config.memberDir(), "cannot access member directory: ");
        makeWritable(disk, config.snapDir(), "create snapshot directory error: ");
        try {
            syncAncestors(disk, config.snapDir()); // once for all three, because a sync can take seconds
        } catch (IOException e) {
            throw new StartException("cannot access data directory: " + IoErrors.describe(e), e);
        }
        var dedicatedWalDir = config.walDir();
        var parent = dedicatedWalDir == null
                ? null
                : dedicatedWalDir.toAbsolutePath().getParent();
        if (parent != null) {
            disk.createDirectories(parent);
            syncAncestors(disk, parent);
        }
    }

    private static void makeWritable(Disk disk, Path dir, String errorPrefix) throws StartException {
        try {
            DirPermissionCheck.warnIfAccessible(disk, dir);
            disk.createDirectories(dir);
            var probe = dir.resolve(".touch");
            disk.open(probe, OpenMode.CREATE).close();
            disk.delete(probe);
        } catch (IOException e) {
            throw new StartException(errorPrefix + IoErrors.describe(e), e);
        }
    }

    /// Syncs the ancestors of a directory, because losing a directory entry in a power failure loses every
    /// file below it. Existing directories are synced too, since an earlier start may have been killed between
    /// creating and syncing them. Stops at the first unwritable ancestor: this member created no entry there, and a
    /// read-only file system rejects the sync.
    private static void syncAncestors(Disk disk, Path dir) throws IOException {
        var parent = dir.toAbsolutePath().getParent();
        while (parent != null && disk.isWritable(parent)) {
            try {
                disk.syncDirectory(parent);
            } catch (AccessDeniedException _) {
                // This member did not create an unreadable directory or its ancestors.
                return;
            }
            parent = parent.getParent();
        }
    }

    // New member

    private Result createMember() throws IOException {
        AcceptedRecovery.discard(disk, config.memberDir());
        var initialState = switch (config.clustering().beginning()) {
            case FOUND -> new NewCluster(config, environment).bootstrap();
            case JOIN -> new ExistingCluster(config, environment).join();
        };
        LOG.info("starting member " + MemberId.text(initialState.memberId()) + " in cluster "
                + MemberId.text(initialState.clusterId()));
        // As in etcd, create the backend before the WAL, because a WAL marks an existing member.
        var backend = closeOnFailure(Backend.open(disk, config.backendFile(), config.shrinking()));
        if (backend.consistentIndex() != 0) {
            // The new log's first entries would be treated as already applied, and skipped.
            throw new StartException("database file (" + config.backendFile() + ") holds entries up to index "
                    + backend.consistentIndex() + ", and there is no WAL in " + config.effectiveWalDir());
        }
        disk.syncDirectory(config.snapDir());
        new StartRelease(disk, config).record(initialState.release());
        environment.release().set(initialState.release());
        logMarker.store(initialState.logState());
        SoleStart.onNewWal(disk, config, initialState, environment.time().unixNanos());
        var metadata = new Wal.Metadata(initialState.memberId(), initialState.clusterId());
        var wal = closeOnFailure(Wal.create(disk, config.effectiveWalDir(), metadata, environment.walOptions()));
        var v2Store = new V2Store();
        var openedMachine = openStateMachine(
                backend, v2Store, new Members(v2Store, config.settings().get(MemberSetting.MAX_LEARNERS)));
        return new Result(
                initialState.memberId(),
                initialState.clusterId(),
                openedMachine.machine(),
                openedMachine.unfinishedCompaction(),
                writeFirstEntries(wal, initialState),
                wal,
                disk,
                snapshots,
                logMarker,
                new LogStatus(logMarker.state(), LogStatus.Contents.NOTHING),
                initialState.remotes(),
                false);
    }

    /// Writes the first WAL entries. Each initial member's log starts with committed entries that add all initial
    /// members. A joining member's log starts empty.
    static RecoveredState writeFirstEntries(Wal wal, InitialState initialState) throws IOException {
        var entries = new ArrayList<Entry>();
        for (ConfChange change : initialState.bootstrapChanges()) {
            entries.add(new Entry(1, entries.size() + 1, EntryType.CONF_CHANGE, RaftCodec.encode(change)));
        }
        var hardState = new HardState(1, 0, entries.size());
        wal.append(hardState, entries);
        wal.sync();
        return new RecoveredState(hardState, SnapshotMeta.NONE, entries, 0);
    }

    // Restart

    /// Opens the WAL at `mark`. If the newest snapshot was corrupt, the WAL may lack the entries that an older
    /// snapshot or a full replay needs, because they were purged or the snapshot came from a leader. The error then
    /// also names the corrupt snapshots.
    private Wal.OpenResult openWal(Wal.SnapshotMark mark) throws IOException {
        try {
            var loading = new Wal.LoadPolicy(environment.logLimits().memoryBytes(), StartRelease::setsVersion);
            return Wal.open(disk, config.effectiveWalDir(), mark, WAL_LOG::log, environment.walOptions(), loading);
        } catch (IOException e) {
            var brokenSnapshots = snapshots.brokenFiles();
            boolean mayBeCausedBySnapshot = e instanceof CorruptionException
                    || String.valueOf(e.getMessage()).endsWith(SEGMENT_MISSING);
            if (!mayBeCausedBySnapshot || (brokenSnapshots.isEmpty() && e instanceof CorruptionException)) {
                throw e;
            }
            throw StartException.damaged(
                    e.getMessage() + (brokenSnapshots.isEmpty() ? "" : "; damaged snapshots: " + brokenSnapshots), e);
        }
    }

    private Result restart(V2Deprecation v2Deprecation) throws IOException {
        var snapshot = snapshots.loadNewest(meta ->
                Wal.isValidSnapshot(disk, config.effectiveWalDir(), new Wal.SnapshotMark(meta.index(), meta.term())));
        if (snapshot == null) {
            snapshot = RestoreSnapshot.recreate(disk, config, snapshots);
        }
        var v2Store = new V2Store();
        var members = new Members(v2Store, config.settings().get(MemberSetting.MAX_LEARNERS));
        if (snapshot != null) {
            recoverV2Store(snapshot, v2Store, members);
        }
        boolean hadBackend = disk.exists(config.backendFile());
        var backend = closeOnFailure(
                new BackendRecovery(disk, config.backendFile(), config.shrinking(), snapshots).open(snapshot));
        if (!hadBackend) {
            disk.syncDirectory(config.snapDir());
        }
        requireServable(backend);
        var mark = snapshot == null
                ? Wal.SnapshotMark.NONE
                : new Wal.SnapshotMark(snapshot.meta().index(), snapshot.meta().term());
        var openedWal = openWal(mark);
        var wal = closeOnFailure(openedWal.wal());
        // Remove leftovers only while holding the locks, or they might belong to a running member.
        snapshots.removeLeftovers(mark.index());
        var replay = openedWal.replay();
        long memberId = replay.metadata().nodeId();
        long clusterId = replay.metadata().clusterId();
        var recovered = new RecoveredState(
                replay.hardState(),
                snapshot == null ? SnapshotMeta.NONE : snapshot.meta(),
                openedWal.evicted(),
                dropStaleEntries(mark, replay.entries()),
                mark.index());
        if (isBootstrapIncomplete(recovered)) {
            recovered = writeFirstEntries(wal, initialStateOf(replay.metadata()));
        }
        var logStatus = examineLog(recovered, backend, hadBackend);
        var openedMachine = openStateMachine(backend, v2Store, members);
        boolean hasV2Content = v2Store.hasUserKeys();
        recovered = loadBackendMembership(recovered, openedMachine.machine());
        SoleStart.onRestart(disk, config, memberId, recovered, openedMachine.machine());
        var versionEntries = new ArrayList<>(openedWal.selected());
        versionEntries.addAll(recovered.entries());
        environment
                .release()
                .set(new StartRelease(disk, config)
                        .forRestart(
                                memberId, members.current().version(), versionEntries, backend, environment.peers()));
        v2Deprecation.check(environment.release().get(), snapshot, hasV2Content, recovered, wal.reader());
        if (recovery == null) {
            recovery = AcceptedRecovery.begin(
                    disk,
                    config.memberDir(),
                    replay.metadata(),
                    recovered,
                    openedMachine.machine(),
                    environment.peers());
        }
        boolean forced = recovery != null
                || forceNewClusterGuard.shouldForce(replay.metadata(), logStatus, recovered, openedMachine.machine());
        boolean isBumped = recovery != null
                && recovery.targetRevision() != 0
                && backend.consistentIndex() == recovered.lastIndex() + 1;
        if (isBumped || isWalBehindBackend(memberId, recovered, openedMachine.machine(), forced)) {
            recovered = advanceWalToBackend(wal, recovered, openedMachine.machine());
        }
        if (forced) {
            FormerMembers.add(
                    disk,
                    config.memberDir(),
                    ForceNewCluster.membersAtEndOfLog(recovered, openedMachine.machine()).stream()
                            .filter(member -> member.id() != memberId)
                            .toList());
            recovered = forceNewCluster(wal, replay.metadata(), logStatus, recovered, openedMachine.machine());
            logStatus = logStatus.after(LogStatus.Evidence.CAUGHT_UP);
            logMarker.store(logStatus.state());
            if (recovery != null && recovery.needsBump(openedMachine.machine())) {
                var _ = new RecoveredEntries(recovered, wal.reader())
                        .applyTo(openedMachine.machine(), environment.time());
                recovery = recovery.bump(disk, config.memberDir(), openedMachine.machine());
                closeOpened();
                openFiles.clear();
                return restart(v2Deprecation);
            }
        } else {
            LearnerLimit.check(
                    config, members.current().members(), members.current().version());
            recovered = RecoveredCommit.raise(wal, recovered, openedMachine.machine());
            LOG.info("restarting member " + MemberId.text(memberId) + " in cluster " + MemberId.text(clusterId)
                    + " at commit index " + recovered.hardState().commit());
        }
        // An initial member's first entries are committed, so a commit index of 0 means a joining member that has not
        // learned its peers yet.
        boolean knowsNoPeers = recovered.hardState().commit() == 0;
        List<Member> remotes = knowsNoPeers ? loadRemotes() : List.of();
        return new Result(
                memberId,
                clusterId,
                openedMachine.machine(),
                openedMachine.unfinishedCompaction(),
                recovered,
                wal,
                disk,
                snapshots,
                logMarker,
                logStatus,
                remotes,
                forced);
    }

    /// Stores what the files show of the log, before a commit erases the sign of another program.
    private LogStatus examineLog(RecoveredState recovered, Backend backend, boolean hadBackend) throws IOException {
        boolean isForeign;
        try (var file = backend.snapshot()) {
            isForeign = hadBackend && file.annotation() == null;
        }
        var status = LogStatus.of(new LogStatus.Directory(
                logMarker.state(),
                recovered.lastTerm(),
                recovered.lastIndex(),
                recovered.snapshot().term(),
                recovered.snapshot().index(),
                backend.consistentIndex(),
                isForeign));
        logMarker.store(status.state());
        if (isForeign && status.contents() == LogStatus.Contents.RESTORE && recovered.lastIndex() == 1) {
            SoleStart.DELIBERATE.write(disk, config.memberDir());
        }
        return status;
    }

    private List<Member> loadRemotes() throws IOException {
        var stored = AutopilotFile.read(disk, config.memberDir()).members();
        return stored.isEmpty() ? new ExistingCluster(config, environment).fetchRemotes() : stored;
    }

    /// Rejects a backend from a newer release before any file is changed.
    private static void requireServable(Backend backend) throws IOException {
        try (var file = backend.snapshot()) {
            var stored = new StoredCluster(file);
            var version = stored.version();
            try {
                if (version != null) {
                    StateMachine.requireServable(version, Releases.NEWEST);
                }
            } catch (IncompatibleVersionException e) {
                throw new StartException(e.getMessage() + " (" + backend.path() + ")", e);
            }
            var storageVersion = stored.storageVersion();
            if (storageVersion != null && VersionPolicy.isTooNew(storageVersion, Releases.NEWEST)) {
                throw new StartException("storage version " + storageVersion + " of " + backend.path()
                        + " is not supported; the newest is " + Releases.NEWEST.shortText());
            }
        }
    }

    /// From cluster version 3.6 on the backend is the source of truth: raft and the state machine start from its
    /// membership, and skip the changes in the log that it contains.
    private static RecoveredState loadBackendMembership(RecoveredState recovered, StateMachine machine)
            throws IOException {
        Membership membership;
        long index = machine.backend().consistentIndex();
        try (var file = machine.backend().snapshot()) {
            var stored = new StoredCluster(file);
            if (!stored.isAuthoritative()) {
                return recovered;
            }
            // A restore writes its members to the snapshot, and older tools leave the backup's rows in the backend.
            var snapshotMembership = machine.members().current();
            boolean restored = index > 0
                    && snapshotMembership.version() == null
                    && recovered.snapshot().index() == index;
            membership = restored
                    ? snapshotMembership.withVersion(stored.version())
                    : BackendMembership.verify(
                            stored.membership(),
                            index,
                            recovered,
                            machine.backend().path());
        }
        machine.loadMembership(membership);
        var meta = new SnapshotMeta(
                recovered.snapshot().index(), recovered.snapshot().term(), membership.confState());
        return new RecoveredState(
                recovered.hardState(), meta, recovered.evicted(), recovered.entries(), recovered.applied());
    }

    /// Drops the entries from the first one whose term is older than the snapshot's. They were in the log before a
    /// leader sent the snapshot and were never committed, but etcd leaves them in the WAL.
    private static List<Entry> dropStaleEntries(Wal.SnapshotMark snapshot, List<Entry> entries) {
        for (int i = 0; i < entries.size(); i++) {
            if (entries.get(i).term() < snapshot.term()) {
                return entries.subList(0, i);
            }
        }
        return entries;
    }

    /// Returns whether the WAL was created but its first entries were not fully persisted. The member has not voted
    /// or acknowledged anything in that case.
    private static boolean isBootstrapIncomplete(RecoveredState recovered) {
        return recovered.snapshot().index() == 0
                && recovered.hardState().equals(HardState.NONE)
                && recovered.entries().stream()
                        .allMatch(entry -> entry.term() == 1 && entry.type() == EntryType.CONF_CHANGE);
    }

    /// Rebuilds the initial state for which the WAL was created. A joining member needs only the IDs in the WAL's
    /// metadata.
    private InitialState initialStateOf(Wal.Metadata metadata) throws StartException {
        if (config.clustering().beginning() == Clustering.Beginning.JOIN || logMarker.state() == LogStatus.State.LOST) {
            return new InitialState(metadata.nodeId(), metadata.clusterId(), List.of(), List.of(), Releases.OLDEST);
        }
        var initialState = new NewCluster(config, environment).deriveInitialState();
        if (initialState.memberId() != metadata.nodeId() || initialState.clusterId() != metadata.clusterId()) {
            throw new StartException("the WAL in " + config.effectiveWalDir() + " was created for member "
                    + MemberId.text(metadata.nodeId()) + " of cluster " + MemberId.text(metadata.clusterId())
                    + " but bootstrap never finished; --initial-cluster, --initial-cluster-token and"
                    + " --initial-advertise-peer-urls describe a different member");
        }
        return initialState;
    }

    /// Returns whether the WAL ends before the backend's consistent index and no other member can supply the
    /// missing entries. This happens if the two files were copied at different times or a disk lost synced writes.
    /// New entries at those indexes would be skipped as already applied, and their clients would never get a
    /// response.
    private boolean isWalBehindBackend(long memberId, RecoveredState recovered, StateMachine machine, boolean forced)
            throws IOException {
        var backend = machine.backend();
        long lastIndex = recovered.lastIndex();
        long consistentIndex = backend.consistentIndex();

        if (consistentIndex <= lastIndex || !(forced || ForceNewCluster.isOnlyMember(memberId, recovered, machine))) {
            return false;
        }
        var gapMessage = "the WAL in " + config.effectiveWalDir() + " ends at index " + lastIndex + ", and "
                + config.backendFile() + " holds entries up to index " + consistentIndex;
        if (consistentIndex - lastIndex > MAX_MISSING_ENTRIES) {
            throw new StartException(gapMessage + ": they do not match; restore the matching WAL, or create a new"
                    + " member from the database with 'snapshot restore --skip-hash-check'");
        }
        LOG.warning(gapMessage + ": one of them is stale. This is the only member, so it continues after both indexes");
        return true;
    }

    /// Creates a snapshot at the backend's consistent index, as if a leader had sent it, and continues the WAL from
    /// there. Members that join later receive the database, because no log has all the entries that produced it. A
    /// crash in between leaves a snapshot file that is ignored, and the next start repeats this step.
    private RecoveredState advanceWalToBackend(Wal wal, RecoveredState previous, StateMachine machine)
            throws IOException {
        // The backend already contains these entries. Applying them rebuilds the state that only the snapshot stores.
        var conf = new RecoveredEntries(previous, wal.reader()).applyTo(machine, environment.time());
        var lastState = ForceNewCluster.lastState(previous);
        var meta = new SnapshotMeta(machine.backend().consistentIndex(), lastState.term(), conf);
        snapshots.save(new Snapshot(meta, machine.saveV2Store()));
        var state = new HardState(lastState.term(), lastState.vote(), meta.index());
        wal.resetToSnapshot(new Wal.SnapshotMark(meta.index(), lastState.term()), conf, state);
        return new RecoveredState(state, meta, List.of(), meta.index());
    }

    private RecoveredState forceNewCluster(
            Wal wal, Wal.Metadata ids, LogStatus logStatus, RecoveredState previous, StateMachine machine)
            throws IOException {
        long memberId = ids.nodeId();
        var forced = ForceNewCluster.force(
                memberId, previous, machine.backend().consistentIndex(), machine.members(), machine.membershipIndex());
        if (recovery == null
                && FeatureGate.RECOVERY_REVISION_BUMP.isEnabled(config.settings())
                && !ForceNewCluster.keepsEveryWrite(
                        memberId, forced.voters(), logStatus, previous, machine, wal.reader())) {
            // Stored first: once the WAL has the removals, the next start would find no other voter.
            recovery =
                    new AcceptedRecovery(AcceptedRecovery.knownCommitIndex(previous, machine), Revision.DEFAULT_BUMP);
            recovery.write(disk, config.memberDir());
        }
        var recovered = forced.recovered();
        wal.append(recovered.hardState(), forced.appended());
        wal.sync();
        ForceNewCluster.logRestart(memberId, ids.clusterId(), previous, forced);
        return recovered;
    }

    private void recoverV2Store(Snapshot snapshot, V2Store v2Store, Members members) throws IOException {
        try {
            v2Store.recover(snapshot.data());
            members.load();
        } catch (V2FormatException e) {
            throw StartException.damaged(
                    "recovering store from snapshot error: " + e.getMessage() + " (" + snapshots.file(snapshot.meta())
                            + ")",
                    e);
        }
        var version = members.current().version();
        if (version != null) {
            StateMachine.requireServable(version, Releases.NEWEST);
        }
        LOG.info("recovered store from snapshot at index " + snapshot.meta().index());
    }

    private StateMachine.OpenResult openStateMachine(Backend backend, V2Store v2Store, Members members)
            throws IOException {
        var limits = environment.limits().state();
        var openedMachine = StateMachine.open(
                backend,
                v2Store,
                members,
                Lessor.minTtlSeconds(config.electionTicks(), config.tickMillis()),
                config.effectiveQuotaBytes(),
                Releases.NEWEST,
                credentialProviders,
                limits.withLeases(limits.leases()
                        .withPersistCheckpoints(FeatureGate.LEASE_CHECKPOINT_PERSIST.isEnabled(config.settings()))),
                new IndexSettings(
                        config.indexDir(),
                        MVCC_LOG::info,
                        environment.rebuildThreads(),
                        environment.catchUp()::updateIndexing),
                watchers);
        openFiles.add(openedMachine.machine().store());
        return openedMachine;
    }
}
