package dev.cetera.lab.sim;

import dev.cetera.cluster.Member;
import dev.cetera.raft.Message;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Tracks which hosts hold the data of which member, and checks that no ID votes twice and that no second cluster
/// appears. Confined to the simulation thread.
final class AutopilotInvariants implements Network.Tap {
    private record Ballot(long voter, long term) {}

    /// What a host's directory belongs to.
    ///
    /// @param voters the voters that it knew at its last step
    private record Holding(long cluster, long member, Set<Long> voters) {}

    private final Map<Host, Holding> holdings = new LinkedHashMap<>();

    /// The hosts whose directory was damaged since their last start. It may still be usable.
    private final Set<Host> suspect = new HashSet<>();

    private final Map<Ballot, Long> votes = new HashMap<>();

    /// The IDs that have sent a message, and thus may have voted or acknowledged an entry.
    private final Set<Long> active = new HashSet<>();

    /// The active IDs whose directory is gone.
    private final Set<Long> lost = new HashSet<>();

    /// Checks a running member after its start and after each of its steps.
    void inspect(Host host) {
        ReferenceLog.check(
                !lost.contains(host.memberId()),
                () -> host + " could vote twice: it runs under an ID whose directory was lost");
        holdings.forEach((other, holding) -> ReferenceLog.check(
                other == host || holding.cluster == host.clusterId(),
                () -> host + " runs in a second cluster, while " + other + " has the data of the first"));
        var voters = host.engine().membership().members().stream()
                .filter(member -> !member.learner())
                .map(Member::id)
                .collect(Collectors.toSet());
        holdings.put(host, new Holding(host.clusterId(), host.memberId(), voters));
        suspect.remove(host);
    }

    void damaged(Host host) {
        suspect.add(host);
    }

    /// Records that a directory was lost or set aside.
    void emptied(Host host) {
        var holding = holdings.remove(host);
        if (holding != null && active.contains(holding.member)) {
            lost.add(holding.member);
        }
    }

    boolean hasData(Host host) {
        return holdings.containsKey(host);
    }

    /// Returns whether a majority of all hosts would remain intact voters in every member's view without `victim`. No
    /// pending membership change can then cost the quorum.
    boolean quorumSurvives(Host victim, int hosts) {
        var intact = holdings.entrySet().stream()
                .filter(holding -> holding.getKey() != victim && !suspect.contains(holding.getKey()))
                .map(Map.Entry::getValue)
                .toList();
        long voters = intact.stream()
                .filter(holding -> intact.stream().allMatch(view -> view.voters.contains(holding.member)))
                .count();
        return voters > hosts / 2;
    }

    @Override
    public Message leaving(Host from, Message message) {
        active.add(message.from());
        if (message instanceof Message.VoteReply reply && reply.granted() && reply.ballot() == Message.VoteKind.VOTE) {
            vote(from, new Ballot(reply.from(), reply.term()), reply.to());
        } else if (message instanceof Message.Append append) {
            vote(from, new Ballot(append.from(), append.term()), append.from());
        }
        return message;
    }

    private void vote(Host host, Ballot ballot, long candidate) {
        var earlier = votes.putIfAbsent(ballot, candidate);
        ReferenceLog.check(earlier == null || earlier == candidate, () -> host + " votes twice in term " + ballot.term);
    }

    @Override
    public List<Message> echo(Message message) {
        return List.of();
    }

    @Override
    public void arriving(Message message) {}

    @Override
    public void completing(Host to) {}
}
