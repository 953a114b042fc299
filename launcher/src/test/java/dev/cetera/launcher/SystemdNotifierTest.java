package dev.cetera.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.cetera.logs.LogLines;
import dev.cetera.logs.LogOutput;
import dev.cetera.logs.Logs;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "systemd is Linux' alone")
final class SystemdNotifierTest {
    @TempDir
    private Path dir;

    private final BlockingQueue<String> datagrams = new LinkedBlockingQueue<>();

    private void listenAt(String address, Runnable body) {
        var group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try {
            new Bootstrap()
                    .group(group)
                    .channel(EpollDomainDatagramChannel.class)
                    .handler(new SimpleChannelInboundHandler<DomainDatagramPacket>() {
                        @Override
                        protected void channelRead0(ChannelHandlerContext context, DomainDatagramPacket packet) {
                            datagrams.add(packet.content().toString(StandardCharsets.UTF_8));
                        }
                    })
                    .bind(new DomainSocketAddress(address))
                    .syncUninterruptibly();
            body.run();
        } finally {
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    private String nextDatagram() {
        try {
            return String.valueOf(datagrams.poll(10, TimeUnit.SECONDS));
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void progressExtendsTheStartTimeout() {
        var socket = dir.resolve("notify").toString();
        listenAt(socket, () -> {
            var stop = SystemdNotifier.of(Map.of("NOTIFY_SOCKET", socket)).extendStartTimeout(() -> 1);
            assertThat(nextDatagram()).isEqualTo("EXTEND_TIMEOUT_USEC=90000000");
            stop.run();
        });
    }

    @Test
    void stalledStartIsNotExtended() throws InterruptedException {
        var counters = new ArrayDeque<>(List.of(0L, 0L, 5L, 5L, 5L, 6L, 6L));
        var extensions = new AtomicInteger();
        var exhausted = new CountDownLatch(1);
        LongSupplier steps = () -> {
            if (counters.size() > 1) {
                return counters.remove();
            }
            exhausted.countDown();
            return counters.element();
        };
        try (var _ = new StartTimeoutExtender(steps, _ -> extensions.incrementAndGet(), Duration.ofMillis(1))) {
            exhausted.await();
        }
        assertThat(extensions).hasValue(2);
    }

    @Test
    void sendsReadyAndStoppingNotifications() {
        var socket = dir.resolve("notify").toString();
        listenAt(socket, () -> {
            var notifier = SystemdNotifier.of(Map.of("NOTIFY_SOCKET", socket));
            notifier.notifyReady();
            assertThat(nextDatagram()).isEqualTo("READY=1");
            notifier.notifyStopping();
            assertThat(nextDatagram()).isEqualTo("STOPPING=1");
        });
    }

    @Test
    void journalGetsPriorityAndUndeliveredLinesGoToFallback() throws IOException {
        var socket = dir.resolve("journal");
        var fallbackLines = new ArrayList<LogOutput.Line>();
        var journal = new JournalOutput(socket, fallbackLines::addAll);
        var lines = List.of(new LogOutput.Line(4, "a\nb\n"));
        journal.write(lines);
        listenAt(socket.toString(), () -> {
            assertThatCode(() -> journal.write(lines)).doesNotThrowAnyException();
            assertThat(nextDatagram()).isEqualTo("PRIORITY=4\nSYSLOG_IDENTIFIER=etcd\nMESSAGE\n\3\0\0\0\0\0\0\0a\nb\n");
        });
        assertThat(fallbackLines).isEqualTo(lines);
    }

    /// A service that may not load Netty's native library.
    static final class HardenedService {
        static void main(String[] args) {
            SystemdNotifier.of(Map.of("NOTIFY_SOCKET", args[0])).notifyReady();
        }

        private static void start(String socket) {
            try {
                var _ = new ProcessBuilder(
                                ProcessHandle.current().info().command().orElseThrow(),
                                "-Dio.netty.transport.noNative=true",
                                "--enable-native-access=ALL-UNNAMED",
                                "-cp",
                                System.getProperty("java.class.path"),
                                HardenedService.class.getName(),
                                socket)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }
    }

    @Test
    void notifiesWithoutNettyNativeTransport() {
        var socket = dir.resolve("notify").toString();
        listenAt(socket, () -> {
            HardenedService.start(socket);
            assertThat(nextDatagram()).isEqualTo("READY=1");
        });
    }

    @Test
    void notifySocketMayBeAbstract() {
        var name = "cetera-" + ProcessHandle.current().pid();
        listenAt("\0" + name, () -> {
            SystemdNotifier.of(Map.of("NOTIFY_SOCKET", "@" + name)).notifyReady();
            assertThat(nextDatagram()).isEqualTo("READY=1");
        });
    }

    @Test
    void unreachableNotifySocketIsLoggedAndUnsetOneIsIgnored() {
        var socket = dir.resolve("nosuch").toString();
        try (var log = new LogLines("etcdmain")) {
            SystemdNotifier.of(Map.of("NOTIFY_SOCKET", socket)).notifyReady();
            SystemdNotifier.of(Map.of()).notifyReady();
            assertThat(log.lines)
                    .containsExactly("failed to notify systemd for readiness: " + socket + " cannot be reached");
        }
    }

    @Test
    void journalIsDetectedByStderrDeviceAndInode() throws IOException {
        var stderrAttributes = Files.readAttributes(Path.of("/proc/self/fd/2"), "unix:dev,ino");
        var matchingEnv = Map.of("JOURNAL_STREAM", stderrAttributes.get("dev") + ":" + stderrAttributes.get("ino"));
        assertThat(SystemdNotifier.of(matchingEnv).stderrReader()).isEqualTo(Logs.Reader.JOURNAL);
        var inheritedEnv = Map.of("JOURNAL_STREAM", "8:1");
        assertThat(SystemdNotifier.of(inheritedEnv).stderrReader()).isEqualTo(Logs.Reader.PLAIN);
        assertThat(SystemdNotifier.of(Map.of()).stderrReader()).isEqualTo(Logs.Reader.PLAIN);
    }
}
