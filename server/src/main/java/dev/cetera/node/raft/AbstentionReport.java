package dev.cetera.node.raft;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.golang.GoStrconv;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Says what a member that abstains waits for, as the end of the sentence "The member is ...". Stateless.
final class AbstentionReport {
    private static final String ELECTION =
            "waiting for a leader that the other voters elect, because it has lost its data";

    private AbstentionReport() {}

    /// Describes the wait of a member without a leader.
    ///
    /// @param others the other voters
    /// @param lists the member lists of the peers that respond, by their IDs
    static String of(List<Member> others, Map<Long, List<Member>> lists, boolean isRestored) {
        var withData = others.stream()
                .filter(voter ->
                        lists.getOrDefault(voter.id(), List.of()).stream().anyMatch(Member::hasRun))
                .toList();
        if (isRestored) {
            return "waiting for the other voters, because it was restored under an ID that has run before (start those"
                    + " that are down or, to restore the cluster, restore every member; if the rest are lost for good,"
                    + " stop this one and delete its member/lost-log)";
        }
        if (withData.isEmpty() || !others.stream().allMatch(voter -> lists.containsKey(voter.id()))) {
            return ELECTION + " (start the voters that are down or, if they are lost, run 'ceteractl cluster recover'"
                    + " on a member with data)";
        }
        if (2 * withData.size() > others.size() + 1 || others.size() == 1) {
            return ELECTION;
        }
        return "waiting for a recovery, because it has lost its data, and too few voters have theirs (run 'ceteractl"
                + " cluster recover --data-dir DIR' on the host of "
                + withData.stream()
                        .map(voter -> "member " + MemberId.text(voter.id()) + " " + GoStrconv.quote(voter.name()))
                        .collect(Collectors.joining(" or "))
                + ", which has data)";
    }

    /// Describes the wait of a restored member whose leader has another history.
    static String ofOtherHistory(long leader) {
        return "waiting for the restore of the other members, because it was restored, and leader "
                + MemberId.text(leader) + " was not (restore every member or, to return to that cluster, replace this"
                + " one)";
    }
}
