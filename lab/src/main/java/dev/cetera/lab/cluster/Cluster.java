package dev.cetera.lab.cluster;

import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.lab.proxy.Network;
import dev.cetera.testkit.Await;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A cluster whose members are separate processes, each of which may run a different program.
///
/// Confined to the thread that created it.
public final class Cluster implements AutoCloseable {
    /// The timeout for every wait. Two cores that compile, test and run three servers can be this slow; anything
    /// longer is a hang.
    public static final Duration PATIENCE = Duration.ofSeconds(60);

    /// The name of all non-members in a [Network].
    public static final String CLIENTS = "clients";

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

    /// The deadline for a membership change, which waits for its entry on a member that may have lost its leader.
    private static final Duration MEMBERSHIP_TIMEOUT = Duration.ofSeconds(10);

    private final Path root;
    private final List<String> flags;
    private final @Nullable ClusterTls clusterTls;
    private final List<Member> members = new ArrayList<>();
    private final List<Member> removed = new ArrayList<>();
    private final Map<Member, RawConnection> connections = new HashMap<>();

    private Cluster(Path root, List<String> flags) {
        this(root, flags, null);
    }

    private Cluster(Path root, List<String> flags, @Nullable ClusterTls clusterTls) {
        this.root = root;
        this.flags = flags;
        this.clusterTls = clusterTls;
    }

    /// Creates `size` initial members m1, m2, ... under `root` without starting them. Each gets `flags` at every start.
    public static Cluster of(Path root, int size, String... flags) throws IOException {
        var cluster = new Cluster(root, List.of(flags));
        for (int i = 1; i <= size; i++) {
            cluster.members.add(Member.in(root, "m" + i));
        }
        return cluster.withInitialCluster();
    }

    /// As [#of], with TLS on all peer and client connections.
    public static Cluster encrypted(ClusterTls clusterTls, Path root, int size, String... flags) throws IOException {
        var cluster = new Cluster(root, List.of(flags), clusterTls);
        for (int i = 1; i <= size; i++) {
            cluster.members.add(Member.in(root, "m" + i, clusterTls));
        }
        return cluster.withInitialCluster();
    }

    /// As [#of], but peers and clients reach each member only through the proxies of `network`. Call [#introduce]
    /// once the members are healthy.
    public static Cluster behind(Network network, Path root, int size, List<String> flags) throws IOException {
        var cluster = new Cluster(root, flags);
        for (int i = 1; i <= size; i++) {
            Member member = Member.in(root, "m" + i);
            member.behind(network);
            cluster.members.add(member);
        }
        return cluster.withInitialCluster();
    }

    /// Registers each member's ID and name with `network`.
    public void introduce(Network network) {
        for (Member member : members) {
            eventually(member.name() + " reports its member ID", () -> {
                network.know(Long.toHexString(status(member).getHeader().getMemberId()), member.name());
                return true;
            });
        }
    }

    private Cluster withInitialCluster() {
        String all = members.stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
        members.forEach(member -> member.bootstrap(bootstrapFlags(all, "new")));
        return this;
    }

    private List<String> bootstrapFlags(String initial, String state) {
        return Stream.concat(
                        Stream.of("--initial-cluster=" + initial, "--initial-cluster-state=" + state), flags.stream())
                .toList();
    }

    /// Starts each member with the program at the same index, and returns when all are healthy.
    public Cluster start(List<Program> programs) throws IOException {
        if (programs.size() != members.size()) {
            throw new IllegalArgumentException(programs.size() + " programs for " + members.size() + " members");
        }
        for (int i = 0; i < members.size(); i++) {
            members.get(i).launch(programs.get(i));
        }
        members.forEach(member -> member.awaitHealthy(PATIENCE));
        return this;
    }

    /// Returns the TLS configuration, or null without TLS.
    public @Nullable ClusterTls tls() {
        return clusterTls;
    }

    /// Returns the current members.
    public List<Member> members() {
        return List.copyOf(members);
    }

    /// Returns the member at a zero-based index.
    public Member member(int place) {
        return members.get(place);
    }

    /// Returns the members whose process is running.
    public List<Member> running() {
        return members.stream().filter(Member::alive).toList();
    }

    public List<Member> others(Member than) {
        return members.stream().filter(member -> member != than).toList();
    }

    /// Returns a cached connection to `member`, which [#close] closes.
    public RawConnection direct(Member member) {
        return connections.computeIfAbsent(member, RawConnection::new);
    }

    /// Returns the member's local status.
    public StatusResponse status(Member member) {
        return direct(member).maintenance(CALL_TIMEOUT).status(StatusRequest.getDefaultInstance());
    }

    /// Waits until all running members report the same running leader, and returns it.
    public Member leader() {
        var found = new ArrayList<Member>();
        Await.await("all running members have one leader", PATIENCE, () -> {
            found.clear();
            var seen = new HashMap<Long, Member>();
            long leader = 0;
            boolean agreed = true;
            for (Member member : running()) {
                StatusResponse status = status(member);
                seen.put(status.getHeader().getMemberId(), member);
                agreed &= leader == 0 || leader == status.getLeader();
                leader = status.getLeader();
            }
            Member named = seen.get(leader);
            if (named != null) {
                found.add(named);
            }
            return agreed && named != null;
        });
        return found.getFirst();
    }

    /// Transfers leadership to `target` and waits until all running members agree.
    public void moveLeader(Member target) {
        Member leader = leader();
        if (leader == target) {
            return;
        }
        // The transfer fails or times out while the target is not caught up, so retry.
        eventually("leadership moves to " + target.name(), () -> {
            Member current = leader();
            if (current != target) {
                var _ = direct(current)
                        .maintenance(MEMBERSHIP_TIMEOUT)
                        .moveLeader(MoveLeaderRequest.newBuilder()
                                .setTargetID(status(target).getHeader().getMemberId())
                                .build());
            }
            return leader() == target;
        });
    }

    /// Waits until every running voter has applied the addition of a member. A joiner may fetch the member list from
    /// any of them, and exits if it is not in it.
    public void awaitListed(Member added) {
        for (Member member : running()) {
            eventually(
                    member.name() + " lists " + added.name(),
                    () -> status(member).getIsLearner() || idOf(added, member) != 0);
        }
    }

    /// Adds a member with a new name via a running member, and returns it unstarted. It joins when it is started.
    public Member add(String name, Member through) throws IOException {
        return add(Member.in(root, name, clusterTls), through, false);
    }

    /// As [#add], for a learner.
    public Member addLearner(String name, Member through) throws IOException {
        return add(Member.in(root, name, clusterTls), through, true);
    }

    /// As [#addLearner(String,Member)], for a learner that peers reach only through a proxy of `network`.
    public Member addLearner(String name, Member through, Network network) throws IOException {
        Member added = Member.in(root, name);
        added.behind(network);
        return add(added, through, true);
    }

    private Member add(Member added, Member through, boolean learner) {
        String name = added.name();
        // The request is rejected while any member has been connected for less than five seconds. An earlier attempt
        // may also have succeeded.
        eventually(name + " is added", () -> {
            if (idOf(added, through) == 0) {
                var _ = direct(through)
                        .cluster(MEMBERSHIP_TIMEOUT)
                        .memberAdd(MemberAddRequest.newBuilder()
                                .addPeerURLs(added.peerUrl())
                                .setIsLearner(learner)
                                .build());
            }
            return idOf(added, through) != 0;
        });
        awaitListed(added);
        members.add(added);
        String all = listMembers(through).stream()
                .map(member ->
                        (member.getName().isEmpty() ? nameOf(member) : member.getName()) + "=" + member.getPeerURLs(0))
                .collect(Collectors.joining(","));
        added.bootstrap(bootstrapFlags(all, "existing"));
        return added;
    }

    private String nameOf(dev.cetera.api.etcdserverpb.Member listed) {
        return members.stream()
                .filter(member -> listed.getPeerURLsList().contains(member.peerUrl()))
                .findFirst()
                .orElseThrow()
                .name();
    }

    /// Promotes a learner through a voter, and waits until the learner has applied the promotion.
    public void promote(Member learner, Member through) {
        // The request is rejected until the learner has caught up.
        eventually(learner.name() + " is promoted", () -> {
            if (status(learner).getIsLearner()) {
                var _ = direct(through)
                        .cluster(MEMBERSHIP_TIMEOUT)
                        .memberPromote(MemberPromoteRequest.newBuilder()
                                .setID(idOf(learner, through))
                                .build());
            }
            return !status(learner).getIsLearner();
        });
    }

    /// Removes `member` via another member. If its process is running, it is expected to exit by itself.
    public void remove(Member member, Member through) {
        eventually(member.name() + " is removed", () -> {
            long id = idOf(member, through);
            if (id != 0) {
                var _ = direct(through)
                        .cluster(MEMBERSHIP_TIMEOUT)
                        .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
            }
            return idOf(member, through) == 0;
        });
        members.remove(member);
        removed.add(member);
    }

    /// Returns the ID of `member` in the member list of `through`, or 0 if it is not listed.
    public long idOf(Member member, Member through) {
        return listMembers(through).stream()
                .filter(listed -> listed.getPeerURLsList().contains(member.peerUrl()))
                .mapToLong(dev.cetera.api.etcdserverpb.Member::getID)
                .findFirst()
                .orElse(0);
    }

    private List<dev.cetera.api.etcdserverpb.Member> listMembers(Member through) {
        return direct(through)
                .cluster(CALL_TIMEOUT)
                .memberList(MemberListRequest.getDefaultInstance())
                .getMembersList();
    }

    /// Waits until all running members have the same revision, keys and history.
    public StateDigest awaitSame() {
        var found = new ArrayList<StateDigest>();
        try {
            eventually("all members have the same state", () -> {
                found.clear();
                long newest = 0;
                for (Member member : running()) {
                    newest = Math.max(newest, status(member).getHeader().getRevision());
                }
                for (Member member : running()) {
                    found.add(StateDigest.of(direct(member), newest));
                }
                return StateDigest.same(found);
            });
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "; last digests of " + names(running()) + ": " + found, e);
        }
        return found.getFirst();
    }

    private static String names(List<Member> members) {
        return members.stream().map(Member::name).collect(Collectors.joining(", "));
    }

    /// Waits up to [#PATIENCE] for `condition`. A failure includes the tail of every member's log.
    public void eventually(String what, Callable<Boolean> condition) {
        try {
            Await.await(what, PATIENCE, condition);
        } catch (AssertionError e) {
            throw new AssertionError(withLogs(what, e), e);
        }
    }

    private String withLogs(String what, AssertionError e) {
        var text = new StringBuilder(what).append(" (").append(e.getMessage()).append(')');
        Throwable cause = e.getCause();
        if (cause instanceof StatusRuntimeException refusal) {
            text.append(", last error: ").append(refusal.getMessage());
        }
        for (Member member : members) {
            text.append("\n--- ").append(member.name()).append(member.alive() ? ", running" : ", ended");
            text.append(", its log ends:\n").append(member.logTailWithThreadDump());
        }
        return text.toString();
    }

    /// Kills all running members and keeps their files.
    @Override
    public void close() {
        connections.values().forEach(RawConnection::close);
        Stream.concat(members.stream(), removed.stream()).forEach(Member::close);
    }
}
