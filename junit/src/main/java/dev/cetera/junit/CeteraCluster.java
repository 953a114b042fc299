package dev.cetera.junit;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.cetera.api.Refusal;
import dev.cetera.client.Client;
import dev.cetera.client.ClientBuilder;
import dev.cetera.client.CompactOption;
import dev.cetera.client.EtcdException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// An etcd cluster for a test, on free loopback ports and in a temporary directory. [CeteraTest] injects one; elsewhere
/// use [#builder] and close it.
///
/// An operation returns when it has taken effect, and throws `IllegalStateException` if that takes longer than two
/// minutes. Operations that need a leader fail at once if no majority of the members is running and connected.
///
/// Thread-safe: the operations of a cluster and of its members run one at a time.
public final class CeteraCluster implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final TemporaryDirectory directory;
    private final Network network = new Network();
    private final List<CeteraMember> members = new ArrayList<>();
    private final List<String> commonFlags = new ArrayList<>();
    private final Map<List<String>, Client> clients = new HashMap<>();
    private final Thread shutdownHook = Threads.daemon("shutdown", this::release);
    private final Server.Launcher launcher;
    private UnaryOperator<ClientBuilder> login = UnaryOperator.identity();
    private volatile boolean closed;

    /// Returns a builder for one member of the latest release.
    public static Builder builder() {
        return new Builder();
    }

    /// The settings of a cluster. Confined to one thread.
    public static final class Builder {
        private static final Pattern FLAG = Pattern.compile("(?s)--([\\w-]+)(=.*)?");

        /// Flags that would change a member's paths or ports, or prevent detecting its ready message or peer requests.
        private static final Pattern RESERVED = Pattern.compile("name|data-dir|wal-dir|config-file|listen-.*"
                + "|advertise-client-urls|initial-advertise-peer-urls|initial-cluster(-.*)?|discovery.*"
                + "|log-(level|outputs?|package-levels)");

        private int members = 1;
        private String release = "latest";
        private final List<String> flags = new ArrayList<>();
        private boolean childProcesses;

        private Builder() {}

        /// Sets the number of members: 1, 3 or 5.
        @CanIgnoreReturnValue
        public Builder members(int count) {
            if (count != 1 && count != 3 && count != 5) {
                throw new IllegalArgumentException("members is " + count + "; expected 1, 3 or 5");
            }
            members = count;
            return this;
        }

        /// Sets the etcd release: `3.3` to `3.7`, or `latest`.
        @CanIgnoreReturnValue
        public Builder release(String name) {
            release = name;
            return this;
        }

        /// Adds flags for every member, each of the form `--name=value`.
        ///
        /// @throws IllegalArgumentException for a flag that the cluster sets itself: names, directories, URLs,
        ///     the initial cluster, and the level and destination of the log
        @CanIgnoreReturnValue
        public Builder flags(String... extraFlags) {
            for (var flag : extraFlags) {
                var matcher = FLAG.matcher(flag);
                if (!matcher.matches()) {
                    throw new IllegalArgumentException("flag \"" + flag + "\" is not of the form --name=value");
                }
                if (RESERVED.matcher(matcher.group(1)).matches()) {
                    throw new IllegalArgumentException("--" + matcher.group(1) + " is managed by the test cluster");
                }
            }
            flags.addAll(List.of(extraFlags));
            return this;
        }

        /// Sets whether the members are child processes even where they could run in this JVM.
        @CanIgnoreReturnValue
        public Builder childProcesses(boolean enabled) {
            childProcesses = enabled;
            return this;
        }

        /// Starts the cluster and waits until every member is ready.
        ///
        /// @throws IllegalStateException if a member cannot start, or if this JVM is older than Java 25 and
        ///     neither a JDK 25 nor an installed Cetera is found
        public CeteraCluster start() {
            return start(Launchers.ofThisMachine(), UnaryOperator.identity());
        }

        /// Like [#start()], with a launcher that this library's tests can wrap.
        CeteraCluster start(Launchers launchers, UnaryOperator<Server.Launcher> wrapper) {
            try {
                var directory = new TemporaryDirectory();
                AutoCloseable resources = directory;
                try {
                    var launcher = wrapper.apply(launchers.select(childProcesses, directory.path()));
                    var cluster = new CeteraCluster(directory, launcher);
                    resources = cluster;
                    cluster.start(this);
                    return cluster;
                } catch (IOException | RuntimeException | Error e) {
                    closeAfter(e, resources);
                    throw e;
                }
            } catch (IOException e) {
                throw new UncheckedIOException("cannot start the cluster: " + e.getMessage(), e);
            }
        }

        private static void closeAfter(Throwable failure, AutoCloseable resources) {
            try {
                resources.close();
            } catch (Exception e) {
                failure.addSuppressed(e);
            }
        }
    }

    private CeteraCluster(TemporaryDirectory directory, Server.Launcher launcher) {
        this.directory = directory;
        this.launcher = launcher;
    }

    private synchronized void start(Builder settings) throws IOException {
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        for (int i = 0; i < settings.members; i++) {
            members.add(new CeteraMember(this, network, "m" + i, directory.path()));
        }
        var peers = members.stream().map(member -> member.name() + "=" + member.peerUrl());
        commonFlags.add("--initial-cluster=" + peers.collect(Collectors.joining(",")));
        commonFlags.add("--initial-cluster-token=" + directory.path().getFileName());
        commonFlags.add("--initial-cluster-release=" + settings.release);
        // The page cache survives a killed process, and the data need not survive the machine.
        commonFlags.add("--unsafe-no-fsync");
        commonFlags.addAll(settings.flags);
        members.forEach(CeteraMember::launch);
        awaitServing();
        try (var admin = adminClient(members.subList(0, 1))) {
            for (var listedMember : admin.cluster().listSerializable().members()) {
                members.stream()
                        .filter(member -> listedMember.peerUrls().contains(member.peerUrl()))
                        .forEach(member -> member.setId(listedMember.id()));
            }
        }
    }

    /// Returns the client URLs of all members, running or not.
    public List<String> endpoints() {
        return members.stream().map(CeteraMember::endpoint).toList();
    }

    /// Returns a client for all members, with the default settings. The cluster closes it.
    public Client client() {
        return clientOf(endpoints());
    }

    /// Returns all members, running or not.
    public List<CeteraMember> members() {
        return List.copyOf(members);
    }

    /// Returns the member at a zero-based index.
    public CeteraMember member(int index) {
        return members.get(index);
    }

    /// Waits until all members of the connected majority follow one of them, and returns it. An isolated member that
    /// still considers itself the leader is never returned.
    @CanIgnoreReturnValue
    public synchronized CeteraMember leader() {
        var majority = requireMajority();
        try (var admin = adminClient(majority)) {
            return awaitLeader(admin, majority);
        }
    }

    /// Returns the members of the connected majority other than its [leader][#leader].
    public synchronized List<CeteraMember> followers() {
        var leader = leader();
        return majority().stream().filter(member -> !member.equals(leader)).toList();
    }

    /// Transfers leadership to a member of the connected majority.
    public synchronized void moveLeader(CeteraMember target) {
        var majority = requireMajority();
        if (!majority.contains(requireMember(target))) {
            throw new IllegalStateException(target + " is not in the connected majority " + majority);
        }
        try (var admin = adminClient(majority)) {
            await(target + " has not become the leader", () -> {
                var leader = awaitLeader(admin, majority);
                if (!leader.equals(target)) {
                    transferLeadership(admin, leader, target);
                }
                return leader.equals(target);
            });
        }
    }

    private static void transferLeadership(Client admin, CeteraMember leader, CeteraMember target) {
        try {
            var unused = admin.maintenance().moveLeader(leader.directEndpoint(), target.id());
        } catch (EtcdException e) {
            // Leadership may have changed since the leader was looked up.
            if (!e.mayPass() && !e.text().equals(Refusal.NOT_LEADER.text())) {
                throw e;
            }
        }
    }

    /// Partitions the given members from all others until [#heal]. They can still reach each other, and clients can
    /// still reach them. Traffic across the partition is discarded. Each call creates another partition.
    public synchronized void partition(CeteraMember... side) {
        requireOpen();
        var names = new HashSet<String>();
        for (var member : side) {
            names.add(requireMember(member).name());
        }
        if (names.isEmpty() || names.size() == members.size()) {
            throw new IllegalArgumentException("a partition needs members on both sides, but " + names.size() + " of "
                    + members.size() + " were given; to cut off clients, use CeteraMember.disconnectClients");
        }
        network.partition(names);
    }

    /// Ends all partitions and reconnects all clients. Members that are not running stay down.
    public synchronized void heal() {
        requireOpen();
        network.heal();
        awaitServing();
    }

    /// Expires a lease immediately. etcd expires a lease by revoking it, so its keys, watchers and keep-alives are
    /// affected exactly as at the end of its TTL.
    ///
    /// @throws EtcdException if the lease does not exist
    public synchronized void expireLease(long leaseId) {
        try (var admin = adminClient(List.of(leader()))) {
            var unused = admin.lease().revoke(leaseId);
        }
    }

    /// Discards the history before the current revision, and returns that revision.
    @CanIgnoreReturnValue
    public synchronized long compact() {
        try (var admin = adminClient(List.of(leader()))) {
            long revision = admin.kv().get("revision").header().revision();
            try {
                compact(revision);
            } catch (EtcdException e) {
                if (!e.text().equals(Refusal.COMPACTED.text())) {
                    throw e;
                }
            }
            return revision;
        }
    }

    /// Discards the history before a revision. Every member of the connected majority has applied the compaction when
    /// this method returns.
    ///
    /// @throws EtcdException if the revision is in the future or already compacted
    public synchronized void compact(long revision) {
        try (var admin = adminClient(List.of(leader()))) {
            var unused = admin.kv().compact(revision, CompactOption.DEFAULTS.waitingUntilRemoved());
        }
        for (var member : majority()) {
            try (var admin = adminClient(List.of(member))) {
                // A linearizable read waits until the member has applied all that is committed.
                var unused = admin.kv().get("revision");
            }
        }
    }

    /// Sets the user for this cluster's own operations, after the test has enabled authentication. The user needs the
    /// role `root`. [#client] and [CeteraMember#client] do not log in.
    public synchronized void authenticateAs(String user, String password) {
        login = builder -> builder.login(user, password);
    }

    /// Closes the clients, kills the members and deletes their files. Idempotent. The threads that gRPC shares
    /// between clients end about two seconds later.
    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException e) {
            // The shutdown hook calls release() too.
        }
        release();
    }

    private synchronized void release() {
        if (closed) {
            return;
        }
        synchronized (clients) {
            closed = true;
            clients.values().forEach(Client::close);
        }
        try (directory;
                network) {
            members.forEach(CeteraMember::kill);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns a cached client. Uses a separate lock, so that other test threads are not blocked by a long operation.
    Client clientOf(List<String> endpoints) {
        synchronized (clients) {
            requireOpen();
            var client = clients.get(endpoints);
            if (client == null || client.isClosed()) {
                client = Client.builder().endpoints(endpoints).connect();
                clients.put(endpoints, client);
            }
            return client;
        }
    }

    Server launch(String name, List<String> memberFlags) throws IOException {
        var flags = new ArrayList<>(memberFlags);
        flags.addAll(commonFlags);
        return launcher.launch(name, flags);
    }

    void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the cluster is closed");
        }
    }

    /// Waits until the members of the connected majority, if there is one, are ready.
    void awaitServing() {
        await("the members do not serve", () -> {
            members.forEach(CeteraMember::checkStart);
            // If a start fails after the check above, the next poll reports it.
            return majority().stream().map(CeteraMember::serving).allMatch(CompletableFuture::isDone)
                    && members.stream().noneMatch(member -> member.serving().isCompletedExceptionally());
        });
    }

    /// Returns the running members of the partition that has a quorum, or an empty list if none has.
    private List<CeteraMember> majority() {
        return members.stream()
                .filter(CeteraMember::isRunning)
                .collect(Collectors.groupingBy(member -> network.partitionOf(member.name())))
                .values()
                .stream()
                .filter(side -> side.size() > members.size() / 2)
                .findAny()
                .orElse(List.of());
    }

    private List<CeteraMember> requireMajority() {
        requireOpen();
        awaitServing();
        var majority = majority();
        if (majority.isEmpty()) {
            throw new IllegalStateException(
                    "there can be no leader: no majority of the members is running and connected");
        }
        return majority;
    }

    private static CeteraMember awaitLeader(Client admin, List<CeteraMember> majority) {
        var reportedLeaders = new HashSet<Long>();
        await("no leader was elected", () -> {
            reportedLeaders.clear();
            majority.forEach(member -> reportedLeaders.add(
                    admin.maintenance().status(member.directEndpoint()).leader()));
            return reportedLeaders.size() == 1
                    && majority.stream().anyMatch(member -> reportedLeaders.contains(member.id()));
        });
        return majority.stream()
                .filter(member -> reportedLeaders.contains(member.id()))
                .findAny()
                .orElseThrow();
    }

    /// Connects to members directly, bypassing their proxies.
    private Client adminClient(List<CeteraMember> targets) {
        return login.apply(Client.builder())
                .endpoints(targets.stream().map(CeteraMember::directEndpoint).toList())
                .timeout(TIMEOUT)
                .dialTimeout(TIMEOUT)
                .connect();
    }

    private CeteraMember requireMember(CeteraMember member) {
        if (!members.contains(member)) {
            throw new IllegalArgumentException(member + " belongs to another cluster");
        }
        return member;
    }

    private static void await(String failureMessage, BooleanSupplier condition) {
        long startNanos = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (Thread.currentThread().isInterrupted()) {
                throw new IllegalStateException(failureMessage + ": interrupted");
            }
            if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                throw new IllegalStateException(failureMessage + " within " + TIMEOUT.toSeconds() + " s");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
