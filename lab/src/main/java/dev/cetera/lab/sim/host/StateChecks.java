package dev.cetera.lab.sim.host;

import static dev.cetera.lab.sim.reference.ReferenceLog.check;
import static dev.cetera.lab.sim.reference.ReferenceLog.violation;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.auth.AuthStore;
import dev.cetera.cluster.Member;
import dev.cetera.lab.model.AuthModel;
import dev.cetera.lab.sim.reference.Model;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.lab.sim.reference.ReferenceLog.Alarm;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeCursor;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.mvcc.RangeSpec;
import dev.cetera.mvcc.SpareMemory;
import dev.cetera.mvcc.View;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Compares a member's state with what the [ReferenceLog] expects at its index, and with the other members at that
/// index. Confined to the simulation thread.
public final class StateChecks {
    /// The view that a reader holds during one run of a member.
    private record HeldView(int incarnation, View view) {}

    /// The state that all members must have in common at one index.
    private record State(
            long revision,
            long compactRevision,
            List<Long> leases,
            List<Member> members,
            Set<Long> removed,
            List<AlarmMember> alarms,
            int v2StoreHash,
            @Nullable Integer keysHash) {}

    private final ReferenceLog referenceLog;

    private final Model model;
    private final Map<Long, State> states = new HashMap<>();

    /// Each member's view at its last full check.
    private final Map<Host, HeldView> heldViews = new HashMap<>();

    public StateChecks(ReferenceLog referenceLog) {
        this.referenceLog = referenceLog;
        this.model = referenceLog.model();
    }

    /// Compares the inexpensive parts of a member's state with the expected state at an index.
    public void checkSummary(Host host, long index) {
        var appliedState = referenceLog.stateAt(index);
        var machine = host.engine().machine();
        var view = machine.store().view();
        check(
                view.revision() == appliedState.revision(),
                () -> host + " is at revision " + view.revision() + " after entry " + index + ", not "
                        + appliedState.revision());
        check(
                view.compactRevision() == appliedState.compactRevision(),
                () -> host + " is compacted at " + view.compactRevision() + " after entry " + index + ", not "
                        + appliedState.compactRevision());
        check(
                machine.lessor().size() == appliedState.leases().size(),
                () -> host + " has leases " + machine.lessor().list() + " after entry " + index + ", not "
                        + appliedState.leases());
        var ids = new TreeSet<Long>();
        machine.members().current().members().forEach(member -> ids.add(member.id()));
        check(
                ids.equals(appliedState.members()),
                () -> host + " has members " + ids + " after entry " + index + ", not " + appliedState.members());
        ids.removeIf(id -> !machine.members().current().isLearner(id));
        check(
                ids.equals(appliedState.learners()),
                () -> host + " has learners " + ids + " after entry " + index + ", not " + appliedState.learners());
        check(
                appliedState.storedCheckpoints().stream().allMatch(machine.lessor()::isCheckpointed),
                () -> host + " has lost the checkpoint of a lease after entry " + index);
        var authSnapshot = machine.authStore().current();
        check(
                authSnapshot.isEnabled() == appliedState.authState().enabled()
                        && authSnapshot.revision() == appliedState.authState().revision(),
                () -> host + " has auth enabled: " + authSnapshot.isEnabled() + ", at auth revision "
                        + authSnapshot.revision() + ", after entry " + index + ", not " + appliedState.authState());
    }

    /// Compares a member's entire state: the keys with the model, and the rest with the other members checked at
    /// this index.
    public void checkAll(Host host, long index) throws IOException {
        checkSummary(host, index);
        var appliedState = referenceLog.stateAt(index);
        var machine = host.engine().machine();
        var store = machine.store();
        var expectedKvs = model.keysAt(appliedState.revision());
        checkKeys(host, appliedState.revision());
        checkHeldView(host);
        checkExpiryOrder(host);
        var leases = new ArrayList<>(machine.lessor().list());
        leases.sort(null);
        check(
                leases.equals(List.copyOf(appliedState.leases())),
                () -> host + " has leases " + leases + " after entry " + index + ", not " + appliedState.leases());
        for (long lease : leases) {
            var attached = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
            expectedKvs.values().stream().filter(kv -> kv.getLease() == lease).forEach(kv -> attached.add(kv.getKey()));
            var keys = machine.lessor().timeToLiveWithKeys(lease, 0).keys().stream()
                    .map(ByteString::copyFrom)
                    .toList();
            check(
                    keys.equals(List.copyOf(attached)),
                    () -> host + " has keys " + keys + " on lease " + lease + ", not " + attached);
        }
        var actualAuth = authState(machine.authStore());
        check(
                actualAuth.equals(appliedState.authState()),
                () -> host + " has auth " + actualAuth + " after entry " + index + ", not " + appliedState.authState());
        checkTokens(host, index);
        if (index == referenceLog.lastIndex()) {
            checkAlarms(host);
        }
        new AuthProbes(host, appliedState.authState(), appliedState.leases(), expectedKvs.values()).run();
        // For a compacted store without keys, etcd's hash depends on the compaction's progress.
        boolean isHashComparable = appliedState.compactRevision() < 0 || !expectedKvs.isEmpty();
        var hash = isHashComparable && store.hashKv(0) instanceof Outcome.Success<KvHash>(var kvHash)
                ? kvHash.hash()
                : null;
        if (hash != null && index == referenceLog.lastIndex()) {
            var expected = model.hash();
            check(
                    expected == null || expected.equals(hash),
                    () -> host + " has HashKV " + hash + " after entry " + index + ", not " + expected);
        }
        var state = new State(
                appliedState.revision(),
                appliedState.compactRevision(),
                leases,
                machine.members().current().members().stream()
                        .map(StateChecks::normalized)
                        .toList(),
                machine.members().current().removed(),
                machine.alarms().list(),
                index < referenceLog.v2StoreRebuiltFrom() ? v2StoreHash(machine.saveV2Store()) : 0,
                hash);
        var earlierState = states.putIfAbsent(index, state);
        check(
                earlierState == null || earlierState.equals(state),
                () -> host + " is in state " + state + " after entry " + index + ", another member was in "
                        + earlierState);
    }

    /// Checks that a view's contents never change, unless a compaction or a snapshot invalidates it.
    private void checkHeldView(Host host) throws IOException {
        var current =
                new HeldView(host.incarnation(), host.engine().machine().store().view());
        var previous = heldViews.put(host, current);
        if (previous == null
                || previous.incarnation() != current.incarnation()
                || previous.view().revision() < model.compactRevision()) {
            return;
        }
        long revision = previous.view().revision();
        var allKeys = RangeQuery.between(new byte[] {0}, new byte[] {0});
        if (previous.view().range(allKeys) instanceof Outcome.Success<RangeResult>(var rangeResult)) {
            checkKeys(
                    host + " in a view of revision " + revision,
                    List.copyOf(model.keysAt(revision).values()),
                    rangeResult);
        }
    }

    /// Checks that the lessor expires leases in deadline order.
    private static void checkExpiryOrder(Host host) {
        var lessor = host.engine().machine().lessor();
        var remainingTtls = lessor.expiredAt(Long.MAX_VALUE, Integer.MAX_VALUE).stream()
                .map(lease -> lessor.timeToLive(lease, 0).remainingSeconds())
                .toList();
        check(
                remainingTtls.equals(remainingTtls.stream().sorted().toList()),
                () -> host + " would end leases in the wrong order: after " + remainingTtls + " s");
    }

    private void checkAlarms(Host host) {
        var alarmMembers = host.engine().machine().alarms().list();
        var activeAlarms = referenceLog.raisedAlarms();
        var actual = alarmMembers.stream()
                .map(alarm -> new Alarm(alarm.getMemberID(), alarm.getAlarm()))
                .collect(Collectors.toSet());
        check(
                actual.equals(activeAlarms),
                () -> host + " has the alarms " + alarmMembers + ", expected " + activeAlarms);
    }

    private void checkTokens(Host host, long index) {
        for (var invalidated : referenceLog.invalidatedTokens()) {
            check(
                    invalidated.index() > index || !host.acceptsToken(invalidated.token()),
                    () -> host + " still accepts a token of " + invalidated.user() + " after entry " + index
                            + ", invalidated by entry " + invalidated.index());
        }
    }

    static AuthModel authState(AuthStore authStore) {
        var users = new TreeMap<String, SortedSet<String>>();
        for (var user : authStore.userNames()) {
            users.put(user, new TreeSet<>(Objects.requireNonNull(authStore.rolesOf(user))));
        }
        var roles = new TreeMap<String, List<Permission>>();
        for (var role : authStore.roleNames()) {
            roles.put(role, Objects.requireNonNull(authStore.permissionsOf(role)));
        }
        return new AuthModel(
                authStore.current().isEnabled(), authStore.current().revision(), users, roles);
    }

    /// Drops the name of a member that has not published its attributes, since members restored from a snapshot do
    /// not know it.
    private static Member normalized(Member member) {
        return member.clientUrls().isEmpty() ? Member.of(member.id(), member.peerUrls(), "") : member;
    }

    /// Hashes the v2 store without read counters and TTLs, which are local to each member.
    private static int v2StoreHash(byte[] v2Snapshot) {
        var text = new String(v2Snapshot, StandardCharsets.UTF_8);
        return text.replaceFirst("\"getsSuccess\":\\d+,\"getsFail\":\\d+", "")
                .replaceAll(",\"ttl\":-?\\d+", "")
                .hashCode();
    }

    /// Compares a member's keys with the model.
    ///
    /// @param revision the member's current revision
    private void checkKeys(Host host, long revision) throws IOException {
        var query = RangeQuery.between(new byte[] {0}, new byte[] {0}).atRevision(revision);
        var result = host.engine().machine().store().range(query);
        if (!(result instanceof Outcome.Success<RangeResult>(var rangeResult))) {
            throw violation(host + " can't read revision " + revision + ": " + result);
        }
        checkKeys(
                host + " at revision " + revision,
                List.copyOf(model.keysAt(revision).values()),
                rangeResult);
        long bytes = rangeResult.kvs().stream()
                .mapToLong(kv -> kv.repeatedFieldBytes())
                .sum();
        var opened = RangeCursor.open(host.engine().machine().store(), RangeSpec.of(query));
        if (!(opened instanceof Outcome.Success<RangeCursor>(var rangeCursor))) {
            throw violation(host + " can't list revision " + revision + ": " + opened);
        }
        try (rangeCursor) {
            rangeCursor.measure(0, 0, () -> {}, SpareMemory.NONE);
        }
        check(
                rangeCursor.bytes() == bytes,
                () -> host + " at revision " + revision + ": its index has a wrong size for keys of " + bytes
                        + " bytes");
    }

    public static void checkKeys(
            String location, List<dev.cetera.api.mvccpb.KeyValue> expectedKvs, RangeResult rangeResult) {
        check(
                rangeResult.kvs().size() == expectedKvs.size(),
                () -> location + ": " + rangeResult.kvs().size() + " keys, not " + expectedKvs.size());
        for (int i = 0; i < expectedKvs.size(); i++) {
            var kv = rangeResult.kvs().get(i);
            var expected = expectedKvs.get(i);
            check(
                    ByteString.copyFrom(kv.encoded()).equals(expected.toByteString()),
                    () -> location + ": " + kv + ", not " + expected);
        }
    }
}
