package dev.cetera.lab.sim.wipe;

import dev.cetera.cluster.Member;
import dev.cetera.config.Clustering;
import dev.cetera.config.Retention;
import dev.cetera.config.Settings;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.SimLimits;
import dev.cetera.lab.sim.network.Network;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.raft.Message;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The processes of a [WipeSimulation], with their time, randomness and network. It checks that a term has one leader,
/// and decides which disks may be lost. Confined to the simulation thread.
final class WipeCluster implements Network.Tap {
    /// How the cluster begins.
    enum Origin {
        /// All members bootstrap together.
        BOOTSTRAP,
        /// All members are restored from one snapshot.
        RESTORE,
        /// One member bootstraps, and the others are added to it.
        SOLE_MEMBER
    }

    final Origin origin;
    final EventQueue eventQueue = new EventQueue();
    final Report.Counts counts = new Report.Counts();
    final List<WipeProcess> processes = new ArrayList<>();
    final Random random;
    final Version release;
    final Trace trace;
    final SimLimits limits;
    final Network network;

    private final int initialSize;
    private final Map<Long, Long> leaderByTerm = new HashMap<>();

    /// The member list at the highest index that any member has applied.
    private List<Member> members = List.of();

    private long membersIndex;
    private Consumer<WipeProcess> electionListener = _ -> {};
    private boolean leaderRemembersLostLog;

    WipeCluster(long seed, int size, Trace.Reader reader) {
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.origin = oneIn(2) ? Origin.BOOTSTRAP : oneIn(2) ? Origin.RESTORE : Origin.SOLE_MEMBER;
        this.initialSize = origin == Origin.SOLE_MEMBER ? 1 : size;
        this.release = Releases.ALL.get(Math.floorMod(seed, Releases.ALL.size()));
        this.trace = new Trace(eventQueue, reader);
        this.limits = SimLimits.random(childRandom());
        this.network = new Network(eventQueue, trace, childRandom(), this);
        for (int i = 0; i < initialSize; i++) {
            var _ = addProcess();
        }
    }

    WipeProcess addProcess() {
        var process = new WipeProcess(this, "m" + (processes.size() + 1), processes.size() < initialSize);
        processes.add(process);
        network.add(process.host);
        return process;
    }

    // Time and randomness

    long now() {
        return eventQueue.now();
    }

    Random childRandom() {
        return new Random(random.nextLong());
    }

    boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }

    /// Returns a random duration below `millis`, in nanoseconds.
    long within(int millis) {
        return random.nextInt(millis) * EventQueue.MILLISECOND;
    }

    <T> T pickRandom(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /// Counts and traces an event.
    void record(Object subject, String event) {
        trace.add(subject.toString(), "*", event);
        counts.add("wipe", event, 1);
    }

    // Flags

    String initialCluster() {
        return format(IntStream.rangeClosed(1, initialSize).mapToObj(number -> "m" + number));
    }

    String currentCluster() {
        return format(currentProcesses().stream().map(WipeProcess::toString));
    }

    private static String format(Stream<String> names) {
        return names.map(name -> name + "=" + Host.peerUrl(name)).collect(Collectors.joining(","));
    }

    MemberConfig config(String name, String clientUrl, String initialCluster, Clustering clustering) {
        return new MemberConfig(
                name,
                Host.DATA,
                null,
                List.of(clientUrl),
                List.of(Host.peerUrl(name)),
                initialCluster,
                "simulated",
                Host.TICK_MILLIS,
                Host.ELECTION_TICKS,
                true,
                limits.snapshotCount(),
                1,
                1,
                0,
                1_500_000,
                clustering.withPreVote(limits.preVote()),
                Retention.ALL,
                SimLimits.SHRINK_POLICY,
                Settings.DEFAULTS.with("initial-cluster-release", release.shortText()));
    }

    // Observable state

    List<Host> hosts() {
        return processes.stream().map(process -> process.host).toList();
    }

    List<Member> members() {
        return members;
    }

    /// Returns the processes of the current members.
    List<WipeProcess> currentProcesses() {
        return members.isEmpty()
                ? processes.subList(0, initialSize)
                : processes.stream()
                        .filter(process -> members.stream().anyMatch(process::is))
                        .toList();
    }

    List<WipeProcess> shuffledProcesses() {
        var shuffled = new ArrayList<>(currentProcesses());
        Collections.shuffle(shuffled, random);
        return shuffled;
    }

    Optional<WipeProcess> leader() {
        return processes.stream()
                .filter(process -> process.host.isLeader() && !process.isSecondCluster())
                .max(Comparator.comparingLong(
                        process -> process.host.state().status().term()));
    }

    void onApplied(long index, List<Member> applied) {
        if (index > membersIndex) {
            membersIndex = index;
            members = applied;
        }
    }

    void onElection(Consumer<WipeProcess> listener) {
        electionListener = listener;
    }

    void onLeading(WipeProcess leader) {
        long term = leader.host.state().status().term();
        var previous = leaderByTerm.putIfAbsent(term, leader.host.memberId());
        ReferenceLog.check(
                previous == null || previous == leader.host.memberId(),
                () -> leader + " is the second leader of term " + term);
        if (previous == null) {
            leader.onCounted();
            leaderRemembersLostLog = false;
            electionListener.accept(leader);
        }
    }

    void onLostLog() {
        leaderRemembersLostLog = true;
    }

    /// Returns whether an emptied member has exited since the last election. It catches up only with the next leader.
    boolean leaderRemembersLostLog() {
        return leaderRemembersLostLog;
    }

    @Override
    public Message onSend(Host from, Message message) {
        if (message instanceof Message.AppendAccepted
                || (message instanceof Message.VoteReply reply
                        && reply.granted()
                        && reply.kind() == Message.VoteKind.VOTE)) {
            processes.get(hosts().indexOf(from)).onCounted();
        }
        return message;
    }

    // Wipes

    /// Returns whether the loss of a disk must lose no write, and leave a cluster that repairs itself. That holds if
    /// the member has never counted towards a quorum, or if all of this holds:
    ///
    /// - Every other member with a leader's entries lists its client URLs, or does not list it at all.
    /// - The initial members without such entries are no quorum, or they would bootstrap the cluster again. An only
    ///   initial member may, if the others are a quorum that stops it.
    /// - In every member list, the others with their data are a quorum, or there is one other voter in all lists.
    boolean mayWipe(WipeProcess victim) {
        if (victim.host.isPermanentlyStopped()) {
            return false;
        }
        if (!victim.hasCounted() || (victim.isEmptied() && !victim.hasLog())) {
            return true;
        }
        var witnesses = processes.stream()
                .filter(other -> other != victim && other.hasLog() && !other.host.isPermanentlyStopped())
                .toList();
        long blankInitial = processes.subList(0, initialSize).stream()
                .filter(other -> other == victim || !other.hasLog())
                .count();
        var lists = Stream.concat(Stream.of(members), witnesses.stream().map(WipeProcess::members))
                .map(this::votersOf)
                .distinct()
                .toList();
        boolean mayBootstrapAlone = initialSize == 1 && victim == processes.getFirst();
        return !witnesses.isEmpty()
                && witnesses.stream()
                        .allMatch(other -> other.durablyLists(victim.host.memberId())
                                || (!other.members().isEmpty()
                                        && other.members().stream().noneMatch(victim::is)
                                        && other.members().stream().anyMatch(Member::hasRun)))
                && (initialSize == 1 || 2 * blankInitial <= initialSize)
                && lists.stream().allMatch(voters -> {
                    long intact = voters.stream()
                            .filter(voter -> voter != victim && !voter.isEmptied() && voter.hasLog())
                            .count();
                    return 2 * intact > voters.size()
                            || (!mayBootstrapAlone && lists.size() == 1 && voters.size() == 2 && intact == 1);
                });
    }

    private List<WipeProcess> votersOf(List<Member> list) {
        return processes.stream()
                .filter(process -> list.stream().anyMatch(member -> process.is(member) && !member.learner()))
                .toList();
    }
}
