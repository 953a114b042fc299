package dev.cetera.node.bootstrap;

import static java.util.Objects.requireNonNull;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.recovery.PeerState;
import dev.cetera.recovery.RecoveryPlan;
import dev.cetera.v2.V2FormatException;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The other members as an accepted plan has found them. Each start compares them with their present state before it
/// carries out the plan.
///
/// This excludes a second recovery. A member binds its peer port before the comparison, and keeps it afterwards. Of two
/// members that reach each other, the later one to compare therefore finds the other either starting or recovered.
/// Immutable.
///
/// @param commitIndexes those of the survivors, by member ID
record RecoveryPeers(List<Member> members, Map<Long, Long> commitIndexes) {
    static final RecoveryPeers NONE = new RecoveryPeers(List.of(), Map.of());

    static RecoveryPeers of(RecoveryPlan plan) {
        var members = PeerState.peersOf(plan.self().getID(), plan.members());
        var commitIndexes = new HashMap<Long, Long>();
        for (var member : members) {
            if (plan.stateOf(member).runsIn(plan.self().getClusterID())) {
                commitIndexes.put(member.id(), plan.stateOf(member).commitIndex());
            }
        }
        return new RecoveryPeers(members, Map.copyOf(commitIndexes));
    }

    /// Queries the members, and returns what invalidates the plan, or an empty string. Blocks.
    String findConflict(PeerClient peers, long clusterId) {
        var states = RecoveryPlanner.query(peers, members).join();
        for (var member : members) {
            var change = change(member, requireNonNull(states.get(member.id())), clusterId);
            if (!change.isEmpty()) {
                return RecoveryPlan.name(member) + " " + change;
            }
        }
        return "";
    }

    private String change(Member member, PeerState state, long clusterId) {
        if (state.mayBeRunning()) {
            return state.describeFailure();
        }
        if (!state.runsIn(clusterId)) {
            return "";
        }
        var report = requireNonNull(state.report());
        var plannedIndex = commitIndexes.get(report.getID());
        if (plannedIndex == null) {
            return "has started since the plan was made";
        }
        return state.commitIndex() > plannedIndex || report.getLeader() == member.id()
                ? "has recovered or found a quorum since the plan was made"
                : "";
    }

    JsonObject toJson() {
        var list = new JsonArray();
        var indexes = new JsonObject();
        for (var member : members) {
            list.add(JsonParser.parseString(member.json()));
            if (commitIndexes.containsKey(member.id())) {
                indexes.addProperty(MemberId.text(member.id()), commitIndexes.get(member.id()));
            }
        }
        var json = new JsonObject();
        json.add("members", list);
        json.add("commitIndexes", indexes);
        return json;
    }

    static RecoveryPeers fromJson(JsonObject json) throws IOException {
        var commitIndexes = new HashMap<Long, Long>();
        json.getAsJsonObject("commitIndexes")
                .asMap()
                .forEach((id, index) -> commitIndexes.put(MemberId.parse(id).orElseThrow(), index.getAsLong()));
        try {
            return new RecoveryPeers(Member.listFromJson(json.get("members").toString()), Map.copyOf(commitIndexes));
        } catch (V2FormatException e) {
            throw new IOException(e);
        }
    }
}
