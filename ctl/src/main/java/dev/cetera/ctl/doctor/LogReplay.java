package dev.cetera.ctl.doctor;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.MembershipChange;
import dev.cetera.ctl.doctor.StoppedMember.Configuration;
import dev.cetera.ctl.doctor.StoppedMember.Log;
import dev.cetera.ctl.migrate.MemberLog;
import dev.cetera.ctl.migrate.V2Content;
import dev.cetera.entry.EntryPayload;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.recovery.LogStatus;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Replays in memory the committed entries of a stopped member that affect the v2 store, the membership or the alarms,
/// and counts the entries that some releases cannot read. Single-use, and confined to one thread.
final class LogReplay {
    private final BackendContents backend;
    private final @Nullable Version target;
    private final V2Store store = new V2Store();
    private final Members members = new Members(store, Long.MAX_VALUE);
    private final List<Configuration> configurations = new ArrayList<>();
    private final Set<AlarmMember> alarms;
    private ConfState confState = ConfState.NONE;
    private @Nullable Version downgrade;
    private int v2Entries;
    private int customV2Entries;
    private int newerEntries;

    LogReplay(BackendContents backend, @Nullable Version target) {
        this.backend = backend;
        this.target = target;
        this.alarms = new LinkedHashSet<>(backend.alarms());
        this.downgrade = backend.membership().downgradeTarget();
    }

    /// Returns an empty entry in place of a put, a deletion or a transaction, which the replay ignores. Go etcd
    /// takes snapshots by the number of entries, so such entries can add up to more than the heap.
    static Entry withoutKeyValues(Entry entry) {
        try {
            return entry.type() == EntryType.NORMAL
                            && EntryPayload.decode(entry.data()) instanceof EntryPayload.V3(var request)
                            && (request.hasPut() || request.hasDeleteRange() || request.hasTxn())
                    ? new Entry(entry.term(), entry.index(), entry.type(), new byte[0])
                    : entry;
        } catch (InvalidProtocolBufferException _) {
            return entry; // the replay reports it, unless a later entry replaces it
        }
    }

    StoppedMember run(DataDirectory directory, MemberLog log)
            throws IOException, V2FormatException, MalformedException {
        var snapshotMeta = SnapshotMeta.NONE;
        if (log.snapshot() != null) {
            snapshotMeta = log.snapshot().meta();
            store.recover(log.snapshot().data());
            members.load();
        }
        confState = snapshotMeta.conf();
        recordConfiguration(snapshotMeta.index());
        var wal = log.replay();
        long id = wal.metadata().nodeId();
        // The stored commit index can lag. Entries applied to the backend are also committed, as is the whole log of a
        // sole voter.
        long knownCommitIndex = Math.max(wal.hardState().commit(), backend.consistentIndex());
        long commitIndex = snapshotMeta.index();
        long recoverableIndex = snapshotMeta.index();
        long recoverableTerm = snapshotMeta.term();
        for (var entry : wal.entries()) {
            boolean isCommitted = entry.index() == commitIndex + 1
                    && (entry.index() <= knownCommitIndex || confState.voters().equals(List.of(id)));
            read(entry, isCommitted);
            if (isCommitted) {
                commitIndex = entry.index();
                recordConfiguration(commitIndex);
            }
            // etcd leaves entries of an older term in the WAL after a leader's snapshot.
            if (entry.index() == recoverableIndex + 1
                    && entry.term() >= recoverableTerm
                    && (isCommitted || entry.type() == EntryType.NORMAL)) {
                recoverableIndex = entry.index();
                recoverableTerm = entry.term();
            }
        }
        var lastEntry = wal.entries().isEmpty() ? null : wal.entries().getLast();
        var summary = new Log(
                commitIndex,
                lastEntry == null ? snapshotMeta.term() : lastEntry.term(),
                lastEntry == null ? snapshotMeta.index() : lastEntry.index(),
                recoverableTerm,
                recoverableIndex,
                v2Entries,
                customV2Entries,
                newerEntries);
        var logStatus = LogStatus.of(new LogStatus.Directory(
                directory.logMarker(),
                Math.max(summary.lastTerm(), snapshotMeta.term()),
                summary.lastIndex(),
                snapshotMeta.term(),
                snapshotMeta.index(),
                backend.consistentIndex(),
                backend.isForeign()));
        return new StoppedMember(
                directory,
                id,
                wal.metadata().clusterId(),
                backend,
                summary,
                logStatus,
                List.copyOf(configurations),
                List.copyOf(alarms),
                downgrade,
                store.hasChildren(V2Store.KEYS_PREFIX),
                store.hasChildren(V2Store.AUTH_PREFIX + "/users") || store.hasChildren(V2Store.AUTH_PREFIX + "/roles"));
    }

    /// Keeps the configuration at the consistent index and every later one.
    private void recordConfiguration(long index) {
        if (index <= backend.consistentIndex()) {
            configurations.clear();
        }
        var configuration = new Configuration(confState, members.current());
        if (configurations.isEmpty() || !configurations.getLast().equals(configuration)) {
            configurations.add(configuration);
        }
    }

    private void read(Entry entry, boolean isCommitted) throws IOException, V2FormatException, MalformedException {
        switch (entry.type()) {
            case CONF_CHANGE -> {
                var change = RaftCodec.decodeConfChange(entry.data());
                if (change.type() == ConfChange.Type.ADD_LEARNER) {
                    countIfTargetLacksLearners();
                }
                if (isCommitted
                        && !exceededLearnerLimit(change, entry.index())
                        && !(members.apply(change) instanceof MembershipChange.Refused)) {
                    confState = confState.with(change);
                }
            }
            case CONF_CHANGE_V2 -> {
                var change = RaftCodec.decodeConfChangeV2(entry.data());
                countIfTargetLacksLearners();
                if (isCommitted && members.apply(change) != null) {
                    confState = confState.with(change);
                }
            }
            case NORMAL -> {
                var payload = EntryPayload.decode(entry.data());
                count(payload);
                if (isCommitted) {
                    apply(payload, entry.index());
                }
            }
        }
    }

    /// Returns whether adding a learner was rejected by the learner limit. `--max-learners` is not stored, so this
    /// is inferred from the backend.
    private boolean exceededLearnerLimit(ConfChange change, long index) {
        return change.type() == ConfChange.Type.ADD_LEARNER
                && !confState.learners().isEmpty()
                && index <= backend.consistentIndex()
                && backend.membership().member(change.nodeId()) == null
                && !backend.membership().isRemoved(change.nodeId());
    }

    private void apply(EntryPayload payload, long index) throws V2FormatException {
        if (payload instanceof EntryPayload.V2(var request) && members.apply(request) == null) {
            var _ = store.apply(request, 0);
        } else if (payload instanceof EntryPayload.V3(var request) && Members.isMembershipRequest(request)) {
            var _ = members.apply(request);
            if (request.hasDowngradeInfoSet() && index > backend.consistentIndex()) {
                downgrade = members.current().downgradeTarget();
            }
        } else if (payload instanceof EntryPayload.V3(var request)
                && request.hasAlarm()
                && index > backend.consistentIndex()) {
            apply(request.getAlarm());
        }
    }

    private void apply(AlarmRequest request) {
        var alarm = AlarmMember.newBuilder()
                .setMemberID(request.getMemberID())
                .setAlarmValue(request.getAlarmValue())
                .build();
        switch (request.getAction()) {
            case ACTIVATE -> alarms.add(alarm);
            case DEACTIVATE -> alarms.remove(alarm);
            case GET, UNRECOGNIZED -> {}
        }
    }

    private void countIfTargetLacksLearners() {
        if (target != null && !Feature.LEARNERS.in(target)) {
            newerEntries++;
        }
    }

    private void count(EntryPayload payload) {
        v2Entries += payload instanceof EntryPayload.V2 ? 1 : 0;
        customV2Entries += V2Content.isCustomRequest(payload) ? 1 : 0;
        if (target != null && isTooNew(payload, target)) {
            newerEntries++;
        }
    }

    private static boolean isTooNew(EntryPayload payload, Version target) {
        var version = Members.versionSetBy(payload);
        if (version != null && VersionPolicy.isTooNew(version, target)) {
            return true;
        }
        return payload instanceof EntryPayload.V3(var request)
                && ((Members.isMembershipRequest(request)
                                && !request.hasV2()
                                && !Feature.READS_V3_MEMBERSHIP_ENTRIES.in(target))
                        || (request.hasLeaseCheckpoint() && !Feature.LEASE_CHECKPOINTS.in(target)));
    }
}
