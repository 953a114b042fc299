package dev.cetera.cluster;

import dev.cetera.raft.ConfState;
import dev.cetera.version.Version;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A point-in-time view of the members, the removed members and the cluster version. Immutable.
///
/// @param members in ascending order of unsigned ID
/// @param removed the IDs of removed members, which can never be reused
/// @param version null until the first leader has decided it
/// @param downgradeTarget null unless a downgrade is enabled
public record Membership(
        List<Member> members,
        Set<Long> removed,
        @Nullable Version version,
        @Nullable Version downgradeTarget) {
    static final Membership NONE = new Membership(List.of(), Set.of(), null);

    public Membership {
        members = List.copyOf(members);
        removed = Set.copyOf(removed);
    }

    /// Creates a membership with no downgrade enabled.
    public Membership(List<Member> members, Set<Long> removed, @Nullable Version version) {
        this(members, removed, version, null);
    }

    public Membership withVersion(@Nullable Version newVersion) {
        return new Membership(members, removed, newVersion, downgradeTarget);
    }

    public Membership withDowngradeTarget(@Nullable Version target) {
        return new Membership(members, removed, version, target);
    }

    public Membership withMembers(List<Member> newMembers, Set<Long> newRemoved) {
        return new Membership(newMembers, newRemoved, version, downgradeTarget);
    }

    /// Returns the raft configuration of these members.
    public ConfState confState() {
        return new ConfState(idsWhere(false), idsWhere(true), List.of(), List.of(), false);
    }

    /// Returns the members that are not learners.
    public List<Member> voters() {
        return members.stream().filter(member -> !member.learner()).toList();
    }

    private List<Long> idsWhere(boolean learner) {
        return members.stream()
                .filter(member -> member.learner() == learner)
                .map(Member::id)
                .toList();
    }

    public @Nullable Member member(long id) {
        for (var member : members) {
            if (member.id() == id) {
                return member;
            }
        }
        return null;
    }

    public boolean isLearner(long id) {
        var member = member(id);
        return member != null && member.learner();
    }

    public boolean isRemoved(long id) {
        return removed.contains(id);
    }

    public List<Long> ids() {
        return members.stream().map(Member::id).toList();
    }
}
