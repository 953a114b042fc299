package dev.cetera.lab.differential;

import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.lab.differential.Step.Call;
import dev.cetera.lab.differential.Step.Launch;
import dev.cetera.lab.differential.Step.Operation;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Predicts members, processes and cluster version from the steps so far, and decides which steps are possible.
///
/// The generator and the replay share it, so it does no I/O. Not thread-safe; it does not change while a step runs.
final class Topology {
    static final int MAX_MEMBERS = 7;

    private static final class MemberSlot {
        final boolean isInitialMember;
        boolean learner;
        boolean running;

        /// Whether its release has ever changed without a restart.
        boolean changedOnline;

        /// Null until the first start.
        @Nullable
        Server server;

        /// The release that runs in this member's place in the all-Go cluster.
        Release referenceRelease;

        MemberSlot(boolean isInitialMember, boolean learner, Release referenceRelease) {
            this.isInitialMember = isInitialMember;
            this.learner = learner;
            this.referenceRelease = referenceRelease;
        }
    }

    private final SortedMap<Integer, MemberSlot> members = new TreeMap<>();
    private final Set<Integer> removed = new TreeSet<>();
    private final Release initialRelease;
    private Release version;
    private boolean provisional = true;
    private boolean downgrading;
    private int preferredLeader = 1;

    /// The cluster version of the last backup.
    private @Nullable Release backupVersion;

    Topology(Release release, int initialMembers) {
        initialRelease = release;
        version = release;
        for (int member = 1; member <= initialMembers; member++) {
            members.put(member, new MemberSlot(true, false, release));
        }
    }

    /// Returns the cluster version or, while it is provisional, the release of the initial members.
    Release version() {
        return version;
    }

    /// Returns whether a member has kept running while its counterpart restarted with another release.
    boolean hasChangedReleaseOnline(int member) {
        return slot(member).changedOnline;
    }

    /// Returns whether the cluster version is still 3.0 because the members have never all run at once.
    boolean isProvisional() {
        return provisional;
    }

    /// Returns whether the cluster has or had members of a release before this one.
    boolean hasRunBefore(Release release) {
        return initialRelease.isBefore(release) || version.isBefore(release);
    }

    boolean isDowngrading() {
        return downgrading;
    }

    List<Integer> members() {
        return List.copyOf(members.keySet());
    }

    List<Integer> running() {
        return select(slot -> slot.running);
    }

    List<Integer> runningVoters() {
        return select(slot -> slot.running && !slot.learner);
    }

    List<Integer> learners() {
        return select(slot -> slot.learner);
    }

    boolean isRunning(int member) {
        return running().contains(member);
    }

    boolean isInitialMember(int member) {
        return slot(member).isInitialMember;
    }

    boolean isUnused(int member) {
        return member <= MAX_MEMBERS && !members.containsKey(member) && !removed.contains(member);
    }

    boolean hasStarted(int member) {
        return members.containsKey(member) && slot(member).server != null;
    }

    boolean hasQuorum() {
        return isQuorum(runningVoters().size(), voterCount());
    }

    int leader() {
        List<Integer> candidates = runningVoters();
        return candidates.contains(preferredLeader) ? preferredLeader : candidates.getFirst();
    }

    /// Returns the program of a started member in the mixed cluster.
    Server server(int member) {
        return Objects.requireNonNull(slot(member).server);
    }

    /// Returns the program of a started member in the all-Go cluster.
    Server referenceServer(int member) {
        return new Server(slot(member).referenceRelease);
    }

    /// Returns the releases that the mixed cluster's Go members last ran.
    SortedSet<Release> goReleases() {
        var releases = new TreeSet<Release>();
        for (MemberSlot slot : members.values()) {
            if (slot.server != null && !slot.server.isCetera()) {
                releases.add(slot.referenceRelease);
            }
        }
        return releases;
    }

    /// Returns the releases of the all-Go cluster's members.
    SortedSet<Release> referenceReleases() {
        var releases = new TreeSet<Release>();
        members.values().forEach(slot -> releases.add(slot.referenceRelease));
        return releases;
    }

    boolean allows(Step step) {
        return switch (step) {
            case Call call ->
                hasQuorum()
                        && isRunning(call.member())
                        && (!(call.caller() instanceof Caller.User user)
                                || runningVoters().contains(user.issuer()))
                        && keepsTopology(call);
            case Launch launch -> allows(launch);
            case Operation operation -> allows(operation);
        };
    }

    /// Returns whether a call will be rejected or leave the topology unchanged. Only an [Operation] may change the
    /// membership, leader or version.
    private boolean keepsTopology(Call call) {
        return switch (call.request()) {
            case MemberAddRequest add ->
                add.getPeerURLsCount() == 0
                        || add.getPeerURLsList().stream()
                                .anyMatch(url -> isPeerUrlTaken(url) || Placeholders.isInvalid(url))
                        || (add.getIsLearner()
                                && version.isAtLeast(Release.V3_4)
                                && !learners().isEmpty());
            case MemberRemoveRequest remove -> !isMember(remove.getID());
            case MemberUpdateRequest update ->
                !isMember(update.getID()) || (update.getPeerURLsCount() == 1 && isPeerUrlTaken(update.getPeerURLs(0)));
            case MemberPromoteRequest promote ->
                !isMember(promote.getID())
                        || !slot((int) promote.getID()).learner
                        || !hasStarted((int) promote.getID());
            case MoveLeaderRequest move ->
                call.member() != leader()
                        || move.getTargetID() == leader()
                        || !isMember(move.getTargetID())
                        || slot((int) move.getTargetID()).learner;
            case DowngradeRequest downgrade ->
                !downgrading && downgrade.getAction() != DowngradeRequest.DowngradeAction.ENABLE;
            default -> true;
        };
    }

    private boolean allows(Launch launch) {
        Collection<Server> servers = launch.servers().values();
        int first = Collections.min(launch.servers().keySet());
        return switch (launch.mode()) {
            case START ->
                launch.servers().entrySet().stream().allMatch(entry -> canStart(entry.getKey(), entry.getValue()));
            case RESTORE ->
                backupVersion != null
                        && !restoredVersion(launch).isBefore(backupVersion)
                        && servers.stream()
                                .allMatch(server -> server.isCetera()
                                        || restoredVersion(launch).equals(server.goRelease()));
            case FORCE_NEW_CLUSTER ->
                servers.size() == 1
                        && isSteady()
                        && runningVoters().contains(first)
                        && slot(first).referenceRelease.equals(version)
                        && servers.stream().allMatch(server -> server.isCetera() || version.equals(server.goRelease()));
        };
    }

    private boolean canStart(int member, Server server) {
        MemberSlot slot = members.get(member);
        if (slot == null || slot.running) {
            return false;
        }
        boolean joins = slot.server == null && !slot.isInitialMember;
        if (joins && (downgrading || !hasQuorum())) {
            return false;
        }
        Release release = server.goRelease();
        if (release == null) {
            // While the version is provisional, a data directory does not record the release, so Cetera must learn it
            // from a Go member.
            return !provisional
                    || (slot.server == null && slot.isInitialMember)
                    || !select(other -> other.running && !Server.CETERA.equals(other.server))
                            .isEmpty()
                    || server.equals(slot.server);
        }
        boolean mayBeNewer = downgrading ? server.equals(slot.server) : !provisional;
        return release.equals(version) || (mayBeNewer && release.equals(version.next()));
    }

    private boolean allows(Operation operation) {
        int member = operation.member();
        boolean isServable = hasQuorum() && runningVoters().contains(operation.via());
        boolean canChangeMembership = isServable && !downgrading && member != operation.via();
        return switch (operation.action()) {
            case STOP, KILL -> isRunning(member);
            case LEAD, FILL, EXPIRE -> isServable;
            case ADD_VOTER ->
                canChangeMembership
                        && isUnused(member)
                        && isQuorum(runningVoters().size(), voterCount() + 1);
            case ADD_LEARNER ->
                canChangeMembership
                        && isUnused(member)
                        && version.isAtLeast(Release.V3_4)
                        && learners().isEmpty();
            case PROMOTE -> canChangeMembership && isRunning(member) && slot(member).learner;
            case REMOVE ->
                canChangeMembership
                        && members.containsKey(member)
                        && member != leader()
                        && (!runningVoters().contains(member)
                                || isQuorum(runningVoters().size() - 1, voterCount() - 1));
            case UPGRADE ->
                isServable
                        && isSteady()
                        && server(member).isCetera()
                        && goReleases().equals(Set.of(version.next()));
            case DOWNGRADE ->
                isServable
                        && isSteady()
                        && version.isAtLeast(Release.V3_6)
                        && referenceReleases().equals(Set.of(version));
            case BACKUP -> isServable && !provisional && !downgrading;
            case COPY_BACKEND -> isStopped(member) && !provisional && !downgrading;
            case DEFRAG, INSPECT -> isStopped(member);
        };
    }

    /// Applies a step that [#allows] has accepted.
    void apply(Step step) {
        switch (step) {
            case Call _ -> {}
            case Launch launch -> apply(launch);
            case Operation operation -> apply(operation);
        }
        if (running().size() == members.size()) {
            provisional = false;
            downgrading &= !referenceReleases().last().equals(version);
            if (!downgrading) {
                version = referenceReleases().first();
            }
        }
    }

    private void apply(Launch launch) {
        switch (launch.mode()) {
            case START -> {}
            case RESTORE -> {
                version = restoredVersion(launch);
                downgrading = false;
                members.clear();
                removed.clear();
                launch.servers().keySet().forEach(member -> members.put(member, new MemberSlot(true, false, version)));
            }
            case FORCE_NEW_CLUSTER -> {
                removed.addAll(members.keySet());
                removed.removeAll(launch.servers().keySet());
                members.keySet().removeAll(removed);
            }
        }
        for (Map.Entry<Integer, Server> entry : launch.servers().entrySet()) {
            MemberSlot slot = slot(entry.getKey());
            slot.server = entry.getValue();
            slot.referenceRelease = Objects.requireNonNullElse(entry.getValue().goRelease(), version);
            slot.running = true;
        }
    }

    private void apply(Operation operation) {
        int member = operation.member();
        switch (operation.action()) {
            case STOP, KILL -> slot(member).running = false;
            case LEAD -> preferredLeader = member;
            case ADD_VOTER -> members.put(member, new MemberSlot(false, false, version));
            case ADD_LEARNER -> members.put(member, new MemberSlot(false, true, version));
            case PROMOTE -> slot(member).learner = false;
            case REMOVE -> {
                members.remove(member);
                removed.add(member);
            }
            case UPGRADE -> changeVersion(version.next());
            case DOWNGRADE -> {
                downgrading = true;
                changeVersion(version.previous());
            }
            case BACKUP, COPY_BACKEND -> backupVersion = version;
            case FILL, EXPIRE, DEFRAG, INSPECT -> {}
        }
    }

    /// A Cetera member presents the cluster version, so its counterpart runs that release.
    private void changeVersion(Release target) {
        version = target;
        members.values().forEach(slot -> slot.changedOnline |= slot.server != null && slot.server.isCetera());
        for (MemberSlot slot : members.values()) {
            if (Server.CETERA.equals(slot.server)) {
                slot.referenceRelease = target;
            }
        }
    }

    private Release restoredVersion(Launch launch) {
        return launch.servers().values().stream()
                .map(Server::goRelease)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(Objects.requireNonNull(backupVersion));
    }

    private boolean isSteady() {
        return !provisional && !downgrading && running().size() == members.size();
    }

    private boolean isStopped(int member) {
        return hasStarted(member) && !isRunning(member);
    }

    private boolean isMember(long id) {
        return id > 0 && id <= MAX_MEMBERS && members.containsKey((int) id);
    }

    private boolean isPeerUrlTaken(String url) {
        return members.keySet().stream().map(Placeholders::peerUrl).anyMatch(url::equals);
    }

    private int voterCount() {
        return members.size() - learners().size();
    }

    private static boolean isQuorum(int available, int voterCount) {
        return available > voterCount / 2;
    }

    private MemberSlot slot(int member) {
        return Objects.requireNonNull(members.get(member));
    }

    private List<Integer> select(Predicate<MemberSlot> condition) {
        return members.entrySet().stream()
                .filter(entry -> condition.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }
}
