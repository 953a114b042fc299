package dev.cetera.lab.differential;

import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.lab.differential.Step.Call;
import java.util.ArrayList;
import java.util.List;

/// Generates the calls between two life-cycle steps: the requests, the members that receive them, and their callers.
///
/// Each history disables some kinds of calls, so that one frequent failure does not hide the others. Not thread-safe.
final class CallGenerator {
    private static final List<String> FORGED_TOKENS = List.of("forged", "forged.1", "forged.x", "a.b.c");

    private final Values values;
    private final Topology topology;
    private final KvRequests kv;
    private final AuthRequests auth;
    private final LeaseRequests leases;
    private final AdminRequests admin;
    private final boolean usesAuth;
    private final boolean usesAlarms;
    private final boolean sharesTokens;
    private final boolean smallQuota;

    /// A guess, because the generator does not see responses.
    private boolean authEnabled;

    CallGenerator(Values values, Topology topology) {
        this.values = values;
        this.topology = topology;
        this.auth = new AuthRequests(values);
        this.leases = new LeaseRequests(values);
        this.admin = new AdminRequests(values);
        this.usesAuth = values.percentChance(70);
        this.usesAlarms = values.percentChance(50);
        this.sharesTokens = values.percentChance(50);
        this.smallQuota = usesAlarms && values.percentChance(50);
        this.kv = new KvRequests(values, smallQuota);
    }

    /// Returns about `count` calls for a cluster that has a quorum.
    List<Call> next(int count) {
        var calls = new ArrayList<Call>();
        if (usesAuth && !authEnabled && values.percentChance(70)) {
            auth.setUp().forEach(request -> calls.add(asRoot(request)));
            authEnabled = true;
        }
        addRandom(calls, count);
        if (usesAlarms && values.percentChance(35)) {
            addAlarm(calls);
        }
        if (usesAlarms) {
            // A put above a small quota raises the alarm too.
            for (int member : topology.members()) {
                if (values.percentChance(80)) {
                    calls.add(asRoot(AdminRequests.alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE, member)));
                }
            }
        }
        if (authEnabled && values.percentChance(12)) {
            calls.add(asRoot(Request.empty("AuthDisable")));
            addRandom(calls, 5);
            authEnabled = false;
        }
        return calls;
    }

    boolean needsSmallQuota() {
        return smallQuota;
    }

    Call asRoot(Request request) {
        int member = values.oneOf(topology.runningVoters());
        Caller caller = authEnabled ? new Caller.User(Caller.ROOT, member) : new Caller.Anonymous();
        return new Call(member, caller, request.rpc(), request.message());
    }

    private void addAlarm(List<Call> calls) {
        AlarmType type = values.percentChance(75) ? AlarmType.NOSPACE : AlarmType.CORRUPT;
        int member = values.oneOf(topology.members());
        calls.add(asRoot(AdminRequests.alarm(AlarmAction.ACTIVATE, type, member)));
        addRandom(calls, 20);
        if (type == AlarmType.CORRUPT) {
            calls.add(asRoot(AdminRequests.alarm(AlarmAction.DEACTIVATE, type, member)));
        }
    }

    private void addRandom(List<Call> calls, int count) {
        for (int i = 0; i < count; i++) {
            int choice = values.nextInt(100);
            Request request;
            if (choice < 58) {
                request = kv.next();
            } else if (choice < 74) {
                request = leases.next();
            } else {
                request = choice < 84 ? admin.next() : auth.next();
            }
            int member = pickMember(request);
            calls.add(new Call(member, caller(member, choice < 74 ? 30 : 75), request.rpc(), request.message()));
        }
    }

    /// Picks the member that receives a request. Reads favor Cetera members, because a read on a Go member does not
    /// exercise Cetera.
    private int pickMember(Request request) {
        List<Integer> members = values.percentChance(25) ? topology.running() : topology.runningVoters();
        List<Integer> ceteraMembers = members.stream()
                .filter(member -> topology.server(member).isCetera())
                .toList();
        boolean atCetera =
                !ceteraMembers.isEmpty() && values.percentChance(request.rpc().isReadOnly() ? 80 : 25);
        return values.oneOf(atCetera ? ceteraMembers : members);
    }

    private Caller caller(int member, int percentRoot) {
        if (values.percentChance(2)) {
            return new Caller.Forged(values.oneOf(FORGED_TOKENS));
        }
        if (values.percentChance(authEnabled ? 4 : 85)) {
            return new Caller.Anonymous();
        }
        List<Integer> voters = topology.runningVoters();
        int issuer =
                !voters.contains(member) || (sharesTokens && values.percentChance(50)) ? values.oneOf(voters) : member;
        return new Caller.User(
                values.percentChance(percentRoot) ? Caller.ROOT : values.oneOf(AuthRequests.USERS), issuer);
    }
}
