package dev.cetera.cluster;

import dev.cetera.version.Version;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Members, former members and cluster version at one moment. Immutable.
///
/// @param members by ascending unsigned id
/// @param removed ids that can never come back
/// @param version null until the first leader has decided it
public record Membership(
        List<Member> members, Set<Long> removed, @Nullable Version version) {
    static final Membership NONE = new Membership(List.of(), Set.of(), null);

    public Membership {
        members = List.copyOf(members);
        removed = Set.copyOf(removed);
    }

    public @Nullable Member member(long id) {
        for (var member : members) {
            if (member.id() == id) {
                return member;
            }
        }
        return null;
    }

    public boolean isRemoved(long id) {
        return removed.contains(id);
    }

    public List<Long> ids() {
        return members.stream().map(Member::id).toList();
    }
}
