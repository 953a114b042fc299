package dev.cetera.lab.interop.packaging;

import static dev.cetera.testkit.LoopbackPorts.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/// Runs the README's first commands in a clone of the last commit, on a minimal Debian 13 without Java or Maven.
/// It runs alone, because `bin/test` needs the cores. Needs root.
@Tag("interop")
@Tag("release")
@Isolated
class FreshDebianInteropTest {
    /// Installs the system in `$1` with this machine's package sources and CAs, and clones `$2` into it.
    private static final String BOOTSTRAP = """
            mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
            debootstrap --variant=minbase --include=ca-certificates,git trixie "$1" "$mirror"
            cp /etc/hosts "$1/etc"
            cp -RL /usr/local/share/ca-certificates "$1/usr/local/share"
            chroot "$1" update-ca-certificates
            apt-config dump | sed -n '/^Acquire::https\\?::Proxy/p' >"$1/etc/apt/apt.conf.d/proxy"
            [ ! -e ~/.m2/settings.xml ] || install -D -t "$1/root/.m2" ~/.m2/settings.xml
            git clone --no-hardlinks "$2" "$1/root/cetera"
            """;

    /// Runs the commands `$2` in the clone.
    private static final String ENTER = """
            mount --bind "$1" "$1"
            cd "$1"
            mount -t proc proc proc
            mount --rbind /sys sys
            mount --rbind /dev dev
            pivot_root . mnt
            umount --lazy /mnt
            cd /root/cetera
            env -i HOME=/root PATH=/usr/sbin:/usr/bin $(env | grep -i '^[a-z]*_proxy=') bash -ec "$2"
            """;

    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(45);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    @Timeout(value = 90, unit = TimeUnit.MINUTES)
    void aMemberServesAPutAndTheTestsPass() throws Exception {
        var _ = startInNamespace(BOOTSTRAP, Program.repository().toString()).result();
        var clientUrl = "http://127.0.0.1:" + freePort();
        var ports = "export ETCD_LISTEN_CLIENT_URLS=%1$s ETCD_ADVERTISE_CLIENT_URLS=%1$s ETCD_LISTEN_PEER_URLS=%2$s\n"
                .formatted(clientUrl, "http://127.0.0.1:" + freePort());

        var member = startInNamespace(ENTER, ports + readmeCommand("bin/cetera "));
        Await.await(
                "the member serves",
                STEP_TIMEOUT,
                () -> !member.isAlive() || member.log().contains("ready to serve client requests"));
        assertThat(member.isAlive()).as(member.log()).isTrue();
        var commands = String.join(
                "\n",
                "export ETCDCTL_ENDPOINTS=" + clientUrl,
                readmeCommand("bin/ceteractl put "),
                readmeCommand("bin/ceteractl get "));
        assertThat(startInNamespace(ENTER, commands).result()).isEqualTo("OK\ngreeting\nhello");
        member.kill();

        var tests = startInNamespace(ENTER, "bin/test");
        assertThat(tests.exitCode(STEP_TIMEOUT)).as(tests.log()).isZero();
        assertThat(tests.log()).contains("BUILD SUCCESS").doesNotContain("skipping the ");
    }

    private static String readmeCommand(String start) throws IOException {
        return Files.readAllLines(Program.repository().resolve("README.md")).stream()
                .filter(line -> line.startsWith(start))
                .findFirst()
                .orElseThrow();
    }

    /// Starts a script whose mounts and processes end with it. Its first argument is the system's directory.
    private Job startInNamespace(String script, String argument) throws IOException {
        Path root = scope.directory().resolve("debian");
        var job = new Job(
                scope.directory(),
                List.of(
                        "unshare",
                        "--mount",
                        "--pid",
                        "--fork",
                        "--kill-child",
                        "--mount-proc",
                        "bash",
                        "-ec",
                        script,
                        "script",
                        root.toString(),
                        argument));
        AutoCloseable _ = scope.closing(job::kill);
        return job;
    }
}
