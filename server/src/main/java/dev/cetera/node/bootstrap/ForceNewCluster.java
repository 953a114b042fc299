package dev.cetera.node.bootstrap;

import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.MembershipChange;
import dev.cetera.entry.EntryPayload;
import dev.cetera.logs.Log;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.recovery.LogStatus;
import dev.cetera.recovery.RecoveryPlan;
import dev.cetera.schema.Bucket;
import dev.cetera.v2.V2FormatException;
import dev.cetera.wal.EntryReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Turns a member that has lost its quorum into a single-member cluster. It treats its log as committed, and appends
/// entries that remove all other members. A learner promotes itself. Immutable.
///
/// A member stores the commit index late, so the entries after it may have been acknowledged. The log is cut only at an
/// uncommitted change of members, which could remove this one, and whose effect on a quorum is unknown.
final class ForceNewCluster {
    /// The peer URL that etcd assigns if the member is not in its own configuration.
    private static final String DEFAULT_PEER_URL = "http://localhost:2380";

    private static final Log LOG = Log.of("etcdserver");

    private ForceNewCluster() {}

    /// The state from which the member continues.
    ///
    /// @param appended the entries to append to the WAL; not yet persisted
    /// @param voters the voters before those entries
    record Result(RecoveredState recovered, List<Entry> appended, Set<Long> voters) {}

    /// Computes the state of the single-member cluster.
    ///
    /// @param consistentIndex the backend's consistent index; entries up to it are committed even if the WAL's
    ///     commit index, which is written without a sync, is lower
    /// @param members the membership that the member starts from; not modified
    /// @param membershipIndex the index up to which `members` already reflects the entries
    /// @throws IOException if an entry cannot be decoded
    static Result force(
            long memberId, RecoveredState recoveredState, long consistentIndex, Members members, long membershipIndex)
            throws IOException {
        long knownCommitIndex = Math.max(
                Math.max(
                        recoveredState.hardState().commit(),
                        recoveredState.evicted().lastIndex()),
                consistentIndex);
        var keptEntries = new ArrayList<Entry>();
        var membership = members.copy();
        var conf = recoveredState.snapshot().conf();
        for (var entry : recoveredState.evicted().confChanges()) {
            conf = entry.index() <= membershipIndex ? conf : confStateAfter(conf, entry, membership);
        }
        for (var entry : recoveredState.entries()) {
            // Entries persisted while this member is the only voter are committed, and may have been acknowledged.
            if (entry.type() != EntryType.NORMAL && entry.index() > knownCommitIndex && !isOnlyVoter(memberId, conf)) {
                break;
            }
            keptEntries.add(entry);
            conf = entry.index() <= membershipIndex ? conf : confStateAfter(conf, entry, membership);
        }
        long commitIndex = keptEntries.isEmpty()
                ? knownCommitIndex
                : Math.max(knownCommitIndex, keptEntries.getLast().index());
        var lastHardState = lastState(recoveredState);
        var appended = new ArrayList<Entry>();
        for (byte[] change : encodeConfChanges(memberId, conf)) {
            appended.add(
                    new Entry(lastHardState.term(), commitIndex + appended.size() + 1, EntryType.CONF_CHANGE, change));
        }
        var entries = new ArrayList<>(keptEntries);
        entries.addAll(appended);
        var state = new HardState(lastHardState.term(), lastHardState.vote(), commitIndex + appended.size());
        return new Result(
                new RecoveredState(
                        state, recoveredState.snapshot(), recoveredState.evicted(), entries, recoveredState.applied()),
                appended,
                Stream.concat(conf.voters().stream(), conf.votersOutgoing().stream())
                        .collect(Collectors.toSet()));
    }

    /// Returns whether this is the only member according to both its log and its backend. The backend may list
    /// members that were added by entries missing from the log.
    ///
    /// @param machine the freshly opened state machine; not modified
    /// @throws IOException if an entry or the backend cannot be read
    static boolean isOnlyMember(long memberId, RecoveredState recoveredState, StateMachine machine) throws IOException {
        var ids = new ArrayList<String>();
        machine.backend().forEach(Bucket.MEMBERS, (id, _) -> ids.add(new String(id, StandardCharsets.UTF_8)));
        return isOnlyMemberInLog(memberId, recoveredState, machine)
                && Set.of(MemberId.text(memberId)).containsAll(ids);
    }

    /// Returns whether this is the only member after all entries of the log, committed or not.
    static boolean isOnlyMemberInLog(long memberId, RecoveredState recoveredState, StateMachine machine)
            throws IOException {
        var membership = machine.members().copy();
        var conf = recoveredState.snapshot().conf();
        for (var entry : recoveredState.confChanges()) {
            conf = entry.index() <= machine.membershipIndex() ? conf : confStateAfter(conf, entry, membership);
        }
        return memberIds(conf).equals(Set.of(memberId));
    }

    /// Returns the members after all entries of the log, committed or not. Does not change `machine`.
    static List<Member> membersAtEndOfLog(RecoveredState recovered, StateMachine machine) throws IOException {
        var members = machine.members().copy();
        var conf = recovered.snapshot().conf();
        for (var entry : recovered.confChanges()) {
            conf = entry.index() <= machine.membershipIndex() ? conf : confStateAfter(conf, entry, members);
        }
        return members.current().members();
    }

    /// Returns whether a recovery removes no voter that may have had later writes. A voter has run also if the
    /// entry that publishes its client URLs is uncommitted.
    ///
    /// @param voters those that the recovery finds
    static boolean keepsEveryWrite(
            long memberId,
            Set<Long> voters,
            LogStatus log,
            RecoveredState recovered,
            StateMachine machine,
            EntryReader reader)
            throws IOException {
        if (voters.size() != 2 || !log.isComplete()) {
            return Set.of(memberId).containsAll(voters);
        }
        var published = new HashSet<Long>();
        machine.members().current().members().stream()
                .filter(Member::hasRun)
                .forEach(member -> published.add(member.id()));
        var entries = new RecoveredEntries(recovered, reader);
        for (var entry = entries.next(); entry != null; entry = entries.next()) {
            if (entry.type() == EntryType.NORMAL) {
                Members.publisherOf(EntryPayload.decode(entry.data())).ifPresent(published::add);
            }
        }
        return RecoveryPlan.keepsEveryWrite(memberId, voters, published::contains);
    }

    /// Returns a hard state whose term is at least that of the last entry. A power loss may persist a term's
    /// entries without the hard state written after them, and terms in the log must never decrease.
    static HardState lastState(RecoveredState recoveredState) {
        var state = recoveredState.hardState();
        long lastTerm = recoveredState.lastTerm();
        return lastTerm > state.term() ? new HardState(lastTerm, 0, state.commit()) : state;
    }

    private static boolean isOnlyVoter(long memberId, ConfState conf) {
        return conf.votersOutgoing().isEmpty() && conf.voters().equals(List.of(memberId));
    }

    /// Returns raft's configuration after an entry. The log also contains rejected changes, which have no effect.
    ///
    /// @param membership the membership before the entry, which is updated in place
    private static ConfState confStateAfter(ConfState conf, Entry entry, Members membership) throws IOException {
        try {
            return switch (entry.type()) {
                case NORMAL -> conf;
                case CONF_CHANGE -> {
                    var change = RaftCodec.decodeConfChange(entry.data());
                    yield membership.apply(change) instanceof MembershipChange.Refused ? conf : conf.with(change);
                }
                case CONF_CHANGE_V2 -> {
                    var change = RaftCodec.decodeConfChangeV2(entry.data());
                    yield membership.apply(change) == null ? conf : conf.with(change);
                }
            };
        } catch (MalformedException | V2FormatException e) {
            throw new IOException("cannot decode the membership change in WAL entry " + entry.index(), e);
        }
    }

    private static SortedSet<Long> memberIds(ConfState conf) {
        var ids = new TreeSet<Long>(Long::compareUnsigned);
        ids.addAll(conf.voters());
        ids.addAll(conf.votersOutgoing());
        ids.addAll(conf.learners());
        ids.addAll(conf.learnersNext());
        return ids;
    }

    private static List<byte[]> encodeConfChanges(long memberId, ConfState conf) {
        var members = memberIds(conf);
        var changes = new ArrayList<byte[]>();
        if (conf.learners().contains(memberId)) {
            // Promote first, so that the configuration always has a voter.
            changes.add(RaftCodec.encode(Members.promote(0, memberId)));
        }
        for (long id : members) {
            if (id != memberId) {
                changes.add(RaftCodec.encode(Members.remove(0, id)));
            }
        }
        if (!members.contains(memberId)) {
            changes.add(RaftCodec.encode(Members.add(0, Member.of(memberId, List.of(DEFAULT_PEER_URL), ""))));
        }
        return changes;
    }

    static void logRestart(long memberId, long clusterId, RecoveredState previous, Result result) {
        long commit = result.recovered().hardState().commit();
        long discarded = previous.lastIndex() - (commit - result.appended().size());
        if (discarded > 0) {
            LOG.info("discarding " + discarded + " uncommitted WAL entries");
        }
        LOG.info("forcing restart of member " + MemberId.text(memberId) + " in cluster " + MemberId.text(clusterId)
                + " at commit index " + commit);
    }
}
