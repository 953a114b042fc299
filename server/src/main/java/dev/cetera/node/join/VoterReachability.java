package dev.cetera.node.join;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import java.util.List;

/// Checks that a new member reaches the voters where raft will dial them: at the URLs of the member list, which may
/// differ from those of its flags. Otherwise it could not run, and its addition might cost the quorum. Stateless.
final class VoterReachability {
    private VoterReachability() {}

    /// Returns what the member must wait for, or an empty string. A minority that is down is no obstacle.
    ///
    /// @param running the contacts that are members of the cluster
    static String obstacle(List<Contact> running, List<Contact> contacts, List<String> ownUrls) {
        var source = running.stream().filter(Contact::isLeader).findFirst().orElse(running.getFirst());
        var voters =
                source.members().stream().filter(member -> !member.learner()).toList();
        var unreached = voters.stream()
                .filter(voter -> atListedUrls(voter, running).isEmpty())
                .toList();
        for (var voter : unreached) {
            var failures = atListedUrls(voter, contacts);
            for (var contact : running) {
                if (contact.report() != null && contact.report().getID() == voter.id()) {
                    var id = MemberId.text(voter.id());
                    var reason = "waiting to reach member " + id + " at its listed URL "
                            + Log.sanitize(String.join(",", voter.peerUrls()));
                    boolean isNotQueriedYet = failures.isEmpty() && !ownUrls.containsAll(voter.peerUrls());
                    return isNotQueriedYet
                            ? reason
                            : reason + ": " + failures + "; if it has moved, run 'ceteractl member update " + id
                                    + " --peer-urls=" + Log.sanitize(contact.url()) + "'";
                }
            }
        }
        // A voter at the new member's own URL is the one that it replaces.
        long replaced = unreached.stream()
                .filter(voter -> ownUrls.containsAll(voter.peerUrls()))
                .count();
        // Without a leader the request adds nobody, and its response explains the lost quorum.
        return unreached.size() == replaced
                        || 2 * unreached.size() < voters.size()
                        || running.stream().noneMatch(Contact::hasLeader)
                ? ""
                : "waiting to reach a quorum of the voters at their listed URLs: " + contacts;
    }

    private static List<Contact> atListedUrls(Member member, List<Contact> contacts) {
        return contacts.stream()
                .filter(contact -> member.peerUrls().contains(contact.url()))
                .toList();
    }
}
