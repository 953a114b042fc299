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
            mkdir -p packages shared old
            mount --bind -o ro "$packages" packages
            mount --bind "$shared" shared
            ip link set lo up
            """;
    private static final String CHANGE_ROOT = """
            pivot_root . old
            umount --lazy /old
            """;
    private static final String WAIT_SCRIPT =
            SETUP_SCRIPT + "mount --rbind /sys sys\n" + CHANGE_ROOT + "echo ready; read -r";

    /// Makes systemd process 1, in the control group `$GROUP`. None of this machine's services is enabled, and the
    /// kernel's settings are read-only.
    private static final String BOOT_SCRIPT = SETUP_SCRIPT + """
            mkdir dev/pts && mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts && ln -s pts/ptmx dev/ptmx
            mount --bind -o ro proc/sys proc/sys
            mount -t sysfs -o ro sysfs sys
            mount --bind "$GROUP" sys/fs/cgroup
            echo 0 >"$GROUP/cgroup.procs"
            """ + CHANGE_ROOT + """
            rm -rf {/etc,/lib}/systemd/system/*.wants {/etc,/lib}/systemd/system-generators /usr/sbin/policy-rc.d
            printf '%s\\n' [Unit] Wants=systemd-journald.service >/etc/systemd/system/sandbox.target
            echo ready
            exec unshare --cgroup setpriv --bounding-set=-sys_boot,-sys_module,-sys_time \
              env -i container=other /lib/systemd/systemd --unit=sandbox.target >&2
            """;

    /// Runs its arguments with a new control group, until its standard input ends.
    private static final String GROUP_SCRIPT = """
            set -eu
            export GROUP=$(findmnt --noheadings --types cgroup2 --output TARGET | sed -n 1p)/cetera-test-$$
            mkdir "$GROUP"
            "$@" &
            exec >&-
            read -r || true
            kill -KILL $! || true
            while grep -q 'populated 1' "$GROUP/cgroup.events"; do sleep 0.1; done
            find "$GROUP" -depth -type d -delete
            """;

    private static final String PATH = "PATH=/usr/sbin:/usr/bin:/sbin:/bin";

    private final Path directory;
    private final Process namespaceHolder;
    private final long initPid;
    private final List<Job> jobs = new ArrayList<>();

    /// Creates a sandbox without a service manager.
    Sandbox(Path directory) throws IOException, InterruptedException {
        this(directory, List.of(), WAIT_SCRIPT);
    }

    private Sandbox(Path directory, List<String> wrapper, String script) throws IOException, InterruptedException {
        this.directory = directory;
        Files.createDirectory(directory.resolve("layers"));
        var errorFile = directory.resolve("sandbox.err");
        var command = new ArrayList<>(List.of("env", "-i", PATH));
        command.addAll(wrapper);
        command.addAll(List.of("unshare --mount --pid --net --uts --ipc --fork --kill-child".split(" ")));
        command.addAll(List.of("bash", "-c", script, "sandbox", directory.toString()));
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
        var unshare = wrapper.isEmpty()
                ? namespaceHolder.toHandle()
                : namespaceHolder.children().findFirst().orElseThrow();
        initPid = unshare.children().findFirst().orElseThrow().pid();
    }

    /// Creates a sandbox in which systemd runs, with the journal as its only service. Needs cgroup v2.
    static Sandbox withSystemd(Path directory) throws IOException, InterruptedException {
        var sandbox = new Sandbox(directory, List.of("bash", "-c", GROUP_SCRIPT, "group"), BOOT_SCRIPT);
        var boot = "timeout 60 sh -c 'until systemctl is-active --quiet systemd-journald; do sleep 0.1; done'";
        if (sandbox.start(boot).exitCode() != 0) {
            sandbox.close();
            throw new IOException("systemd has not started: " + Files.readString(directory.resolve("sandbox.err")));
        }
        return sandbox;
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
