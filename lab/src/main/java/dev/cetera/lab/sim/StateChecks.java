package dev.cetera.lab.sim;

import static dev.cetera.lab.sim.ReferenceLog.broken;
import static dev.cetera.lab.sim.ReferenceLog.check;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.auth.AuthStore;
import dev.cetera.cluster.Member;
import dev.cetera.lab.model.AuthModel;
import dev.cetera.lab.sim.ReferenceLog.Alarm;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeCursor;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.mvcc.RangeSpec;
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
final class StateChecks {
    /// The view that a reader holds during one run of a member.
    private record HeldView(int life, View view) {}

    /// The state that all members must have in common at one index.
    private record State(
            long revision,
            long compacted,
            List<Long> leases,
            List<Member> members,
            Set<Long> removed,
            List<AlarmMember> alarms,
            int legacyHash,
            @Nullable Integer keysHash) {}

    private final ReferenceLog referenceLog;

    private final Model model;
    private final Map<Long, State> states = new HashMap<>();

    /// Each member's view at its last full check.
    private final Map<Host, HeldView> heldViews = new HashMap<>();

    StateChecks(ReferenceLog referenceLog) {
        this.referenceLog = referenceLog;
        this.model = referenceLog.model();
    }

    /// Compares the inexpensive parts of a member's state with the expected state at an index.
    void checkQuickly(Host host, long index) {
        var appliedState = referenceLog.stateAt(index);
        var machine = host.engine().machine();
        var view = machine.store().view();
        check(
                view.revision() == appliedState.revision(),
                () -> host + " is at revision " + view.revision() + " after entry " + index + ", not "
                        + appliedState.revision());
        check(
                view.compactRevision() == appliedState.compacted(),
                () -> host + " is compacted at " + view.compactRevision() + " after entry " + index + ", not "
                        + appliedState.compacted());
        check(
                machine.leases().size() == appliedState.leases().size(),
                () -> host + " has leases " + machine.leases().list() + " after entry " + index + ", not "
                        + appliedState.leases());
        var ids = new TreeSet<Long>();
        machine.members().now().members().forEach(member -> ids.add(member.id()));
        check(
                ids.equals(appliedState.members()),
                () -> host + " has members " + ids + " after entry " + index + ", not " + appliedState.members());
        ids.removeIf(id -> !machine.members().now().isLearner(id));
        check(
                ids.equals(appliedState.learners()),
                () -> host + " has learners " + ids + " after entry " + index + ", not " + appliedState.learners());
        check(
                appliedState.storedCheckpoints().stream().allMatch(machine.leases()::isCheckpointed),
                () -> host + " has lost the checkpoint of a lease after entry " + index);
        var authSnapshot = machine.accounts().now();
        check(
                authSnapshot.enabled() == appliedState.access().enabled()
                        && authSnapshot.revision() == appliedState.access().revision(),
                () -> host + " has auth enabled: " + authSnapshot.enabled() + ", at auth revision "
                        + authSnapshot.revision() + ", after entry " + index + ", not " + appliedState.access());
    }

    /// Compares a member's entire state: the keys with the model, and the rest with the other members checked at
    /// this index.
    void checkAll(Host host, long index) throws IOException {
        checkQuickly(host, index);
        var appliedState = referenceLog.stateAt(index);
        var machine = host.engine().machine();
        var store = machine.store();
        var wanted = model.at(appliedState.revision());
        checkKeys(host, appliedState.revision());
        checkHeldView(host);
        checkExpiryOrder(host);
        var leases = new ArrayList<>(machine.leases().list());
        leases.sort(null);
        check(
                leases.equals(List.copyOf(appliedState.leases())),
                () -> host + " has leases " + leases + " after entry " + index + ", not " + appliedState.leases());
        for (long lease : leases) {
            var attached = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
            wanted.values().stream().filter(kv -> kv.getLease() == lease).forEach(kv -> attached.add(kv.getKey()));
            var keys = machine.leases().timeToLiveWithKeys(lease, 0).keys().stream()
                    .map(ByteString::copyFrom)
                    .toList();
            check(
                    keys.equals(List.copyOf(attached)),
                    () -> host + " has keys " + keys + " on lease " + lease + ", not " + attached);
        }
        var accounts = access(machine.accounts());
        check(
                accounts.equals(appliedState.access()),
                () -> host + " has auth " + accounts + " after entry " + index + ", not " + appliedState.access());
        checkTokens(host, index);
        if (index == referenceLog.lastIndex()) {
            checkAlarms(host);
        }
        new AuthProbes(host, appliedState.access(), appliedState.leases(), wanted.values()).run();
        // For a compacted store without keys, etcd's hash depends on the compaction's progress.
        boolean hashed = appliedState.compacted() < 0 || !wanted.isEmpty();
        var hash = hashed && store.hashKv(0) instanceof Outcome.Done<KvHash>(var found) ? found.hash() : null;
        if (hash != null && index == referenceLog.lastIndex()) {
            var expected = model.hash();
            check(
                    expected == null || expected.equals(hash),
                    () -> host + " has HashKV " + hash + " after entry " + index + ", not " + expected);
        }
        var state = new State(
                appliedState.revision(),
                appliedState.compacted(),
                leases,
                machine.members().now().members().stream()
                        .map(StateChecks::normalized)
                        .toList(),
                machine.members().now().removed(),
                machine.alarms().list(),
                index < referenceLog.v2StoreRebuiltFrom() ? legacyHash(machine.saveLegacy()) : 0,
                hash);
        var first = states.putIfAbsent(index, state);
        check(
                first == null || first.equals(state),
                () -> host + " is in state " + state + " after entry " + index + ", another member was in " + first);
    }

    /// Checks that a view's contents never change, unless a compaction or a snapshot invalidates it.
    private void checkHeldView(Host host) throws IOException {
        var now = new HeldView(host.life(), host.engine().machine().store().view());
        var before = heldViews.put(host, now);
        if (before == null || before.life() != now.life() || before.view().revision() < model.compacted()) {
            return;
        }
        long revision = before.view().revision();
        var everything = RangeQuery.between(new byte[] {0}, new byte[] {0});
        if (before.view().range(everything) instanceof Outcome.Done<RangeResult>(var found)) {
            checkKeys(
                    host + " in a view of revision " + revision,
                    List.copyOf(model.at(revision).values()),
                    found);
        }
    }

    /// Checks that the lessor expires leases in deadline order.
    private static void checkExpiryOrder(Host host) {
        var lessor = host.engine().machine().leases();
        var ends = lessor.expiredAt(Long.MAX_VALUE, Integer.MAX_VALUE).stream()
                .map(lease -> lessor.timeToLive(lease, 0).remainingSeconds())
                .toList();
        check(
                ends.equals(ends.stream().sorted().toList()),
                () -> host + " would end leases in the wrong order: after " + ends + " s");
    }

    private void checkAlarms(Host host) {
        var there = host.engine().machine().alarms().list();
        var raised = referenceLog.raisedAlarms();
        var known = there.stream()
                .map(alarm -> new Alarm(alarm.getMemberID(), alarm.getAlarm()))
                .collect(Collectors.toSet());
        check(known.equals(raised), () -> host + " has the alarms " + there + ", expected " + raised);
    }

    private void checkTokens(Host host, long index) {
        for (var ended : referenceLog.endedTokens()) {
            check(
                    ended.index() > index || !host.acceptsToken(ended.token()),
                    () -> host + " still accepts a token of " + ended.user() + " after entry " + index
                            + ", invalidated by entry " + ended.index());
        }
    }

    static AuthModel access(AuthStore authStore) {
        var users = new TreeMap<String, SortedSet<String>>();
        for (var user : authStore.userNames()) {
            users.put(user, new TreeSet<>(Objects.requireNonNull(authStore.rolesOf(user))));
        }
        var roles = new TreeMap<String, List<Permission>>();
        for (var role : authStore.roleNames()) {
            roles.put(role, Objects.requireNonNull(authStore.permissionsOf(role)));
        }
        return new AuthModel(authStore.now().enabled(), authStore.now().revision(), users, roles);
    }

    /// Drops the name of a member that has not published its attributes, since members restored from a snapshot do
    /// not know it.
    private static Member normalized(Member member) {
        return member.clientUrls().isEmpty() ? Member.of(member.id(), member.peerUrls(), "") : member;
    }

    /// Hashes the v2 store without read counters and TTLs, which are local to each member.
    private static int legacyHash(byte[] saved) {
        var text = new String(saved, StandardCharsets.UTF_8);
        return text.replaceFirst("\"getsSuccess\":\\d+,\"getsFail\":\\d+", "")
                .replaceAll(",\"ttl\":-?\\d+", "")
                .hashCode();
    }

    /// Compares a member's keys with the model.
    ///
    /// @param revision the member's current revision
    private void checkKeys(Host host, long revision) throws IOException {
        var query = RangeQuery.between(new byte[] {0}, new byte[] {0}).at(revision);
        var result = host.engine().machine().store().range(query);
        if (!(result instanceof Outcome.Done<RangeResult>(var found))) {
            throw broken(host + " can't read revision " + revision + ": " + result);
        }
        checkKeys(
                host + " at revision " + revision,
                List.copyOf(model.at(revision).values()),
                found);
        long bytes = found.kvs().stream().mapToLong(kv -> kv.listedBytes()).sum();
        var opened = RangeCursor.open(host.engine().machine().store(), RangeSpec.of(query));
        if (!(opened instanceof Outcome.Done<RangeCursor>(var list))) {
            throw broken(host + " can't list revision " + revision + ": " + opened);
        }
        try (list) {
            list.measure(0, 0, () -> {});
        }
        check(
                list.bytes() == bytes,
                () -> host + " at revision " + revision + ": its index has a wrong size for keys of " + bytes
                        + " bytes");
    }

    static void checkKeys(String where, List<dev.cetera.api.mvccpb.KeyValue> wanted, RangeResult found) {
        check(
                found.kvs().size() == wanted.size(),
                () -> where + ": " + found.kvs().size() + " keys, not " + wanted.size());
        for (int i = 0; i < wanted.size(); i++) {
            var kv = found.kvs().get(i);
            var expected = wanted.get(i);
            check(
                    ByteString.copyFrom(kv.encoded()).equals(expected.toByteString()),
                    () -> where + ": " + kv + ", not " + expected);
        }
    }
}
