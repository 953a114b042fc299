package dev.cetera.lab.campaign;

import static dev.cetera.lab.cluster.Cluster.CLIENTS;

import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/// Network faults between members, and between members and clients. Each fault lasts a random time and then restores
/// the links. A fault that withheld bytes then either delivers them or resets the connections, with equal probability.
///
/// Confined to the injector's thread, so that network faults overlap with process faults.
final class NetworkFaults {
    private final Network network;
    private final EventLog eventLog;
    private final List<String> members;
    private final Random random;
    private final int electionMillis;

    /// One direction of the link between two endpoints.
    private record DirectedLink(String from, String to) {}

    NetworkFaults(Network network, EventLog eventLog, List<String> members, Random random, int electionMillis) {
        this.network = network;
        this.eventLog = eventLog;
        this.members = members;
        this.random = random;
        this.electionMillis = electionMillis;
    }

    List<Fault> all() {
        var faults = new ArrayList<Fault>();
        faults.add(new Fault("responses dropped", 10, this::dropResponses));
        faults.add(new Fault("clients disconnected", 4, this::disconnectClients));
        faults.add(new Fault("client latency", 4, this::delayClients));
        if (members.size() > 1) {
            faults.add(new Fault("one isolated", 10, this::isolateMember));
            faults.add(new Fault("two partitioned", 8, this::partitionPair));
            faults.add(new Fault("one-way partition", 10, this::partitionOneWay));
            faults.add(new Fault("inbound blocked", 5, this::blockInbound));
            faults.add(new Fault("outbound blocked", 5, this::blockOutbound));
            faults.add(new Fault("peer latency", 8, this::delayPeers));
            faults.add(new Fault("throttled", 5, this::throttle));
            faults.add(new Fault("connections reset", 6, this::resetConnections));
        }
        if (members.size() > 3) {
            faults.add(new Fault("split in two", 8, this::splitInTwo));
        }
        return faults;
    }

    private void dropResponses() throws InterruptedException {
        String member = randomMember();
        eventLog.logEvent("responses of " + member + " to clients are dropped");
        network.set(member, CLIENTS, Conditions.SILENT);
        sleepUpTo(3000);
        // The requests have arrived; the reset discards their responses.
        network.reset(CLIENTS, member);
        network.set(member, CLIENTS, Conditions.HEALTHY);
    }

    private void disconnectClients() throws InterruptedException {
        String member = randomMember();
        applyTemporarily("clients cannot reach " + member, bothDirections(CLIENTS, member), Conditions.REFUSED, 3000);
    }

    private void delayClients() throws InterruptedException {
        var links = new ArrayList<DirectedLink>();
        for (String member : members) {
            links.addAll(bothDirections(CLIENTS, member));
        }
        applyTemporarily("client traffic is delayed", links, delay(300), 3000);
    }

    private void isolateMember() throws InterruptedException {
        String member = randomMember();
        applyTemporarily(member + " is isolated", linksAround(List.of(member)), silentOrRefused(), 6 * electionMillis);
    }

    private void splitInTwo() throws InterruptedException {
        var shuffled = new ArrayList<>(members);
        Collections.shuffle(shuffled, random);
        List<String> minority = shuffled.subList(0, 2);
        applyTemporarily(
                minority + " are partitioned off", linksAround(minority), silentOrRefused(), 6 * electionMillis);
    }

    private void partitionPair() throws InterruptedException {
        DirectedLink pair = randomLink();
        applyTemporarily(
                pair.from + " and " + pair.to + " are partitioned",
                bothDirections(pair.from, pair.to),
                silentOrRefused(),
                6 * electionMillis);
    }

    private void partitionOneWay() throws InterruptedException {
        DirectedLink directedLink = randomLink();
        applyTemporarily(
                "traffic is blocked from " + directedLink.from + " to " + directedLink.to,
                List.of(directedLink),
                Conditions.SILENT,
                6 * electionMillis);
    }

    private void blockInbound() throws InterruptedException {
        String member = randomMember();
        List<DirectedLink> links = linksAround(List.of(member)).stream()
                .filter(directedLink -> directedLink.to.equals(member))
                .toList();
        applyTemporarily(member + " cannot receive", links, Conditions.SILENT, 6 * electionMillis);
    }

    private void blockOutbound() throws InterruptedException {
        String member = randomMember();
        List<DirectedLink> links = linksAround(List.of(member)).stream()
                .filter(directedLink -> directedLink.from.equals(member))
                .toList();
        applyTemporarily(member + " cannot send", links, Conditions.SILENT, 6 * electionMillis);
    }

    private void delayPeers() throws InterruptedException {
        var links = new ArrayList<DirectedLink>();
        for (String member : members) {
            links.addAll(linksAround(List.of(member)));
        }
        // A round trip takes up to half an election timeout, so elections occur and sometimes succeed.
        applyTemporarily("peer traffic is delayed", links, delay(electionMillis / 4), 6 * electionMillis);
    }

    private void throttle() throws InterruptedException {
        String member = randomMember();
        long rate = 2_000L + random.nextInt(60_000);
        applyTemporarily(
                member + " gets " + rate + " bytes a second at most",
                linksAround(List.of(member)).stream()
                        .filter(directedLink -> directedLink.to.equals(member))
                        .toList(),
                Conditions.HEALTHY.withRate(rate),
                6 * electionMillis);
    }

    private void resetConnections() {
        eventLog.logEvent("connections between members are reset");
        for (String first : members) {
            for (String second : members) {
                if (first.compareTo(second) < 0 && random.nextInt(3) > 0) {
                    network.reset(first, second);
                }
            }
        }
    }

    private void applyTemporarily(String description, List<DirectedLink> links, Conditions conditions, int maxMillis)
            throws InterruptedException {
        boolean silent = conditions.state() == Conditions.LinkState.SILENT;
        eventLog.logEvent(description + (silent ? ", silently" : ""));
        links.forEach(directedLink -> network.set(directedLink.from, directedLink.to, conditions));
        sleepUpTo(maxMillis);
        if (silent && random.nextBoolean()) {
            links.forEach(directedLink -> network.reset(directedLink.from, directedLink.to));
        }
        links.forEach(directedLink -> network.set(directedLink.from, directedLink.to, Conditions.HEALTHY));
        eventLog.logEvent("healed: " + description);
    }

    private void sleepUpTo(int maxMillis) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(maxMillis));
    }

    private Conditions silentOrRefused() {
        return random.nextBoolean() ? Conditions.SILENT : Conditions.REFUSED;
    }

    private Conditions delay(int maxMillis) {
        long maxNanos = TimeUnit.MILLISECONDS.toNanos(1 + random.nextInt(maxMillis));
        return Conditions.HEALTHY.withDelay(maxNanos / 2, maxNanos / 2 + 1);
    }

    private String randomMember() {
        return members.get(random.nextInt(members.size()));
    }

    private DirectedLink randomLink() {
        int from = random.nextInt(members.size());
        int to = (from + 1 + random.nextInt(members.size() - 1)) % members.size();
        return new DirectedLink(members.get(from), members.get(to));
    }

    private static List<DirectedLink> bothDirections(String first, String second) {
        return List.of(new DirectedLink(first, second), new DirectedLink(second, first));
    }

    /// Returns all links between `inside` and the other members. Unidentified peers count as outside.
    private List<DirectedLink> linksAround(List<String> inside) {
        var links = new ArrayList<DirectedLink>();
        for (String member : inside) {
            for (String other : members) {
                if (!inside.contains(other)) {
                    links.addAll(bothDirections(member, other));
                }
            }
            links.addAll(bothDirections(Network.UNKNOWN, member));
        }
        return links;
    }
}
