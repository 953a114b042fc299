package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs the same scripts with the archive's programs and with those of etcd 3.7, in unusual process environments.
@Tag("interop")
@Tag("release")
@Order(1)
class ProcessEnvironmentInteropTest {
    /// Runs `$2` in a new directory with the programs in `$1`, and prints both of its outputs and its exit code.
    private static final String RUN = """
            cd "$(mktemp -d -p /srv)"
            export PATH=$1/bin:$PATH ETCDCTL_DIAL_TIMEOUT=30s ETCDCTL_COMMAND_TIMEOUT=30s
            code=0
            timeout 100 env --default-signal bash -o pipefail -c "$2" 2>.stderr || code=$?
            sed 's/^/stderr: /' .stderr
            echo "exit $code"
            """;

    /// Defines `member NAME CLIENT-URL PEER-URL FLAG...`, which starts a member that ends with the script.
    private static final String MEMBER = """
            member() {
              etcd --name $1 --listen-client-urls $2 --advertise-client-urls $2 --listen-peer-urls $3 \
                --initial-advertise-peer-urls $3 --initial-cluster $1=$3 "${@:4}" &>$1.log &
            }
            trap '{ kill -9 $(jobs -p); wait; } 2>/dev/null' EXIT
            """;

    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static Sandbox sandbox;

    /// A script and its results. Two different results are a documented difference.
    record Case(String name, String script, String etcd, String cetera) {
        Case(String name, String script, String result) {
            this(name, script, result, result);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    @BeforeAll
    static void startMember() throws Exception {
        var bin = Files.createDirectory(SCOPE.directory().resolve("bin"));
        Files.copy(ReferencePrograms.path("etcd-3.7", "etcd"), bin.resolve("etcd"));
        for (var tool : List.of("etcdctl", "etcdutl")) {
            Files.copy(ReferencePrograms.path("etcdctl-3.7", tool), bin.resolve(tool));
        }
        sandbox = SCOPE.closing(new Sandbox(SCOPE.directory()));
        sandbox.run("""
                mkdir /opt/cetera
                tar -C /opt/cetera --strip-components=1 -xf "$1"
                mount -o remount,ro /tmp
                ip link add br-lan type veth peer name other
                ip link set br-lan up
                ip link set other up
                ip address add fe80::1/64 dev br-lan nodad
                """, Packages.inSandbox(".tar.gz"));
        sandbox.awaitHealthy(sandbox.start("/shared/bin/etcd --data-dir /srv/data"), "http://127.0.0.1:2379/health");
        sandbox.run("PATH=/shared/bin:$PATH; etcdctl put key value; seq 100000 | etcdctl put large");
    }

    /// With `count=0`, `dd` only makes its descriptor non-blocking. With small blocks, it is the slow end of a pipe.
    static List<Case> streams() {
        return List.of(
                new Case("non-blocking output", """
                        { dd oflag=nonblock count=0 status=none; etcdctl get large; } | dd ibs=16 status=none |
                          cmp - <(echo large; seq 100000; echo)
                        """, "exit 0"),
                new Case("non-blocking input", """
                        seq 50000 | dd obs=2 status=none | { dd iflag=nonblock count=0 status=none; etcdctl put slow; }
                        /shared/bin/etcdctl get slow | cmp - <(echo slow; seq 50000; echo)
                        """, "OK\nexit 0"),
                new Case("closed pipe", "etcdctl get large | head -n 1", "large\nexit 141"),
                new Case(
                        "closed input",
                        "etcdctl put key <&-",
                        "stderr: Error: put command needs 1 argument and input from stdin or 2 arguments\nexit 128"),
                new Case("closed outputs", "etcdctl get key >&- 2>&-", "exit 0"),
                new Case(
                        "full disk",
                        "etcdctl get key >/dev/full",
                        "exit 0",
                        "stderr: Error: write /dev/stdout: no space left on device\nexit 6"));
    }

    static List<Case> children() {
        return List.of(
                new Case("exit code", "etcdctl lock l -- sh -c 'exit 200'", "stderr: Error: exit status 200\nexit 200"),
                new Case(
                        "signal",
                        "etcdctl lock l -- sh -c 'kill -USR1 $$'",
                        "stderr: Error: signal: user defined signal 1\nexit 255"),
                new Case(
                        "no permission",
                        "touch file; etcdctl lock l ./file",
                        "stderr: Error: fork/exec ./file: permission denied\nexit 1"),
                new Case("descriptors and their limit", """
                        ulimit -Sn 1000
                        etcdctl lock l -- sh -c 'ls /proc/$$/fd; ulimit -n >&9' 9>&1
                        """, "0\n1\n2\n9\n1000\nexit 0"),
                new Case("variables and arguments", """
                        set -- self=a jvm=b a.b=c LC_ALL= JAVA_TOOL_OPTIONS=-bad raw=$'\\xff\\n.'
                        diff <(env "$@" etcdctl lock l env x=$'\\xfe' | sed /^ETCD_LOCK_/d | sort) \
                          <(env "$@" env x=$'\\xfe' | sort)
                        """, "exit 0"));
    }

    static List<Case> hosts() {
        return List.of(
                new Case("umask", """
                        umask 0
                        { etcdctl snapshot save s.db && etcdutl snapshot restore s.db --data-dir d; } &>log
                        stat -c %a s.db d d/member d/member/snap/db d/member/wal/*.wal
                        """, "600\n700\n700\n600\n600\nexit 0"),
                new Case("leftover part file", """
                        install -m 644 /dev/null s.db.part
                        etcdctl snapshot save s.db &>log; stat -c %a s.db
                        """, "644\nexit 0", "600\nexit 0"),
                new Case("address space", "ulimit -v 2000000; etcdctl get key", "key\nvalue\nexit 0"),
                new Case("removed directory", """
                        mkdir gone; cd gone; rmdir ../gone
                        { etcdctl get key; etcdctl snapshot save s.db || echo refused; } 2>/dev/null
                        """, "key\nvalue\nrefused\nexit 0"),
                new Case("no locale", """
                        name=$'\\xc3\\xa9' unshare -m sh -c 'mount -t tmpfs none /usr/lib/locale
                          etcdctl lock l echo $name
                          etcdctl snapshot save $name 2>&1 | grep -o "Snapshot saved\\|install the locale"'
                        """, "é\nSnapshot saved\nexit 0", "é\ninstall the locale\nexit 0"),
                new Case("copied program", """
                        cp "$(command -v etcdctl)" .; ./etcdctl get key |& grep -o 'value\\|make a link'
                        """, "value\nexit 0", "make a link\nexit 1"));
    }

    static List<Case> members() {
        return List.of(
                new Case("signals, JMX and a flight recording", MEMBER + """
                        export CETERA_JAVA_OPTS='-Dcom.sun.management.jmxremote -XX:StartFlightRecording -Djava.io.tmpdir=.'
                        member m http://127.0.0.1:3379 http://127.0.0.1:3380
                        curl -fso health --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:3379/health
                        for signal in USR1 USR2 ALRM PIPE; do kill -$signal $!; done
                        etcdctl --endpoints 127.0.0.1:3379 put key value
                        echo $! >pid
                        start-stop-daemon --stop --pidfile "$PWD/pid" --name etcd
                        wait $!
                        """, "OK\nexit 143"),
                new Case("link-local addresses", MEMBER + """
                        host=[fe80::1%25br-lan]
                        for i in 1 2; do
                          member m$i http://$host:400$i https://$host:500$i --peer-auto-tls \
                            --listen-client-urls http://[::]:400$i --listen-peer-urls https://[::]:500$i \
                            --initial-cluster m1=https://$host:5001,m2=https://$host:5002
                        done
                        curl -fso health --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:4001/health
                        etcdctl --endpoints http://$host:4001 put key value
                        """, "OK\nexit 0"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource({"streams", "children", "hosts", "members"})
    void scriptHasItsResultWithBothPrograms(Case row) throws Exception {
        assertThat(List.of(sandbox.run(RUN, "/shared", row.script()), sandbox.run(RUN, "/opt/cetera", row.script())))
                .isEqualTo(List.of(row.etcd(), row.cetera()));
    }
}
