package dev.cetera.lab.sim;

import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.v2.V2Store;
import java.util.List;
import java.util.Random;

/// Simulates v2 API clients. Only etcd members serve that API, but they forward its requests to the leader and all
/// members apply them. The clients put files with short TTLs and delete directories recursively. Although each member
/// has its own clock, all must have the same tree after the same entry. Confined to the simulation thread.
final class V2Clients {
    private static final int PAUSE_MILLIS = 600;
    private static final int MOST_TTL_MILLIS = 3_000;
    private static final int DIRECTORIES = 3;
    private static final int FILES = 4;

    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final List<Host> hosts;

    /// @param hosts all there are, also later
    V2Clients(EventQueue eventQueue, Trace trace, Random random, List<Host> hosts) {
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.hosts = hosts;
    }

    /// Asks for one thing after the other.
    ///
    /// @param end in true time
    void askUntil(long end) {
        eventQueue.in((1 + random.nextInt(PAUSE_MILLIS)) * EventQueue.MILLISECOND, () -> {
            if (eventQueue.now() < end) {
                hosts.stream()
                        .filter(Host::leads)
                        .findFirst()
                        .ifPresent(leader -> leader.soon(leader.life(), 0, () -> ask(leader)));
                askUntil(end);
            }
        });
    }

    private void ask(Host leader) {
        var directory = V2Store.KEYS + "/" + (char) ('a' + random.nextInt(DIRECTORIES));
        long id = 1 + random.nextLong(1L << 60);
        boolean deletes = random.nextInt(4) == 0;
        var request = deletes
                ? V2Store.request(id, "DELETE").setPath(directory).setDir(true).setRecursive(true)
                : V2Store.request(id, "PUT")
                        .setPath(directory + "/" + random.nextInt(FILES))
                        .setVal("v")
                        .setExpiration(
                                leader.clock.unixNanos() + random.nextInt(MOST_TTL_MILLIS) * EventQueue.MILLISECOND);
        trace.add(leader.name, "is passed on", request.getMethod(), request.getPath());
        passOn(leader, request.build());
    }

    /// Has a leader propose what another member was asked for.
    static void passOn(Host leader, Request request) {
        var payload = new Message.Payload(EntryType.NORMAL, request.toByteArray());
        var _ = leader.engine().receive(new Message.Propose(leader.memberId(), leader.memberId(), List.of(payload)));
    }
}
