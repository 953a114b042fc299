package dev.cetera.lab.cluster;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// ZooKeeper servers in separate processes. They have the settings of ZooKeeper's sample configuration, except that
/// they listen on loopback only and have no admin server. Confined to one thread.
public final class ZooKeeperEnsemble implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final String MAIN_CLASS = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
    private static final int PROBE_TIMEOUT_MILLIS = 3_000;
    private static final String SETTINGS = """
        tickTime=2000
        initLimit=10
        syncLimit=5
        admin.enableServer=false
        4lw.commands.whitelist=srvr
        """;

    private final Path directory;
    private final Processes processes;
    private final List<Integer> clientPorts = new ArrayList<>();
    private final List<Process> servers = new ArrayList<>();

    /// Creates an ensemble without servers, in a new directory below `parent`. [#close] deletes that directory.
    public ZooKeeperEnsemble(Path parent) throws IOException {
        directory = Files.createTempDirectory(parent, "cetera-lab-").toAbsolutePath();
        processes = new Processes(directory);
    }

    /// Returns the class path of ZooKeeper and Curator. See [ReferencePrograms].
    public static String classPath() {
        return ReferencePrograms.path("curator", "*").toString();
    }

    /// Starts `size` servers, and returns when all of them serve.
    public void start(int size) throws IOException {
        var program = Program.java(classPath(), MAIN_CLASS);
        var settings = new StringBuilder(SETTINGS);
        for (int id = 1; id <= size; id++) {
            clientPorts.add(LoopbackPorts.freePort());
            settings.append("server." + id + "=" + HOST + ":" + LoopbackPorts.freePort() + ":"
                            + LoopbackPorts.freePort())
                    .append(";" + HOST + ":" + clientPorts.getLast() + "\n");
        }
        for (int id = 1; id <= size; id++) {
            var data = Files.createDirectory(directory.resolve(name(id)));
            Files.writeString(data.resolve("myid"), Integer.toString(id));
            var file = Files.writeString(data.resolve("zoo.cfg"), settings + "dataDir=" + data + "\n");
            servers.add(processes.start(name(id), program.withFlags(file.toString())));
        }
        for (int id = 1; id <= size; id++) {
            var server = servers.get(id - 1);
            int port = clientPorts.get(id - 1);
            Await.await(name(id) + " serves", Cluster.WAIT_TIMEOUT, () -> !server.isAlive() || serves(port));
            if (!server.isAlive()) {
                throw new IOException(name(id) + " ended with " + server.exitValue() + ":\n"
                        + Files.readString(processes.logFile(name(id))));
            }
        }
    }

    private static String name(int id) {
        return "zookeeper" + id;
    }

    /// A server reports its mode once it leads or follows.
    private static boolean serves(int port) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(PROBE_TIMEOUT_MILLIS);
            socket.getOutputStream().write("srvr".getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII).contains("Mode: ");
        }
    }

    public Path directory() {
        return directory;
    }

    /// Returns the `host:port` at which each server accepts clients.
    public List<String> endpoints() {
        return clientPorts.stream().map(port -> HOST + ":" + port).toList();
    }

    public List<Long> pids() {
        return servers.stream().map(Process::pid).toList();
    }

    /// Kills the servers, and deletes their files.
    @Override
    public void close() throws IOException {
        processes.close();
        servers.forEach(server -> server.onExit().join());
        Directories.delete(directory);
    }
}
