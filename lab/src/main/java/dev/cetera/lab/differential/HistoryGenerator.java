package dev.cetera.lab.differential;

import dev.cetera.lab.differential.Script.Option;
import dev.cetera.lab.differential.Step.Action;
import dev.cetera.lab.differential.Step.Launch;
import dev.cetera.lab.differential.Step.Mode;
import dev.cetera.lab.differential.Step.Operation;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// Derives a script from a release and a seed: a bootstrap and a few life-cycle scenarios, with calls between all
/// steps.
///
/// A scenario proposes steps, and [Topology] drops those that are impossible. Not thread-safe.
final class HistoryGenerator {
    private final Release release;
    private final Values values;
    private final Release initialRelease;
    private final int initialMembers;
    private final Topology topology;
    private final CallGenerator calls;
    private final Set<Option> options = EnumSet.noneOf(Option.class);
    private final List<Step> steps = new ArrayList<>();

    private HistoryGenerator(Release release, long seed) {
        this.release = release;
        // Random's first values are similar for adjacent seeds.
        values = new Values(new Random(new SplittableRandom(seed * 10 + release.minor()).nextLong()));
        initialRelease = pickInitialRelease();
        initialMembers = values.oneOf(List.of(2, 3, 3, 3));
        topology = new Topology(initialRelease, initialMembers);
        calls = new CallGenerator(values, topology);
        // etcd 3.3 and 3.4 read such a range as open-ended.
        if (initialRelease.isAtLeast(Release.V3_5) && Math.floorMod(seed, 3) == 0) {
            options.add(Option.EXPLICIT_EMPTY_ENDS);
        }
    }

    static Script generate(Release release, long seed) {
        return new HistoryGenerator(release, seed).generate();
    }

    /// Picks the initial release. A quarter of the histories start older and reach the target release by an upgrade
    /// or a restore.
    private Release pickInitialRelease() {
        if (release.equals(Release.V3_3) || values.percentChance(75)) {
            return release;
        }
        return values.percentChance(70) ? release.previous() : new Release(values.between(3, release.minor() - 1));
    }

    private Script generate() {
        // etcd 3.3.15 retries a request with an outdated JWT forever.
        if (initialRelease.isAtLeast(Release.V3_4) && values.percentChance(20)) {
            options.add(Option.JWT);
        }
        if (calls.needsSmallQuota()) {
            options.add(Option.SMALL_QUOTA);
        }
        if (values.percentChance(40)) {
            options.add(Option.FREQUENT_SNAPSHOTS);
        }
        bootstrap();
        if (initialRelease.next().equals(release) && values.percentChance(65)) {
            upgrade();
        } else if (initialRelease.isBefore(release)) {
            restore(release);
        }
        for (int i = values.between(1, 3); i > 0; i--) {
            addRandomScenario();
        }
        return new Script(initialRelease, initialMembers, options, steps);
    }

    private void bootstrap() {
        if (initialMembers == 2 || !initialRelease.equals(release) || values.percentChance(50)) {
            add(new Launch(Mode.START, mixedServers(initialMembers, initialRelease)));
            addCalls();
            return;
        }
        // The third initial member starts late or never, so the cluster version is provisional.
        boolean allGo = values.percentChance(55);
        add(new Launch(Mode.START, allGo ? Map.of(1, goServer(), 2, goServer()) : mixedServers(2, initialRelease)));
        addCalls();
        if (values.percentChance(45)) {
            replaceProgram();
        }
        if (values.percentChance(70)) {
            start(3, allGo ? Server.CETERA : anyServer());
            addCalls();
        } else if (values.percentChance(50) && add(new Operation(Action.REMOVE, 3, randomVoter()))) {
            join();
        }
    }

    private void addRandomScenario() {
        switch (values.nextInt(16)) {
            case 0, 1, 2, 3 -> replaceProgram();
            case 4, 5, 6 -> join();
            case 7 -> remove();
            case 8, 9 -> catchUpBySnapshot();
            case 10 -> restore(topology.version());
            case 11 -> forceNewCluster();
            case 12 -> restartAll();
            case 13 -> {
                add(new Operation(Action.EXPIRE, randomVoter()));
                addCalls();
            }
            default -> {
                if (topology.version().isAtLeast(Release.V3_6)) {
                    downgrade();
                } else {
                    upgrade();
                }
            }
        }
    }

    private void replaceProgram() {
        int member = values.oneOf(topology.running());
        Server next = values.percentChance(85) ? otherImplementation(member) : topology.server(member);
        stop(member);
        if (values.percentChance(30)) {
            add(new Operation(values.percentChance(50) ? Action.DEFRAG : Action.INSPECT, member));
        }
        if (values.percentChance(50)) {
            addCalls();
        }
        restart(member, next);
        addCalls();
    }

    private void join() {
        int member = 1;
        while (member <= Topology.MAX_MEMBERS && !topology.isUnused(member)) {
            member++;
        }
        boolean learner = values.percentChance(60) && add(new Operation(Action.ADD_LEARNER, member, randomVoter()));
        if (!learner && !add(new Operation(Action.ADD_VOTER, member, randomVoter()))) {
            return;
        }
        // A repeated request within the same second yields the same member ID.
        add(calls.asRoot(AdminRequests.memberAdd(Placeholders.peerUrl(member), values.percentChance(25) == learner)));
        if (values.percentChance(35)) {
            replaceProgram();
        }
        start(member, anyServer());
        addCalls();
        if (values.percentChance(70) && add(new Operation(Action.PROMOTE, member, randomVoter()))) {
            addCalls();
        }
    }

    private void remove() {
        int member = values.oneOf(topology.members());
        if (topology.members().size() > 2 && add(new Operation(Action.REMOVE, member, randomVoter()))) {
            addCalls();
        }
        join();
    }

    private void catchUpBySnapshot() {
        int member = values.oneOf(topology.running());
        if (topology.runningVoters().size() < 3) {
            join();
            return;
        }
        options.add(Option.FREQUENT_SNAPSHOTS);
        stop(member);
        addCalls();
        if (topology.hasQuorum()) {
            add(new Operation(Action.FILL, randomVoter()));
        }
        restart(member, anyServer());
        addCalls();
    }

    private void restore(Release target) {
        int source = randomVoter();
        if (values.percentChance(25) && topology.allows(new Operation(Action.BACKUP, source))) {
            add(new Operation(Action.STOP, source));
            add(new Operation(Action.COPY_BACKEND, source));
        } else if (add(new Operation(Action.BACKUP, source))) {
            addCalls();
        } else {
            return;
        }
        add(new Launch(Mode.RESTORE, mixedServers(values.between(2, 3), target)));
        addCalls();
    }

    private void forceNewCluster() {
        int member = randomVoter();
        if (add(new Launch(Mode.FORCE_NEW_CLUSTER, Map.of(member, otherImplementation(member))))) {
            addCalls();
            join();
        }
    }

    private void restartAll() {
        var servers = new TreeMap<Integer, Server>();
        for (int member : topology.running()) {
            servers.put(member, topology.isProvisional() ? topology.server(member) : otherImplementation(member));
            add(new Operation(Action.KILL, member));
        }
        add(new Launch(Mode.START, servers));
        addCalls();
    }

    private void upgrade() {
        if (topology.isProvisional()) {
            return;
        }
        replaceGoMembers(topology.version().next());
        for (int member : topology.runningVoters()) {
            if (add(new Operation(Action.UPGRADE, member))) {
                addCalls();
            }
        }
    }

    private void downgrade() {
        if (add(new Operation(Action.DOWNGRADE, randomVoter()))) {
            addCalls();
            replaceGoMembers(topology.version());
        }
    }

    private void replaceGoMembers(Release target) {
        for (int member : topology.running()) {
            if (!topology.server(member).isCetera()) {
                add(new Operation(Action.STOP, member));
                restart(member, new Server(target));
                addCalls();
            }
        }
    }

    /// Adds calls, half of the time after a leader change.
    private void addCalls() {
        if (topology.hasQuorum()) {
            if (values.percentChance(50)) {
                add(new Operation(Action.LEAD, randomVoter()));
            }
            calls.next(values.between(25, 90)).forEach(this::add);
        }
    }

    private void stop(int member) {
        add(new Operation(values.percentChance(50) ? Action.STOP : Action.KILL, member));
    }

    private void restart(int member, Server preferred) {
        if (!start(member, preferred)) {
            start(member, topology.server(member));
        }
    }

    private boolean start(int member, Server server) {
        return add(new Launch(Mode.START, Map.of(member, server)));
    }

    private boolean add(Step step) {
        boolean allowed = topology.allows(step);
        if (allowed) {
            topology.apply(step);
            steps.add(step);
        }
        return allowed;
    }

    /// Returns programs for members 1 to `count`, with at least one Cetera and one Go member.
    private Map<Integer, Server> mixedServers(int count, Release goRelease) {
        var servers = new TreeMap<Integer, Server>();
        int cetera = values.nextInt(count);
        for (int i = 0; i < count; i++) {
            boolean isCetera = i == 0 || (i > 1 && values.percentChance(25));
            servers.put((cetera + i) % count + 1, isCetera ? Server.CETERA : new Server(goRelease));
        }
        return servers;
    }

    private int randomVoter() {
        return values.oneOf(topology.runningVoters());
    }

    private Server goServer() {
        return new Server(topology.version());
    }

    private Server anyServer() {
        return values.percentChance(50) ? Server.CETERA : goServer();
    }

    private Server otherImplementation(int member) {
        return topology.server(member).isCetera() ? goServer() : Server.CETERA;
    }
}
