package dev.cetera.lab.sim.invariant;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.ReferenceLog;
import java.util.HashMap;
import java.util.Map;

/// Tracks which members' backends reached the quota, and when. Every member applies committed entries even when over
/// quota, but a member that was over quota returns an error to its client and raises the alarm that blocks further
/// writes. Confined to the simulation thread.
final class QuotaTracker {
    /// A member's last observed state.
    private record Observation(int incarnation, long revision, boolean isFull) {}

    private final long quotaBytes;
    private final Map<Host, Observation> observations = new HashMap<>();

    /// For each member, whether each revision was applied while over quota. A replay after a restart is ignored,
    /// because only the first apply can have had a waiting client.
    private final Map<String, Map<Long, Boolean>> overQuotaByMember = new HashMap<>();

    /// Creates a tracker.
    ///
    /// @param quotaBytes the quota; 0 for the default, which no simulation reaches
    QuotaTracker(long quotaBytes) {
        this.quotaBytes = quotaBytes;
    }

    /// Records a member's state after its start or one of its steps.
    void inspect(Host host) {
        if (quotaBytes == 0) {
            return;
        }
        var machine = host.engine().machine();
        var current = new Observation(
                host.incarnation(),
                machine.store().view().revision(),
                machine.backend().size() >= quotaBytes);
        var previous = observations.put(host, current);
        if (previous != null && previous.incarnation() == current.incarnation()) {
            var overQuota = overQuotaByMember.computeIfAbsent(host.name, _ -> new HashMap<>());
            for (long revision = previous.revision() + 1; revision <= current.revision(); revision++) {
                overQuota.putIfAbsent(revision, previous.isFull() && current.isFull());
            }
        }
    }

    /// Checks the responses to clients.
    ///
    /// @param stableSince the time from which no fault can prevent an alarm
    /// @param alarmed whether a NOSPACE alarm was ever raised
    void check(History history, long stableSince, boolean alarmed) {
        for (var operation : history.operations()) {
            switch (operation.outcome()) {
                case Outcome.Succeeded(PutResponse response) ->
                    ReferenceLog.check(
                            !wasFull(operation, response.getHeader().getRevision()),
                            () -> operation + " succeeded on a backend beyond its quota of " + quotaBytes + " bytes");
                case Outcome.Unknown(var reason) ->
                    ReferenceLog.check(
                            alarmed
                                    || operation.startNanos() < stableSince
                                    || !reason.endsWith(Refusal.NO_SPACE.text()),
                            () -> operation + " failed with NOSPACE, and no alarm was raised");
                default -> {}
            }
        }
    }

    private boolean wasFull(Operation put, long revision) {
        return overQuotaByMember.getOrDefault(put.member(), Map.of()).getOrDefault(revision, false);
    }
}
