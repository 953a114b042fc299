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
    public static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);

    /// The name of all non-members in a [Network].
    public static final String CLIENTS = "clients";

    /// Includes the TLS handshake with a member that has just started, and the election that an entry may wait for.
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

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
            cluster.members.add(Member.create(root, "m" + i));
        }
        return cluster.withInitialCluster();
    }

    /// As [#of], with TLS on all peer and client connections.
    public static Cluster withTls(ClusterTls clusterTls, Path root, int size, String... flags) throws IOException {
        var cluster = new Cluster(root, List.of(flags), clusterTls);
        for (int i = 1; i <= size; i++) {
            cluster.members.add(Member.create(root, "m" + i, clusterTls));
        }
        return cluster.withInitialCluster();
    }

    /// As [#of], but peers and clients reach each member only through the proxies of `network`. Call [#registerIds]
    /// once the members are healthy.
    public static Cluster withProxies(Network network, Path root, int size, List<String> flags) throws IOException {
        return withProxies(network, root, size, flags, null);
    }

    /// As [#withProxies(Network,Path,int,List)], with TLS for clients unless `clientTls` is null.
    public static Cluster withProxies(
            Network network, Path root, int size, List<String> flags, @Nullable ClusterTls clientTls)
            throws IOException {
        var cluster = new Cluster(root, flags, clientTls);
        for (int i = 1; i <= size; i++) {
            Member member = Member.create(root, "m" + i, clientTls);
            member.routeThroughProxies(network);
            cluster.members.add(member);
        }
        return cluster.withInitialCluster();
    }

    /// Registers each member's ID and name with `network`.
    public void registerIds(Network network) {
        for (Member member : members) {
            eventually(member.name() + " reports its member ID", () -> {
                network.register(Long.toHexString(status(member).getHeader().getMemberId()), member.name());
                return true;
            });
        }
    }

    private Cluster withInitialCluster() {
        String initialCluster = members.stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
        members.forEach(member -> member.setBootstrapFlags(bootstrapFlags(initialCluster, "new")));
        return this;
    }

    private List<String> bootstrapFlags(String initialCluster, String state) {
        return Stream.concat(
                        Stream.of("--initial-cluster=" + initialCluster, "--initial-cluster-state=" + state),
                        flags.stream())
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
        members.forEach(member -> member.awaitHealthy(WAIT_TIMEOUT));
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
    public Member member(int index) {
        return members.get(index);
    }

    /// Returns the members whose process is running.
    public List<Member> running() {
        return members.stream().filter(Member::isAlive).toList();
    }

    public List<Member> membersExcept(Member excluded) {
        return members.stream().filter(member -> member != excluded).toList();
    }

    /// Returns a cached connection to `member`, which [#close] closes.
    public RawConnection connection(Member member) {
        return connections.computeIfAbsent(member, RawConnection::new);
    }

    /// Returns the member's local status.
    public StatusResponse status(Member member) {
        return connection(member).maintenance(CALL_TIMEOUT).status(StatusRequest.getDefaultInstance());
    }

    /// Waits until all running members report the same running leader, and returns it.
    public Member leader() {
        var leaders = new ArrayList<Member>();
        Await.await("all running members have one leader", WAIT_TIMEOUT, () -> {
            leaders.clear();
            var membersById = new HashMap<Long, Member>();
            long leader = 0;
            boolean agreed = true;
            for (Member member : running()) {
                StatusResponse status = status(member);
                membersById.put(status.getHeader().getMemberId(), member);
                agreed &= leader == 0 || leader == status.getLeader();
                leader = status.getLeader();
            }
            Member leaderMember = membersById.get(leader);
            if (leaderMember != null) {
                leaders.add(leaderMember);
            }
            return agreed && leaderMember != null;
        });
        return leaders.getFirst();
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
                var _ = connection(current)
                        .maintenance(CALL_TIMEOUT)
                        .moveLeader(MoveLeaderRequest.newBuilder()
                                .setTargetID(status(target).getHeader().getMemberId())
                                .build());
            }
            return leader() == target;
        });
    }

    /// Waits until every running voter has applied the addition of a member. A joiner may fetch the member list from
    /// any of them, and exits if it is not in it.
    public void awaitListed(Member newMember) {
        for (Member member : running()) {
            eventually(
                    member.name() + " lists " + newMember.name(),
                    () -> status(member).getIsLearner() || idOf(newMember, member) != 0);
        }
    }

    /// Adds a member with a new name via a running member, and returns it unstarted. It joins when it is started.
    public Member add(String name, Member via) throws IOException {
        return add(Member.create(root, name, clusterTls), via, false);
    }

    /// As [#add], for a learner.
    public Member addLearner(String name, Member via) throws IOException {
        return add(Member.create(root, name, clusterTls), via, true);
    }

    /// As [#addLearner(String,Member)], for a learner that peers reach only through a proxy of `network`.
    public Member addLearner(String name, Member via, Network network) throws IOException {
        Member newMember = Member.create(root, name, clusterTls);
        newMember.routeThroughProxies(network);
        return add(newMember, via, true);
    }

    private Member add(Member newMember, Member via, boolean isLearner) {
        String name = newMember.name();
        // The request is rejected while any member has been connected for less than five seconds. An earlier attempt
        // may also have succeeded.
        eventually(name + " is added", () -> {
            if (idOf(newMember, via) == 0) {
                var _ = connection(via)
                        .cluster(CALL_TIMEOUT)
                        .memberAdd(MemberAddRequest.newBuilder()
                                .addPeerURLs(newMember.peerUrl())
                                .setIsLearner(isLearner)
                                .build());
            }
            return idOf(newMember, via) != 0;
        });
        awaitListed(newMember);
        members.add(newMember);
        String initialCluster = listMembers(via).stream()
                .map(member ->
                        (member.getName().isEmpty() ? nameOf(member) : member.getName()) + "=" + member.getPeerURLs(0))
                .collect(Collectors.joining(","));
        newMember.setBootstrapFlags(bootstrapFlags(initialCluster, "existing"));
        return newMember;
    }

    private String nameOf(dev.cetera.api.etcdserverpb.Member listed) {
        return members.stream()
                .filter(member -> listed.getPeerURLsList().contains(member.peerUrl()))
                .findFirst()
                .orElseThrow()
                .name();
    }

    /// Promotes a learner through a voter, and waits until the learner has applied the promotion.
    public void promote(Member learner, Member via) {
        // The request is rejected until the learner has caught up.
        eventually(learner.name() + " is promoted", () -> {
            if (status(learner).getIsLearner()) {
                var _ = connection(via)
                        .cluster(CALL_TIMEOUT)
                        .memberPromote(MemberPromoteRequest.newBuilder()
                                .setID(idOf(learner, via))
                                .build());
            }
            return !status(learner).getIsLearner();
        });
    }

    /// Removes `member` via another member. If its process is running, it is expected to exit by itself.
    public void remove(Member member, Member via) {
        eventually(member.name() + " is removed", () -> {
            long id = idOf(member, via);
            if (id != 0) {
                var _ = connection(via)
                        .cluster(CALL_TIMEOUT)
                        .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
            }
            return idOf(member, via) == 0;
        });
        members.remove(member);
        removed.add(member);
    }

    /// Returns the ID of `member` in the member list of `via`, or 0 if it is not listed.
    public long idOf(Member member, Member via) {
        return listMembers(via).stream()
                .filter(listed -> listed.getPeerURLsList().contains(member.peerUrl()))
                .mapToLong(dev.cetera.api.etcdserverpb.Member::getID)
                .findFirst()
                .orElse(0);
    }

    private List<dev.cetera.api.etcdserverpb.Member> listMembers(Member via) {
        return connection(via)
                .cluster(CALL_TIMEOUT)
                .memberList(MemberListRequest.getDefaultInstance())
                .getMembersList();
    }

    /// Waits until all running members have the same revision, keys and history.
    public StateDigest awaitConvergence() {
        var digests = new ArrayList<StateDigest>();
        try {
            eventually("all members have the same state", () -> {
                digests.clear();
                long newestRevision = 0;
                for (Member member : running()) {
                    newestRevision =
                            Math.max(newestRevision, status(member).getHeader().getRevision());
                }
                for (Member member : running()) {
                    digests.add(StateDigest.of(connection(member), newestRevision));
                }
                return StateDigest.allMatch(digests);
            });
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "; last digests of " + names(running()) + ": " + digests, e);
        }
        return digests.getFirst();
    }

    private static String names(List<Member> members) {
        return members.stream().map(Member::name).collect(Collectors.joining(", "));
    }

    /// Waits up to [#WAIT_TIMEOUT] for `condition`. A failure includes the tail of every member's log.
    public void eventually(String description, Callable<Boolean> condition) {
        try {
            Await.await(description, WAIT_TIMEOUT, condition);
        } catch (AssertionError e) {
            throw new AssertionError(withLogs(description, e), e);
        }
    }

    private String withLogs(String description, AssertionError e) {
        var text = new StringBuilder(description)
                .append(" (")
                .append(e.getMessage())
                .append(')');
        Throwable cause = e.getCause();
        if (cause instanceof StatusRuntimeException statusError) {
            text.append(", last error: ").append(statusError.getMessage());
        }
        for (Member member : members) {
            text.append("\n--- ").append(member.name()).append(member.isAlive() ? ", running" : ", ended");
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
