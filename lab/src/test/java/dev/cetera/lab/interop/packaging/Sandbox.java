package dev.cetera.lab.interop.packaging;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A throwaway copy of this machine, without the checkout, Java and Maven's repository. Needs root.
///
/// Its root is an overlay whose changes stay in memory, and it has its own processes and network. Tests can therefore
/// install packages and use etcd's default ports. Everything in it ends when it is closed, or when the test's JVM ends.
/// `/packages` holds the packages, and `/shared` is the test's directory. Confined to the test's thread.
final class Sandbox implements AutoCloseable {
    private static final String SETUP_SCRIPT = """
            set -eu
            shared=$1 packages=$2
            shift 2
            mount -t tmpfs layers "$shared/layers"
            cd "$shared/layers"
            mkdir upper work root
            mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
            cd root
            for hidden in "$@" /dev /run /tmp; do
              [ ! -d ".$hidden" ] || mount -t tmpfs hidden ".$hidden"
            done
            for device in null zero full random urandom tty; do
              touch "dev/$device" && mount --bind "/dev/$device" "dev/$device"
            done
            ln -s /proc/self/fd dev/fd
            mount -t proc proc proc
            mount --rbind /sys sys
            mkdir -p packages shared old
            mount --bind -o ro "$packages" packages
            mount --bind "$shared" shared
            pivot_root . old
            umount --lazy /old
            ip link set lo up
            echo ready
            read -r
            """;
    private static final String PATH = "PATH=/usr/sbin:/usr/bin:/sbin:/bin";

    private final Path directory;
    private final Process namespaceHolder;
    private final long initPid;
    private final List<Job> jobs = new ArrayList<>();

    Sandbox(Path directory) throws IOException, InterruptedException {
        this.directory = directory;
        Files.createDirectory(directory.resolve("layers"));
        var errorFile = directory.resolve("sandbox.err");
        var command =
                new ArrayList<>(List.of("unshare --mount --pid --net --uts --ipc --fork --kill-child".split(" ")));
        command.addAll(List.of("env", "-i", PATH, "bash", "-c", SETUP_SCRIPT, "sandbox", directory.toString()));
        command.addAll(List.of(
                Packages.directory().toString(),
                Program.repository().toString(),
                System.getProperty("java.home"),
                "/usr/lib/jvm",
                System.getProperty("user.home") + "/.m2"));
        namespaceHolder =
                new ProcessBuilder(command).redirectError(errorFile.toFile()).start();
        if (!"ready".equals(namespaceHolder.inputReader().readLine())) {
            throw new IOException("cannot create the sandbox, which needs root: " + Files.readString(errorFile));
        }
        initPid = namespaceHolder.children().findFirst().orElseThrow().pid();
    }

    /// Starts a bash script as root, with an empty environment. The first command that fails ends it.
    Job start(String script, String... arguments) throws IOException {
        var command = new ArrayList<>(List.of("nsenter", "--target", String.valueOf(initPid)));
        command.addAll(List.of("--mount --pid --net --uts --ipc --root --wd env -i".split(" ")));
        command.addAll(List.of(PATH, "bash", "-euo", "pipefail", "-c", script, "script"));
        command.addAll(List.of(arguments));
        var job = new Job(directory, command);
        jobs.add(job);
        return job;
    }

    /// Runs a script that must succeed, and returns its standard output.
    String run(String script, String... arguments) throws IOException, InterruptedException {
        return start(script, arguments).result();
    }

    /// Waits until a health endpoint of a server responds with success.
    void awaitHealthy(Job server, String url) throws IOException {
        Await.await(
                url,
                Cluster.WAIT_TIMEOUT.multipliedBy(2),
                () -> !server.isAlive()
                        || start("curl -fsS --max-time 10 \"$1\" || { sleep 0.1; false; }", url)
                                        .exitCode()
                                == 0);
        if (!server.isAlive()) {
            throw new AssertionError("the server ended:\n" + server.log());
        }
    }

    /// Kills the scripts that are still running.
    void killJobs() {
        jobs.forEach(Job::kill);
        jobs.clear();
    }

    @Override
    public void close() throws IOException {
        namespaceHolder.getOutputStream().close();
        namespaceHolder.onExit().join();
    }
}
