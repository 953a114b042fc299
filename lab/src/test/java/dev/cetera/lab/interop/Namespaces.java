package dev.cetera.lab.interop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Hosts in network namespaces, connected by a bridge in another one. Needs root. The namespaces have no names and no
/// link to the machine's network, and end with their processes. Confined to the test's thread.
public final class Namespaces implements AutoCloseable {
    private static final int BRIDGE = 0;

    /// For the bridge and each host, a process that keeps the namespace until its standard input is closed.
    private final List<Process> holders = new ArrayList<>();

    /// Creates hosts with the numbers from 1 to `hosts`.
    public Namespaces(int hosts) throws IOException, InterruptedException {
        createNamespace();
        ip(BRIDGE, "link add name bridge0 up type bridge");
        for (int host = 1; host <= hosts; host++) {
            long pid = createNamespace().pid();
            ip(BRIDGE, "link add name port" + host + " up type veth peer name eth0 netns " + pid);
            ip(host, "address add " + address(host) + "/24 dev eth0");
            ip(host, "link set dev eth0 up");
            ip(host, "link set dev lo up");
            connect(host);
        }
    }

    private Process createNamespace() throws IOException {
        var holder = new ProcessBuilder("unshare", "--net", "sh", "-c", "echo ready; read -r _")
                .redirectErrorStream(true)
                .start();
        var line = holder.inputReader().readLine();
        if (!"ready".equals(line)) {
            throw new IOException("cannot create a network namespace, which needs root: " + line);
        }
        holders.add(holder);
        return holder;
    }

    public static String address(int host) {
        return "192.0.2." + host;
    }

    /// Drops all packets between a host and the others, without an error at either end.
    public void isolate(int host) throws IOException, InterruptedException {
        ip(BRIDGE, "link set dev port" + host + " nomaster");
    }

    public void connect(int host) throws IOException, InterruptedException {
        ip(BRIDGE, "link set dev port" + host + " master bridge0");
    }

    /// Prepares a command that runs on a host, with both outputs merged.
    public ProcessBuilder commandOn(int host, List<String> command) {
        var fullCommand = new ArrayList<>(List.of(
                "nsenter", "--net", "--target", String.valueOf(holders.get(host).pid())));
        fullCommand.addAll(command);
        return new ProcessBuilder(fullCommand).redirectErrorStream(true);
    }

    /// Runs a command, and returns its output.
    ///
    /// @throws IOException if it fails
    public static String run(ProcessBuilder command) throws IOException, InterruptedException {
        var process = command.start();
        try (var out = process.getInputStream()) {
            var output = new String(out.readAllBytes(), UTF_8);
            if (process.waitFor() != 0) {
                throw new IOException(command.command() + " ended with " + process.exitValue() + ": " + output);
            }
            return output;
        }
    }

    private void ip(int host, String arguments) throws IOException, InterruptedException {
        var _ = run(commandOn(host, List.of(("ip " + arguments).split(" "))));
    }

    @Override
    public void close() throws IOException {
        for (var holder : holders) {
            holder.getOutputStream().close();
            holder.onExit().join();
        }
    }
}
