package dev.cetera.node.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.bootstrap.FormerCluster;
import dev.cetera.node.bootstrap.FormerMembers;
import dev.cetera.node.bootstrap.SoleStart;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient.ClusterView;
import dev.cetera.raft.Role;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Keeps the members of an earlier cluster with the same IDs away from raft, which would take the entries of the two
/// histories for equal, because their terms and indexes are.
///
/// It concerns an only voter, and a member with a [SoleStart]. A caller that such a member does not list is admitted if
/// it lists or has removed one of that member's peers: the member only lags then. Members that are added get new IDs,
/// so two histories have no other one in common.
///
/// Thread-safe; no method blocks.
final class UnlistedCallers {
    private static final int MAX_CALLERS = 64;
    private static final Log LOG = Log.of("etcdserver");

    private final MemberState state;
    private final NodeEnvironment environment;
    private final Disk disk;
    private final FormerMembers formerMembers;
    private final Consumer<Throwable> onFatalError;
    private final FormerCluster formerCluster;
    private final @Nullable SoleStart soleStart;
    private final Set<Long> admitted = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isStopping = new AtomicBoolean();

    /// When the list of each caller was last requested.
    @GuardedBy("this")
    private final Map<Long, Long> queryNanos = new HashMap<>();

    UnlistedCallers(
            MemberState state,
            NodeEnvironment environment,
            Disk disk,
            FormerMembers formerMembers,
            Consumer<Throwable> onFatalError)
            throws IOException {
        this.state = state;
        this.environment = environment;
        this.disk = disk;
        this.formerMembers = formerMembers;
        this.onFatalError = onFatalError;
        this.formerCluster = new FormerCluster(environment.peers(), state.clusterId(), state.memberId());
        this.soleStart = SoleStart.read(disk, state.config().memberDir());
    }

    /// Returns whether a peer's messages may reach raft, and otherwise finds out who it is.
    boolean admits(long caller) {
        var membership = state.membership();
        if (membership.member(caller) != null
                || caller == 0
                || membership.isRemoved(caller) // it is notified of that instead
                || !applies(membership)
                || admitted.contains(caller)) {
            return true;
        }
        var urls = environment.transport().knownRemotes().stream()
                .filter(remote -> remote.id() == caller)
                .flatMap(remote -> remote.peerUrls().stream())
                .toList();
        if (!urls.isEmpty() && beginQuery(caller)) {
            var _ = formerCluster
                    .viewOf(urls)
                    .thenAccept(view -> view.ifPresent(found -> onMemberList(caller, urls, found)));
        }
        return false;
    }

    /// A member with an incomplete log replays old member lists, and [dev.cetera.node.raft.VoteGuard] protects it.
    private boolean applies(Membership membership) {
        return state.health().logStatus().isComplete()
                && membership.member(state.memberId()) != null
                && (soleStart != null || isOnlyVoter(membership));
    }

    private boolean isOnlyVoter(Membership membership) {
        return membership.voters().stream().allMatch(voter -> voter.id() == state.memberId());
    }

    /// Allows one query of a caller in an election timeout.
    private synchronized boolean beginQuery(long caller) {
        long now = environment.time().nanos();
        queryNanos.values().removeIf(nanos -> now - nanos >= state.config().electionNanos());
        return queryNanos.size() < MAX_CALLERS && queryNanos.putIfAbsent(caller, now) == null;
    }

    private void onMemberList(long caller, List<String> urls, ClusterView view) {
        var listed = view.members().stream().map(Member::id).toList();
        var others = otherIds(state.membership());
        var isOfThisHistory = others.stream().anyMatch(listed::contains)
                ? CompletableFuture.completedFuture(true)
                : formerCluster.hasRemovedAny(urls, others);
        var _ = isOfThisHistory.thenAccept(isAdmitted -> {
            if (!isAdmitted && others.equals(otherIds(state.membership()))) {
                onOtherHistory(caller, urls, view);
            } else if (isAdmitted && admitted.size() < MAX_CALLERS) {
                admitted.add(caller);
            }
        });
    }

    private List<Long> otherIds(Membership membership) {
        return membership.ids().stream().filter(id -> id != state.memberId()).toList();
    }

    private void onOtherHistory(long caller, List<String> urls, ClusterView view) {
        // Either list may be an old one that its member replays.
        if (view.members().stream().noneMatch(member -> member.id() == caller)
                || !formerCluster.hasRunIn(view)
                || isReplaying(state.membership())) {
            return;
        }
        if (formerMembers.onSplit(caller, environment.time().nanos())) {
            LOG.error("member " + MemberId.text(caller) + " at " + Log.sanitize(String.join(",", urls))
                    + " belongs to a second cluster with this ID, in which this member has run too. Its messages are"
                    + " ignored. If that cluster was given up, stop its members. If it has the right data, "
                    + rejoinSteps() + ". If it has no quorum without this member, stop this one, and first run"
                    + " 'ceteractl cluster recover' there");
        }
        if (yields()) {
            var _ = formerCluster.hasQuorum(view).thenAccept(hasQuorum -> {
                if (hasQuorum && yields() && isStopping.compareAndSet(false, true)) {
                    environment.readExecutor().execute(() -> stop(view));
                }
            });
        }
    }

    /// An only voter may have committed more than it has stored as committed.
    private boolean isReplaying(Membership membership) {
        var status = state.status();
        return isOnlyVoter(membership)
                ? status.role() != Role.LEADER || state.appliedTerm() != status.term()
                : state.appliedIndex() < status.commit();
    }

    private boolean yields() {
        var membership = state.membership();
        return soleStart != null
                && soleStart.yields(environment.time().unixNanos())
                && membership.members().size() == 1
                && membership.removed().isEmpty();
    }

    private void stop(ClusterView view) {
        var others = view.members().stream()
                .filter(member -> member.id() != state.memberId())
                .flatMap(member -> member.peerUrls().stream())
                .collect(Collectors.joining(","));
        var refusal = "member " + MemberId.text(state.memberId()) + " has lost its data, and has bootstrapped a second"
                + " cluster beside the one that runs at " + Log.sanitize(others) + "; to return to that one, "
                + rejoinSteps() + ". The directory has the writes since the bootstrap. To keep the new cluster instead,"
                + " start once with --force-new-cluster";
        try {
            new SoleStart(0, refusal).write(disk, state.config().memberDir());
        } catch (IOException e) {
            LOG.error("cannot record the second cluster for the next start (" + IoErrors.describe(e) + ")");
        }
        onFatalError.accept(new StartException(refusal));
    }

    private String rejoinSteps() {
        var config = state.config();
        return "set --initial-cluster-state=existing, move " + config.memberDir()
                + (config.walDir() == null ? "" : " and " + config.effectiveWalDir())
                + " aside, run 'member remove " + MemberId.text(state.memberId()) + "' and 'member add' in that"
                + " cluster, and start with the settings that it prints";
    }
}
