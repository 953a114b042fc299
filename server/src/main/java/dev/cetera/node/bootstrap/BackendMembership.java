package dev.cetera.node.bootstrap;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Set;

/// Checks the backend's member buckets against the raft snapshot and WAL before a member of a 3.6 or later cluster
/// starts from them.
///
/// Older etcd releases left stale rows in these buckets. etcd 3.6 keeps such a member out of raft while 3.7 lets it
/// vote, so members of one cluster would compute different quorums. Only one mismatch can be repaired safely: a voter
/// never becomes a learner, so a voter stored as a learner is a promotion that was not persisted.
final class BackendMembership {
    private static final Log LOG = Log.of("etcdserver/membership");

    private final ConfState snapshotConf;
    private final Set<Long> addedVoters = new HashSet<>();
    private final Set<Long> addedLearners = new HashSet<>();
    private final Set<Long> promoted = new HashSet<>();
    private final Set<Long> removed = new HashSet<>();

    private final Path file;

    private BackendMembership(ConfState snapshotConf, Path file) {
        this.file = file;
        this.snapshotConf = snapshotConf;
    }

    /// Returns the membership to start from.
    ///
    /// @param stored the member buckets, as of `index`
    /// @throws StartException if the records disagree
    static Membership verify(Membership stored, long index, RecoveredState recovered, Path file) throws IOException {
        if (recovered.lastIndex() < index) {
            return stored; // the WAL lacks entries that may explain any difference
        }
        var check = new BackendMembership(recovered.snapshot().conf(), file);
        for (var entry : recovered.confChanges()) {
            if (entry.index() <= index && entry.type() == EntryType.CONF_CHANGE) {
                check.recordChange(entry);
            }
        }
        return check.resolve(stored);
    }

    /// Records a membership change from the WAL. The WAL also contains rejected changes, so these sets are only an
    /// upper bound on the configuration. The promotion of a learner is never rejected.
    private void recordChange(Entry entry) throws IOException {
        ConfChange change;
        try {
            change = RaftCodec.decodeConfChange(entry.data());
        } catch (MalformedException e) {
            throw new IOException("cannot decode the membership change in WAL entry " + entry.index(), e);
        }
        switch (change.type()) {
            case ADD_NODE -> {
                addedVoters.add(change.nodeId());
                if (isLearnerSoFar(change.nodeId()) && Members.isPromotion(change)) {
                    promoted.add(change.nodeId());
                }
            }
            case ADD_LEARNER -> addedLearners.add(change.nodeId());
            case REMOVE_NODE -> removed.add(change.nodeId());
            case UPDATE_NODE -> {}
        }
    }

    private boolean isLearnerSoFar(long id) {
        return snapshotConf.learners().contains(id) || addedLearners.contains(id);
    }

    private Membership resolve(Membership stored) throws StartException {
        var members = new ArrayList<Member>();
        for (var member : stored.members()) {
            members.add(resolve(member, stored));
        }
        var raftMemberIds = new ArrayList<>(snapshotConf.voters());
        raftMemberIds.addAll(snapshotConf.learners());
        for (long id : raftMemberIds) {
            if (stored.member(id) == null && !removed.contains(id)) {
                throw mismatch(id, "is in the raft configuration but not in the backend");
            }
        }
        return stored.withMembers(members, stored.removed());
    }

    private Member resolve(Member member, Membership stored) throws StartException {
        long id = member.id();
        if (stored.isRemoved(id)) {
            throw mismatch(id, "is both a member and a removed member in the backend");
        }
        boolean mayVote = snapshotConf.voters().contains(id) || addedVoters.contains(id);
        if (member.learner()
                && (snapshotConf.voters().contains(id) || promoted.contains(id) || (mayVote && !isLearnerSoFar(id)))) {
            LOG.warning("member " + MemberId.text(id)
                    + " is a voter, but the backend marks it as a learner; repairing the backend");
            return member.asVoter();
        }
        if (!mayVote && !isLearnerSoFar(id)) {
            throw mismatch(id, "is in the backend but not in the raft configuration");
        }
        if (!member.learner() && !mayVote) {
            throw mismatch(id, "is a voter in the backend but a learner in the raft configuration");
        }
        return member;
    }

    private StartException mismatch(long id, String detail) {
        return new StartException(
                "the membership records disagree: member " + MemberId.text(id) + " " + detail + " (" + file + ")"
                        + "; remove that member from the cluster with etcd, or replace this member with an empty one");
    }
}
