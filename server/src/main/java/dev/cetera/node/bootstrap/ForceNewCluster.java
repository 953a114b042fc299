package dev.cetera.node.bootstrap;

import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.MembershipChange;
import dev.cetera.logs.Log;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.schema.Bucket;
import dev.cetera.v2.V2FormatException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/// Turns a member that has lost its quorum into a single-member cluster. It keeps the entries known to be committed,
/// discards the rest, and appends entries, treated as committed, that remove all other members. A learner
/// promotes itself. Immutable.
final class ForceNewCluster {
    /// The peer URL that etcd assigns if the member is not in its own configuration.
    private static final String DEFAULT_PEER_URL = "http://localhost:2380";

    private static final Log LOG = Log.of("etcdserver");

    private ForceNewCluster() {}

    /// The state from which the member continues.
    ///
    /// @param appended the entries to append to the WAL; not yet persisted
    record Forced(RecoveredState recovered, List<Entry> appended) {}

    /// Computes the state of the single-member cluster.
    ///
    /// @param consistentIndex the backend's consistent index; entries up to it are committed even if the WAL's
    ///     commit
    ///     index, which is written without a sync, is lower
    /// @param members the membership that the member starts from; not modified
    /// @param skipUpTo the index up to which `members` already reflects the entries
    /// @throws IOException if an entry cannot be decoded
    static Forced force(long memberId, RecoveredState before, long consistentIndex, Members members, long skipUpTo)
            throws IOException {
        long known =
                Math.max(Math.max(before.hardState().commit(), before.evicted().lastIndex()), consistentIndex);
        var kept = new ArrayList<Entry>();
        var membership = members.copy();
        var conf = before.snapshot().conf();
        for (var entry : before.evicted().confChanges()) {
            conf = entry.index() <= skipUpTo ? conf : confAfter(conf, entry, membership);
        }
        for (var entry : before.entries()) {
            // Entries persisted while this member is the only voter are committed, and may have been acknowledged.
            if (entry.index() > known && !isOnlyVoter(memberId, conf)) {
                break;
            }
            kept.add(entry);
            conf = entry.index() <= skipUpTo ? conf : confAfter(conf, entry, membership);
        }
        if (kept.size() < before.entries().size()) {
            LOG.info("discarding " + (before.entries().size() - kept.size()) + " uncommitted WAL entries");
        }
        long committed = kept.isEmpty() ? known : Math.max(known, kept.getLast().index());
        var last = lastState(before);
        var appended = new ArrayList<Entry>();
        for (byte[] change : changes(memberId, conf)) {
            appended.add(new Entry(last.term(), committed + appended.size() + 1, EntryType.CONF_CHANGE, change));
        }
        var all = new ArrayList<>(kept);
        all.addAll(appended);
        var state = new HardState(last.term(), last.vote(), committed + appended.size());
        return new Forced(
                new RecoveredState(state, before.snapshot(), before.evicted(), all, before.applied()), appended);
    }

    /// Returns whether this is the only member according to both its log and its backend. The backend may list
    /// members that were added by entries missing from the log.
    ///
    /// @param machine the freshly opened state machine; not modified
    /// @throws IOException if an entry or the backend cannot be read
    static boolean isAlone(long memberId, RecoveredState before, StateMachine machine) throws IOException {
        var membership = machine.members().copy();
        var conf = before.snapshot().conf();
        for (var entry : before.confChanges()) {
            conf = entry.index() <= machine.membershipIndex() ? conf : confAfter(conf, entry, membership);
        }
        var ids = new ArrayList<String>();
        machine.backend().forEach(Bucket.MEMBERS, (id, _) -> ids.add(new String(id, StandardCharsets.UTF_8)));
        return members(conf).equals(Set.of(memberId))
                && Set.of(MemberId.text(memberId)).containsAll(ids);
    }

    /// Returns the members after all entries of the log, committed or not. Does not change `machine`.
    static List<Member> membersAtEndOfLog(RecoveredState log, StateMachine machine) throws IOException {
        var members = machine.members().copy();
        var conf = log.snapshot().conf();
        for (var entry : log.confChanges()) {
            conf = entry.index() <= machine.membershipIndex() ? conf : confAfter(conf, entry, members);
        }
        return members.now().members();
    }

    /// Returns a hard state whose term is at least that of the last entry. A power loss may persist a term's
    /// entries without the hard state written after them, and terms in the log must never decrease.
    static HardState lastState(RecoveredState before) {
        var state = before.hardState();
        long newest = before.lastTerm();
        return newest > state.term() ? new HardState(newest, 0, state.commit()) : state;
    }

    private static boolean isOnlyVoter(long memberId, ConfState conf) {
        return conf.votersOutgoing().isEmpty() && conf.voters().equals(List.of(memberId));
    }

    /// Returns raft's configuration after an entry. The log also contains rejected changes, which have no effect.
    ///
    /// @param membership the membership before the entry, which is updated in place
    private static ConfState confAfter(ConfState conf, Entry entry, Members membership) throws IOException {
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
        } catch (MalformedException | V2FormatException damaged) {
            throw new IOException("cannot decode the membership change in WAL entry " + entry.index(), damaged);
        }
    }

    private static SortedSet<Long> members(ConfState now) {
        var ids = new TreeSet<Long>(Long::compareUnsigned);
        ids.addAll(now.voters());
        ids.addAll(now.votersOutgoing());
        ids.addAll(now.learners());
        ids.addAll(now.learnersNext());
        return ids;
    }

    private static List<byte[]> changes(long memberId, ConfState conf) {
        var members = members(conf);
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

    static void logRestart(long memberId, long clusterId, long commit) {
        LOG.info("forcing restart of member " + MemberId.text(memberId) + " in cluster " + MemberId.text(clusterId)
                + " at commit index " + commit);
    }
}
