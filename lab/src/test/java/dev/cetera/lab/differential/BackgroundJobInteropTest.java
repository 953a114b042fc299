package dev.cetera.lab.differential;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.cluster.Signals;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Which programs end on SIGINT if they start with it ignored, as a script's background job does, with Go's as the
/// control. [UnusualUseInteropTest] covers the member and `lock`.
@Tag("interop")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BackgroundJobInteropTest {
    private static final int ENDED_BY_SIGTERM = 143;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Member member;
    private Client client;

    @BeforeAll
    void start() throws Exception {
        member = scope.closing(Member.create(scope.directory(), "m1"))
                .start(Program.etcd("3.5"), "--enable-v2", "--heartbeat-interval=30", "--election-timeout=300");
        client = scope.closing(Client.connect(member.endpoint()));
        client.kv().put("job/1", "running");
        assertThat(launch(ctl("go", 2), "set job running").waitFor()).isZero();
    }

    @ParameterizedTest
    @Variants(
            eachChange = "cetera, gateway",
            daily = {"cetera, grpc-proxy", "etcd-3.7, gateway", "etcd-3.7, grpc-proxy"})
    void theGatewayAndTheGrpcProxyServeOn(String name, String command) throws Exception {
        int port = freePort();
        var proxy = launchAndAwaitReady(
                server(name),
                command + " start --endpoints=127.0.0.1:" + member.advertisedClientPort() + " --listen-addr=127.0.0.1:"
                        + port);
        Signals.send("INT", proxy.pid());
        try (var proxied = Client.connect("127.0.0.1:" + port)) {
            assertThat(proxied.kv().within(Duration.ofSeconds(30)).get("job/1").count())
                    .isOne();
        }
        assertEndsOnlyOnSigterm(proxy);
    }

    @ParameterizedTest
    @Tag("release")
    @ValueSource(strings = {"cetera", "etcd-3.5"})
    void theV2ProxyEnds(String name) throws Exception {
        int port = freePort();
        var proxy = launchAndAwaitReady(
                server(name),
                "--proxy=on --data-dir=" + name + " --listen-client-urls=http://127.0.0.1:" + port
                        + " --initial-cluster=m1=" + member.peerUrl());
        Signals.send("INT", proxy.pid());
        assertThat(proxy.onExit()).succeedsWithin(WAIT_TIMEOUT);
    }

    @ParameterizedTest
    @Variants(
            eachChange = {"cetera, 3, elect --listen job", "cetera, 2, watch --forever --after-index=1 job"},
            daily = {
                "cetera, 2, exec-watch --after-index=1 echo running job",
                "cetera, 2, cluster-health --forever",
                "go, 3, elect --listen job",
                "go, 2, watch --forever --after-index=1 job",
                "go, 2, exec-watch --after-index=1 echo running job",
                "go, 2, cluster-health --forever"
            })
    void aCommandThatHandlesSigintEnds(String name, int api, String arguments) throws Exception {
        var command = launchAndAwaitOutput(ctl(name, api), arguments);
        Signals.send("INT", command.pid());
        assertThat(command.onExit()).succeedsWithin(WAIT_TIMEOUT);
    }

    /// The check would run for 60 s.
    @ParameterizedTest
    @Tag("release")
    @ValueSource(strings = {"cetera", "go"})
    void checkPerfEndsAndDeletesItsKeys(String name) throws Exception {
        var check = launch(ctl(name, 3), "check perf --prefix=perf/" + name);
        await(
                "the check writes",
                WAIT_TIMEOUT,
                () -> client.kv().get(KeyRange.prefix("perf/" + name)).count() > 0);
        Signals.send("INT", check.pid());
        assertThat(check.onExit()).succeedsWithin(Duration.ofSeconds(30));
        assertThat(check.exitValue()).as("the code of a verdict").isIn(0, 1);
        assertThat(client.kv().get(KeyRange.prefix("perf/" + name)).count()).isZero();
    }

    /// A shell reports an exit code of 128 plus the signal in the same way, so Perl reads the wait status.
    @ParameterizedTest
    @Variants(
            eachChange = "cetera, TERM, 15",
            daily = {"cetera, HUP, 1", "go, TERM, 15", "go, HUP, 1"})
    void checkPerfEndsByOtherSignalsWithoutAVerdict(String name, String signal, int number) throws Exception {
        var keys = "signal/" + name + signal;
        var tool = ctl(name, 3);
        // Under `nohup`, the tool would inherit an ignored SIGHUP.
        var script = "$SIG{HUP} = 'DEFAULT'; system @ARGV; print qq(status $?)";
        var perl = new Program(name, List.of("perl", "-e", script), tool.environment());
        var parent = launch(perl.withFlags(tool.command().toArray(String[]::new)), "check perf --prefix=" + keys);
        await(
                "the check writes",
                WAIT_TIMEOUT,
                () -> client.kv().get(KeyRange.prefix(keys)).count() > 0);
        Signals.send(signal, parent.children().findFirst().orElseThrow().pid());

        assertThat(parent.onExit()).succeedsWithin(Duration.ofSeconds(30));
        assertThat(output()).content().endsWith("status " + number).doesNotContain("PASS", "FAIL");
        assertThat(client.kv().get(KeyRange.prefix(keys)).count() == 0)
                .as("the keys are deleted")
                .isEqualTo(name.equals("cetera"));
    }

    @ParameterizedTest
    @Tag("release")
    @ValueSource(strings = {"cetera", "go"})
    void aV3WatchRunsOn(String name) throws Exception {
        var watch = launchAndAwaitOutput(ctl(name, 3), "watch --rev=1 job/1");
        Signals.send("INT", watch.pid());
        assertEndsOnlyOnSigterm(watch);
    }

    private static void assertEndsOnlyOnSigterm(Process process) throws Exception {
        Signals.send("TERM", process.pid());
        assertThat(process.onExit()).succeedsWithin(WAIT_TIMEOUT);
        assertThat(process.exitValue()).isEqualTo(ENDED_BY_SIGTERM);
    }

    private int freePort() throws IOException {
        try (var spare = Member.create(scope.directory(), "spare")) {
            return spare.advertisedClientPort();
        }
    }

    private static Program server(String name) {
        return name.equals("cetera") ? Program.underTestWithoutTraining() : Program.named(name);
    }

    /// Only Debian's `etcdctl` still has the v2 commands.
    private Program ctl(String name, int api) {
        var goTool = api == 2 ? Path.of("etcdctl") : ReferencePrograms.path("etcdctl-3.7", "etcdctl");
        var tool = name.equals("cetera") ? Program.repository().resolve("bin/ceteractl") : goTool;
        var timeout = api == 2 ? "--timeout=30s" : "--dial-timeout=30s";
        return new Program(
                name,
                List.of(tool.toString(), "--endpoints=" + member.endpoint(), timeout),
                Map.of("ETCDCTL_API", Integer.toString(api), "CETERA_BUILD", "never"));
    }

    /// A proxy listens before it handles signals, and notifies systemd afterward.
    private Process launchAndAwaitReady(Program program, String arguments) throws IOException {
        var socket = scope.directory().resolve("notify");
        var ready = new CompletableFuture<Boolean>();
        var loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try {
            Files.deleteIfExists(socket);
            new Bootstrap()
                    .group(loop)
                    .channel(EpollDomainDatagramChannel.class)
                    .handler(new SimpleChannelInboundHandler<DomainDatagramPacket>() {
                        @Override
                        protected void channelRead0(ChannelHandlerContext ctx, DomainDatagramPacket packet) {
                            ready.complete(true);
                        }
                    })
                    .bind(new DomainSocketAddress(socket.toString()))
                    .syncUninterruptibly();
            var process = launch(program.withEnvironment(Map.of("NOTIFY_SOCKET", socket.toString())), arguments);
            assertThat(ready).succeedsWithin(WAIT_TIMEOUT);
            return process;
        } finally {
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    private Process launchAndAwaitOutput(Program program, String arguments) throws IOException {
        var process = launch(program, arguments);
        await("it prints", WAIT_TIMEOUT, () -> Files.size(output()) > 0);
        return process;
    }

    /// Returns the standard output of the process that was launched last.
    private Path output() {
        return scope.directory().resolve("output");
    }

    private Process launch(Program program, String arguments) throws IOException {
        var job = UnusualUseInteropTest.ignoringSigint(program.withFlags(arguments.split(" ", -1)));
        var builder = new ProcessBuilder(job.command());
        builder.environment().putAll(job.environment());
        Files.deleteIfExists(output());
        var process = builder.directory(scope.directory().toFile())
                .redirectOutput(output().toFile())
                .redirectError(Redirect.DISCARD)
                .start();
        var _ = scope.<AutoCloseable>closing(() -> process.destroyForcibly().waitFor());
        return process;
    }
}
