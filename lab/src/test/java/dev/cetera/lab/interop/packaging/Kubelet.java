package dev.cetera.lab.interop.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.util.Objects.requireNonNull;

import com.google.gson.JsonElement;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A stand-in for the scheduler, the kubelet, volumes and DNS. It runs the one container of each pod as a process of
/// this checkout or of [another][#provideImage], restarts it, and reports its readiness and its end.
///
/// Nothing is isolated. Instead, the command and the variables are rewritten: `0.0.0.0` becomes the pod's own loopback
/// address, the chart's ports become free ones, and mount points become directories. A claim's directory is named by
/// its UID, so a new claim is empty. The processes resolve names only from a hosts file that lists the current pods.
///
/// Thread-safe. Its own thread polls the API server.
final class Kubelet implements AutoCloseable {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final Duration RESTART_DELAY = Duration.ofSeconds(3);
    private static final Duration READY_PROBE_PERIOD = Duration.ofSeconds(2);
    private static final int FAILURE_THRESHOLD = 3;

    private final ControlPlane controlPlane;
    private final Path directory;
    private final Map<String, String> baseEnvironment;
    private volatile Program program = Program.underTest();
    /// By tag.
    private final Map<String, Program> images = new HashMap<>();

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Map<String, String> ports = new HashMap<>();
    private final Map<String, String> addresses = new HashMap<>();
    /// By UID.
    private final Map<String, Pod> pods = new HashMap<>();

    private final List<String> starts = new ArrayList<>();
    private final Set<String> blockedPods = new HashSet<>();
    private final Thread thread;
    private int minReady;
    private volatile boolean closed;

    Kubelet(ControlPlane controlPlane, Path root) throws IOException {
        this.controlPlane = controlPlane;
        directory = Files.createDirectory(root.resolve("kubelet"));
        for (var port : List.of(":2379", ":2380", ":2381")) {
            try (var freePort = LoopbackPorts.reserve()) {
                ports.put(port, ":" + freePort.getLocalPort());
            }
        }
        baseEnvironment = new HashMap<>();
        baseEnvironment.put("CETERA_BUILD", "never");
        baseEnvironment.put("JAVA_HOME", System.getProperty("java.home"));
        baseEnvironment.put("HOME", directory.toString());
        baseEnvironment.put("AWS_EC2_METADATA_DISABLED", "true");
        // The cache times are those of the image's runtime.
        baseEnvironment.put(
                "JAVA_TOOL_OPTIONS",
                "-Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=1 -Djdk.net.hosts.file="
                        + directory.resolve("hosts"));
        thread = Thread.ofPlatform().name("kubelet").start(this::run);
    }

    /// Starts later containers with the JVM options of this program.
    void useOptionsOf(Program next) {
        program = next;
    }

    /// Runs the containers whose image has this tag from the checkout of `member`, as a node that has that image does.
    synchronized void provideImage(String tag, Program member) {
        images.put(tag, member);
    }

    /// Returns the URL of a pod's client port without TLS.
    synchronized String clientUrl(String pod) {
        return "http://" + address(pod) + ports.get(":2379");
    }

    /// Returns the output of all containers that have run under this pod's name.
    String output(String pod) throws IOException {
        return Files.readString(directory.resolve(pod + ".log"));
    }

    /// Returns the pod's name for each start of a container since [#resetRecords].
    synchronized List<String> starts() {
        return List.copyOf(starts);
    }

    /// Returns the lowest number of members that were ready and not terminating since [#resetRecords].
    synchronized int minReady() {
        return minReady;
    }

    synchronized void resetRecords() {
        starts.clear();
        minReady = Integer.MAX_VALUE;
    }

    /// Starts no container of this pod until [#unblock].
    synchronized void block(String pod) {
        blockedPods.add(pod);
    }

    synchronized void unblock(String pod) {
        blockedPods.remove(pod);
    }

    /// Starts a command with the addresses, mount points and variables of a pod.
    synchronized Job exec(String name, List<String> command) throws IOException, InterruptedException {
        var pod = pods.values().stream()
                .filter(candidate -> candidate.name.equals(name))
                .findFirst()
                .orElseThrow();
        var commandLine = new ArrayList<>(List.of("env", "-i"));
        pod.environment(pod.variables()).forEach((variable, value) -> commandLine.add(variable + "=" + value));
        command.stream().map(pod::rewrite).forEach(commandLine::add);
        return new Job(directory, commandLine);
    }

    private void run() {
        while (!closed) {
            try {
                sync(controlPlane.list("/api/v1/pods"));
            } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
                log("cannot synchronize the pods: " + e);
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    private synchronized void sync(List<JsonElement> objects) throws IOException, InterruptedException {
        writeHosts(objects);
        var presentUids = new HashSet<String>();
        int readyCount = 0;
        for (var object : objects) {
            var uid = Yaml.text(object, "metadata.uid");
            presentUids.add(uid);
            var pod = pods.computeIfAbsent(uid, _ -> new Pod(object));
            try {
                pod.sync(object);
            } catch (IOException e) {
                log(pod.name + ": " + e.getMessage());
            }
            if (pod.ready && Yaml.has(object, "spec.subdomain")) {
                readyCount++;
            }
        }
        minReady = Math.min(minReady, readyCount);
        pods.values().stream().filter(pod -> !presentUids.contains(pod.uid)).forEach(Pod::kill);
        pods.keySet().retainAll(presentUids);
    }

    private void writeHosts(List<JsonElement> objects) throws IOException {
        var lines = new ArrayList<>(List.of("127.0.0.1 localhost"));
        for (var pod : objects) {
            if (Yaml.has(pod, "spec.subdomain")) {
                var name = Yaml.text(pod, "metadata.name");
                var service = Yaml.text(pod, "spec.subdomain") + "." + Yaml.text(pod, "metadata.namespace")
                        + ".svc.cluster.local";
                lines.add(address(name) + " " + name + "." + service);
                // The service's name stands for the addresses from which its pods connect.
                lines.add("127.0.0.1 " + service);
            }
        }
        var tempFile = Files.write(directory.resolve("hosts.new"), lines);
        Files.move(tempFile, directory.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
    }

    private String address(String pod) {
        addresses.putIfAbsent(pod, "127.0.1." + (addresses.size() + 1));
        return String.valueOf(addresses.get(pod));
    }

    private void log(String message) {
        try {
            Files.writeString(directory.resolve("kubelet.log"), Instant.now() + " " + message + "\n", CREATE, APPEND);
        } catch (IOException _) {
            System.err.println(message);
        }
    }

    @Override
    public void close() {
        closed = true;
        try {
            thread.join();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        synchronized (this) {
            pods.values().forEach(Pod::kill);
        }
        http.shutdownNow();
    }

    /// One pod and its process. Guarded by the kubelet's monitor.
    private final class Pod {
        private final String name;
        private final String uid;
        private final String namespacePath;
        private final JsonElement spec;
        private final JsonElement container;
        /// Directories by mount point.
        private final Map<String, Path> mounts = new HashMap<>();

        private @Nullable Process process;
        private @Nullable CompletableFuture<Boolean> probe;
        private Instant nextStart = Instant.MIN;
        private Instant nextProbe = Instant.MIN;
        private int failures;
        private boolean ready;
        private boolean signalled;
        private String reportedState = "";

        Pod(JsonElement object) {
            name = Yaml.text(object, "metadata.name");
            uid = Yaml.text(object, "metadata.uid");
            namespacePath = "/api/v1/namespaces/" + Yaml.text(object, "metadata.namespace") + "/";
            spec = Yaml.get(object, "spec");
            container = Yaml.get(spec, "containers.0");
        }

        void sync(JsonElement object) throws IOException, InterruptedException {
            if (Yaml.has(object, "metadata.deletionTimestamp")) {
                terminate();
            } else if (!Yaml.has(object, "spec.nodeName")) {
                mount();
                send("POST", "/binding", "{'metadata': {'name': '" + name + "'}, 'target': {'name': 'node'}}");
            } else if (process == null) {
                if (!blockedPods.contains(name) && Instant.now().isAfter(nextStart)) {
                    start();
                }
            } else if (process.isAlive()) {
                probe();
                report("Running");
            } else if (Yaml.text(spec, "restartPolicy").equals("Never")) {
                ready = false;
                report(process.exitValue() == 0 ? "Succeeded" : "Failed");
            } else {
                log(name + " ended with " + process.exitValue());
                process = null;
                ready = false;
                nextStart = Instant.now().plus(RESTART_DELAY);
                report("Running");
            }
        }

        private void terminate() throws IOException, InterruptedException {
            ready = false;
            if (process == null || !process.isAlive()) {
                send("DELETE", "", "{'gracePeriodSeconds': 0, 'preconditions': {'uid': '" + uid + "'}}");
            } else if (!signalled) {
                signalled = true;
                process.destroy();
            }
        }

        void kill() {
            if (process != null) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly().onExit().join();
            }
        }

        /// Prepares the directories. Fails while a claim or a secret is missing.
        private void mount() throws IOException, InterruptedException {
            var sources = new HashMap<String, Path>();
            for (var volume : Yaml.list(spec, "volumes")) {
                var source = directory.resolve(name + "-" + uid).resolve(Yaml.text(volume, "name"));
                if (Yaml.has(volume, "persistentVolumeClaim")) {
                    var claim = read("persistentvolumeclaims/" + Yaml.text(volume, "persistentVolumeClaim.claimName"));
                    if (Yaml.has(claim, "metadata.deletionTimestamp")) {
                        throw new IOException("its claim is being deleted");
                    }
                    source = directory.resolve("claim-" + Yaml.text(claim, "metadata.uid"));
                }
                Files.createDirectories(source);
                if (Yaml.has(volume, "secret")) {
                    for (var entry :
                            secret(Yaml.text(volume, "secret.secretName")).entrySet()) {
                        Files.writeString(source.resolve(entry.getKey()), entry.getValue());
                    }
                }
                if (Yaml.has(volume, "configMap")) {
                    var data = Yaml.get(read("configmaps/" + Yaml.text(volume, "configMap.name")), "data");
                    for (var entry : data.getAsJsonObject().entrySet()) {
                        Files.writeString(
                                source.resolve(entry.getKey()), entry.getValue().getAsString());
                    }
                }
                sources.put(Yaml.text(volume, "name"), source);
            }
            for (var mount : Yaml.list(container, "volumeMounts")) {
                mounts.put(Yaml.text(mount, "mountPath"), sources.get(Yaml.text(mount, "name")));
            }
            // The other directories are below the real /tmp, so rewriting it would change them too.
            mounts.remove("/tmp");
        }

        private void start() throws IOException, InterruptedException {
            var variables = variables();
            var command = new ArrayList<String>();
            for (var argument : Stream.concat(
                            Yaml.listOrEmpty(container, "command").stream(),
                            Yaml.listOrEmpty(container, "args").stream())
                    .toList()) {
                command.add(rewrite(Yaml.expand(argument.getAsString(), variables)));
            }
            var builder = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(
                            directory.resolve(name + ".log").toFile()));
            builder.environment().clear();
            builder.environment().putAll(environment(variables));
            process = builder.start();
            probe = null;
            starts.add(name);
            log(name + " started");
        }

        private Program image() {
            var image = Yaml.text(container, "image");
            return images.getOrDefault(image.substring(image.lastIndexOf(':') + 1), program.withDefaultRelease());
        }

        private Path bin() {
            return requireNonNull(Path.of(image().command().getFirst()).getParent());
        }

        private Map<String, String> environment(Map<String, String> variables) {
            var environment = new HashMap<>(baseEnvironment);
            environment.put("PATH", bin() + ":/usr/bin:/bin");
            environment.putAll(image().environment());
            variables.forEach((variable, value) -> environment.put(variable, rewrite(value)));
            return environment;
        }

        /// Reads the variables anew, as a kubelet does at each start of a container.
        private Map<String, String> variables() throws IOException, InterruptedException {
            var variables = new HashMap<String, String>();
            for (var source : Yaml.listOrEmpty(container, "envFrom")) {
                variables.putAll(secret(Yaml.text(source, "secretRef.name")));
            }
            for (var variable : Yaml.listOrEmpty(container, "env")) {
                String value;
                if (Yaml.has(variable, "valueFrom.configMapKeyRef")) {
                    var reference = Yaml.get(variable, "valueFrom.configMapKeyRef");
                    value = Yaml.text(
                            read("configmaps/" + Yaml.text(reference, "name")), "data." + Yaml.text(reference, "key"));
                } else if (Yaml.has(variable, "valueFrom.secretKeyRef")) {
                    var reference = Yaml.get(variable, "valueFrom.secretKeyRef");
                    value = secret(Yaml.text(reference, "name")).getOrDefault(Yaml.text(reference, "key"), "");
                } else {
                    value = Yaml.has(variable, "valueFrom.fieldRef") ? name : Yaml.text(variable, "value");
                }
                variables.put(Yaml.text(variable, "name"), value);
            }
            return variables;
        }

        private Map<String, String> secret(String secret) throws IOException, InterruptedException {
            var entries = new HashMap<String, String>();
            Yaml.get(read("secrets/" + secret), "data")
                    .getAsJsonObject()
                    .asMap()
                    .forEach((key, value) ->
                            entries.put(key, new String(Base64.getDecoder().decode(value.getAsString()), UTF_8)));
            return entries;
        }

        String rewrite(String text) {
            var bin = bin();
            var result = text.replace("/usr/local/bin/etcd", bin + "/cetera")
                    .replace("/usr/local/bin/", bin + "/")
                    .replace("0.0.0.0", address(name));
            for (var port : ports.entrySet()) {
                result = result.replaceAll(port.getKey() + "\\b", port.getValue());
            }
            for (var mount : mounts.entrySet()) {
                result = result.replace(mount.getKey(), mount.getValue().toString());
            }
            return result;
        }

        private void probe() {
            if (!Yaml.has(container, "readinessProbe")) {
                ready = true;
            } else if (probe != null && probe.isDone()) {
                failures = probe.join() ? 0 : failures + 1;
                ready = failures == 0 || (ready && failures < FAILURE_THRESHOLD);
                probe = null;
                nextProbe = Instant.now().plus(ready ? READY_PROBE_PERIOD : Duration.ZERO);
            } else if (probe == null && Instant.now().isAfter(nextProbe)) {
                var url = rewrite("http://0.0.0.0" + Yaml.probeTarget(container, "readinessProbe"));
                var request = HttpRequest.newBuilder(URI.create(url)).timeout(Cluster.WAIT_TIMEOUT);
                probe = http.sendAsync(request.build(), HttpResponse.BodyHandlers.discarding())
                        .thenApply(response -> response.statusCode() == HttpURLConnection.HTTP_OK)
                        .exceptionally(_ -> false);
            }
        }

        private void report(String phase) throws IOException, InterruptedException {
            var state = "'phase': '" + phase + "', 'conditions': [{'type': 'Ready', 'status': '"
                    + (ready ? "True" : "False") + "'";
            if (!state.equals(reportedState)) {
                var time = Instant.ofEpochSecond(Instant.now().getEpochSecond());
                send("PATCH", "/status", "{'status': {" + state + ", 'lastTransitionTime': '" + time + "'}]}}");
                reportedState = state;
                log(name + " is " + phase + (ready ? " and ready" : ""));
            }
        }

        /// @param json with single quotes
        private void send(String method, String subresource, String json) throws IOException, InterruptedException {
            var _ = controlPlane.send(method, namespacePath + "pods/" + name + subresource, json.replace('\'', '"'));
        }

        private JsonElement read(String object) throws IOException, InterruptedException {
            return controlPlane.get(namespacePath + object).orElseThrow(() -> new IOException("waiting for " + object));
        }
    }
}
