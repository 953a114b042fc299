package dev.cetera.lab.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.lab.proxy.Network;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A member: its ports, data directory, log file and, while it runs, its process. It forms a single-member cluster
/// unless it belongs to a [Cluster].
///
/// Confined to the thread that created it, except for [#close]. A shutdown hook kills the process when this JVM exits.
public final class Member implements AutoCloseable {
    /// The startup timeout. A JVM takes a few seconds on a busy two-core machine; ten times that is a hang.
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    private static final HttpClient PLAINTEXT_CLIENT =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();

    private final String name;
    private final Path dataDir;
    private final Path log;
    private final @Nullable ClusterTls clusterTls;
    private final HttpClient http;
    private final int clientPort;
    private final int peerPort;
    /// Sockets that reserve the ports until the first start.
    private final List<ServerSocket> reservedPorts;

    /// The advertised ports: either the listening ports or those of proxies in front of them.
    private int advertisedPeerPort;

    private int advertisedClientPort;

    /// Whether peers connect without TLS even if clients use it. A peer proxy must read their requests.
    private boolean plaintextPeers;

    /// The cluster flags passed at every start, in addition to the name and URLs.
    private List<String> bootstrapFlags;

    /// Volatile because the shutdown hook reads it.
    private volatile @Nullable Process process;

    /// Once set, no further process is started.
    @GuardedBy("this")
    private boolean closed;

    private @Nullable Program program;
    private boolean shutdownHookAdded;

    private Member(String name, Path dataDir, Path log, @Nullable ClusterTls clusterTls) throws IOException {
        this.name = name;
        this.dataDir = dataDir;
        this.log = log;
        this.clusterTls = clusterTls;
        this.http = clusterTls == null
                ? PLAINTEXT_CLIENT
                : HttpClient.newBuilder()
                        .connectTimeout(Duration.ofSeconds(2))
                        .sslContext(clusterTls.forHttp())
                        .build();
        this.reservedPorts = List.of(LoopbackPorts.reserve(), LoopbackPorts.reserve());
        this.clientPort = reservedPorts.getFirst().getLocalPort();
        this.peerPort = reservedPorts.getLast().getLocalPort();
        this.advertisedClientPort = clientPort;
        this.advertisedPeerPort = peerPort;
        this.bootstrapFlags = List.of("--initial-cluster=" + name + "=" + peerUrl());
    }

    /// Creates an unstarted member on free loopback ports, with its data directory and log under `root`.
    public static Member create(Path root, String name) throws IOException {
        return create(root, name, null);
    }

    /// Creates an unstarted member that uses TLS for all client and peer connections, unless `clusterTls` is null.
    public static Member create(Path root, String name, @Nullable ClusterTls clusterTls) throws IOException {
        return new Member(name, root.resolve(name + ".etcd"), root.resolve(name + ".log"), clusterTls);
    }

    /// Creates an unstarted member with the same data directory, different ports and its own log, named after `kind`.
    public Member withSameDataDir(String kind) throws IOException {
        return new Member(name, dataDir, log.resolveSibling(name + "-rival-" + kind + ".log"), clusterTls);
    }

    /// Routes peer and client traffic through proxies. Must be called before the first start. This class and
    /// [RawConnection] still connect directly.
    void routeThroughProxies(Network network) throws IOException {
        plaintextPeers = true;
        advertisedPeerPort =
                network.startPeerProxy(name, LoopbackPorts.reserve(), peerPort).listenPort();
        advertisedClientPort = network.startClientProxy(Cluster.CLIENTS, name, LoopbackPorts.reserve(), clientPort)
                .listenPort();
        bootstrapFlags = List.of("--initial-cluster=" + name + "=" + peerUrl());
    }

    /// Sets the cluster flags for all future starts.
    void setBootstrapFlags(List<String> flags) {
        this.bootstrapFlags = List.copyOf(flags);
    }

    public String name() {
        return name;
    }

    /// Returns the program that was started last.
    public Program program() {
        if (program == null) {
            throw new IllegalStateException(name + " was never started");
        }
        return program;
    }

    public Path dataDir() {
        return dataDir;
    }

    /// Returns the log file, to which every process of this member appends its output.
    public Path log() {
        return log;
    }

    /// Returns the client URL that the member advertises, which may be a proxy's.
    public String advertisedEndpoint() {
        return scheme() + advertisedClientPort;
    }

    /// Returns the client URL that the member listens on.
    public String endpoint() {
        return scheme() + clientPort;
    }

    /// Returns the advertised client port, which is the proxy's if there is one.
    public int advertisedClientPort() {
        return advertisedClientPort;
    }

    /// Returns the advertised peer URL.
    public String peerUrl() {
        return peerScheme() + advertisedPeerPort;
    }

    private String peerScheme() {
        return plaintextPeers ? "http://127.0.0.1:" : scheme();
    }

    private String scheme() {
        return clusterTls == null ? "http://127.0.0.1:" : "https://127.0.0.1:";
    }

    /// Returns the TLS configuration, or null without TLS.
    @Nullable
    ClusterTls tls() {
        return clusterTls;
    }

    public int peerPort() {
        return peerPort;
    }

    /// Returns the process ID of the running server.
    public long pid() {
        return requireProcess().pid();
    }

    /// Returns the ID of the process that was started last, or 0. Thread-safe.
    long lastPid() {
        Process current = process;
        return current == null ? 0 : current.pid();
    }

    /// Returns whether the process is running.
    public boolean isAlive() {
        Process current = process;
        return current != null && current.isAlive();
    }

    /// Omits `--initial-cluster` from all future starts, as discovery requires.
    public void omitInitialCluster() {
        bootstrapFlags = List.of();
    }

    /// Releases the reserved ports before the first start, so that connections are refused as they are for a member
    /// that is down.
    public void releasePorts() throws IOException {
        for (ServerSocket port : reservedPorts) {
            port.close();
        }
    }

    /// Starts `program` and waits until the member reports that it is healthy.
    public Member start(Program program, String... extraFlags) throws IOException, InterruptedException {
        launch(program, extraFlags);
        awaitHealthy(START_TIMEOUT);
        return this;
    }

    /// Starts the program and returns immediately.
    public void launch(Program nextProgram, String... extraFlags) throws IOException {
        Process previous = process;
        if (previous != null && previous.isAlive()) {
            throw new IllegalStateException(name + " is already running");
        }
        var command = new ArrayList<>(nextProgram.command());
        command.addAll(List.of(
                "--name=" + name,
                "--data-dir=" + dataDir,
                "--listen-client-urls=" + endpoint(),
                "--advertise-client-urls=" + scheme() + advertisedClientPort,
                "--listen-peer-urls=" + peerScheme() + peerPort,
                "--initial-advertise-peer-urls=" + peerUrl()));
        if (clusterTls != null) {
            command.addAll(clusterTls.clientFlags());
            command.addAll(plaintextPeers ? List.of() : clusterTls.peerFlags());
        }
        command.addAll(bootstrapFlags);
        command.addAll(List.of(extraFlags));
        var builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(nextProgram.environment());
        if (!shutdownHookAdded) {
            shutdownHookAdded = true;
            Runtime.getRuntime().addShutdownHook(new Thread(this::close, "end " + name));
        }
        releasePorts();
        Process started;
        synchronized (this) { // the shutdown hook either prevents the start or sees the process
            if (closed) {
                throw new IllegalStateException(name + " is closed");
            }
            started = builder.start();
            process = started;
        }
        program = nextProgram;
        started.getOutputStream().close();
    }

    /// Waits until `/health` reports healthy. If the process exits instead, fails immediately with the tail of the log.
    public void awaitHealthy(Duration timeout) {
        Process started = requireProcess();
        try {
            Await.await(name + " is healthy", timeout, () -> !started.isAlive() || isHealthy());
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "; its log ends:\n" + logTailWithThreadDump(), e);
        }
        if (!started.isAlive()) {
            throw new AssertionError(name + " ended with " + started.exitValue() + "; its log ends:\n" + logTail());
        }
    }

    /// Returns whether the member is serving and has a leader.
    public boolean isHealthy() throws IOException, InterruptedException {
        return get("/health").body().contains("true");
    }

    /// Sends a GET request to the client port.
    public HttpResponse<String> get(String path) throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(endpoint() + path))
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(Duration.ofSeconds(5))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }

    /// Sends SIGTERM and returns the exit code.
    public int terminate() throws InterruptedException {
        requireProcess().destroy();
        return awaitExit();
    }

    /// Sends SIGKILL and waits for the process to exit.
    public void kill() throws InterruptedException {
        requireProcess().destroyForcibly();
        awaitExit();
    }

    /// Suspends the process with SIGSTOP.
    public void suspend() throws IOException, InterruptedException {
        Signals.send("STOP", pid());
        // One thread takes the signal and then stops the others, which serve requests until it has been scheduled.
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        while (hasRunningThread()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException(name + " did not stop within " + STOP_TIMEOUT);
            }
            Thread.sleep(1);
        }
    }

    /// Returns false if the process has ended, and on a system without `/proc`.
    private boolean hasRunningThread() {
        var threads = Path.of("/proc/" + pid() + "/task").toFile().listFiles();
        return threads != null && Arrays.stream(threads).anyMatch(thread -> isRunning(thread.toPath()));
    }

    private static boolean isRunning(Path thread) {
        try {
            var stat = Files.readString(thread.resolve("stat"), StandardCharsets.ISO_8859_1);
            return "RSD".indexOf(stat.charAt(stat.lastIndexOf(')') + 2)) >= 0;
        } catch (IOException _) {
            return false; // it has ended
        }
    }

    /// Resumes the process with SIGCONT after [#suspend].
    public void resume() throws IOException, InterruptedException {
        Signals.send("CONT", pid());
    }

    /// Waits for the process to exit and returns its exit code.
    public int awaitExit() throws InterruptedException {
        Process exiting = requireProcess();
        if (!exiting.waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
            throw new AssertionError(name + " did not end within " + STOP_TIMEOUT + "; its log ends:\n" + logTail());
        }
        return exiting.exitValue();
    }

    /// Returns the log after the first `offset` bytes. See [#logLength].
    public String logFrom(long offset) throws IOException {
        byte[] bytes = Files.readAllBytes(log);
        return new String(bytes, (int) offset, bytes.length - (int) offset, StandardCharsets.UTF_8);
    }

    /// Returns the size of the log in bytes.
    public long logLength() throws IOException {
        return Files.size(log);
    }

    /// Returns the tail of a misbehaving server's log, then sends SIGQUIT so that a thread dump is appended to the
    /// log. Go etcd exits on that signal.
    String logTailWithThreadDump() {
        String tail = logTail();
        if (isAlive()) {
            try {
                Signals.send("QUIT", pid());
            } catch (IOException e) {
                return tail + "\n(no stacks: " + e + ")";
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return tail;
    }

    /// Returns the last lines of the log.
    public String logTail() {
        try {
            List<String> lines = Files.readAllLines(log, StandardCharsets.UTF_8);
            return String.join("\n", lines.subList(Math.max(0, lines.size() - 25), lines.size()));
        } catch (IOException e) {
            return "(" + e + ")";
        }
    }

    private Process requireProcess() {
        Process current = process;
        if (current == null) {
            throw new IllegalStateException(name + " was never started");
        }
        return current;
    }

    /// Kills the process if it is running and prevents further starts. Files are kept.
    @Override
    public synchronized void close() {
        closed = true;
        Process current = process;
        // onExit() waits by process ID, which another process may have received since this one ended.
        if (current != null && current.isAlive()) {
            current.destroyForcibly().onExit().join();
        }
        for (ServerSocket port : reservedPorts) {
            try {
                port.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
