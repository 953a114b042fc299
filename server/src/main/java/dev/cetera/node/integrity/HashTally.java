package dev.cetera.node.integrity;

import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.cluster.MemberId;
import dev.cetera.mvcc.KvHash;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Counts the voters that have this member's hash, and those that have another.
///
/// Confined to one comparison, whose steps run one after the other.
final class HashTally {
    /// What the hashes so far show.
    enum Result {
        /// A majority has this member's hash.
        AGREED,
        /// Cetera voters alone form a majority with another hash.
        OUTVOTED,
        /// A majority has another hash, but only together with members of etcd.
        OUTVOTED_WITH_ETCD,
        /// No hash has a majority, for example because members are down or a compaction has intervened.
        UNDECIDED
    }

    private record Vote(long member, int hash, boolean isCetera) {}

    private final KvHash own;
    private final boolean isVoter;
    private final int voterCount;
    private final List<Vote> votes = new ArrayList<>();

    /// @param isVoter whether this member is one of the `voterCount` voters
    HashTally(KvHash own, boolean isVoter, int voterCount) {
        this.own = own;
        this.isVoter = isVoter;
        this.voterCount = voterCount;
    }

    /// Returns the revision to request from a peer. A request for the compacted revision would be refused, or get the
    /// hash from before that compaction. The peer then hashes its current revision, which is equal while idle.
    long requestedRevision() {
        return own.revision() == own.compactRevision() ? 0 : own.revision();
    }

    /// Counts a voter's response to [#requestedRevision], unless it covers other revisions than this member's hash.
    void add(long member, HashKVResponse response, boolean isCetera) {
        if (response.getCompactRevision() == own.compactRevision()
                && (requestedRevision() != 0 || response.getHeader().getRevision() == own.revision())) {
            votes.add(new Vote(member, response.getHash(), isCetera));
        }
    }

    Result result() {
        if (isMajority(votes.size() - differing().size() + (isVoter ? 1 : 0))) {
            return Result.AGREED;
        }
        for (var vote : differing()) {
            var same =
                    votes.stream().filter(other -> other.hash() == vote.hash()).toList();
            if (isMajority(same.size())) {
                return isMajority(same.stream().filter(Vote::isCetera).count())
                        ? Result.OUTVOTED
                        : Result.OUTVOTED_WITH_ETCD;
            }
        }
        return Result.UNDECIDED;
    }

    boolean hasDifference() {
        return !differing().isEmpty();
    }

    /// Returns the hashes of this member and of its peers, for the log.
    String describe() {
        return "this member has hash " + Integer.toUnsignedString(own.hash()) + " at revision " + own.revision()
                + votes.stream()
                        .map(vote -> "; member " + MemberId.text(vote.member()) + " has "
                                + Integer.toUnsignedString(vote.hash()))
                        .collect(Collectors.joining());
    }

    private List<Vote> differing() {
        return votes.stream().filter(vote -> vote.hash() != own.hash()).toList();
    }

    private boolean isMajority(long count) {
        return count > voterCount / 2;
    }
}
