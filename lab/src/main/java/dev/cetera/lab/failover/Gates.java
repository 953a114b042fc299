package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Signals;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A TCP relay in front of each of some members. Connections get no response until [#open], so a client does not use
/// them yet, and does not back off either. The relays are one suspended HAProxy process. Confined to one thread.
final class Gates {
    /// In the order of the members.
    final List<Integer> ports = new ArrayList<>();

    private final Process process;

    Gates(List<Member> members, Path directory, Processes processes) throws IOException, InterruptedException {
        var config = new StringBuilder("global\n    maxconn 1000\n    nbthread 1\n");
        for (var member : members) {
            ports.add(LoopbackPorts.freePort());
            config.append("""
                    listen %s
                        bind 127.0.0.1:%d
                        maxconn 500
                        retries 0
                        timeout connect 5s
                        timeout client 1h
                        timeout server 1h
                        server member %s
                    """.formatted(
                            member.name(),
                            ports.getLast(),
                            URI.create(member.endpoint()).getAuthority()));
        }
        process = processes.start("gates", Haproxy.program(Files.writeString(directory.resolve("gates.cfg"), config)));
        ports.forEach(port -> Processes.awaitListening("a gate", port));
        Signals.send("STOP", process.pid());
    }

    void open() throws IOException, InterruptedException {
        Signals.send("CONT", process.pid());
    }
}
