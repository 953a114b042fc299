package dev.cetera.ctl;

import static dev.cetera.ctl.CommandResult.runCtl;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What counts against a command's timeouts. The servers share the command's process, so their work stands in for a
/// slow start. It lasts longer than the timeouts on a machine of any speed.
class TimeoutTest {
    private static final String TIMEOUTS = " --dial-timeout=400ms --command-timeout=400ms";
    private static final long START_NANOS = 600_000_000;
    private static final InetSocketAddress LOOPBACK = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private final AtomicBoolean isStarting = new AtomicBoolean();
    private final ServerSocket silent = new ServerSocket(0, 50, LOOPBACK.getAddress());
    private final Server member = NettyServerBuilder.forAddress(LOOPBACK)
            .addService(new AuthGrpc.AuthImplBase() {
                @Override
                public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> out) {
                    respond(out, AuthenticateResponse.getDefaultInstance());
                }
            })
            .addService(new KVGrpc.KVImplBase() {
                @Override
                public void range(RangeRequest request, StreamObserver<RangeResponse> out) {
                    respond(out, RangeResponse.getDefaultInstance());
                }
            })
            .addService(new MaintenanceGrpc.MaintenanceImplBase() {
                @Override
                public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> out) {
                    respond(out, AlarmResponse.getDefaultInstance());
                }
            })
            .build()
            .start();

    TimeoutTest() throws IOException {}

    @AfterEach
    void stopServers() throws IOException {
        member.shutdownNow();
        silent.close();
    }

    private <T> void respond(StreamObserver<T> out, T response) {
        finishStart();
        out.onNext(response);
        out.onCompleted();
    }

    private void startSlowly() {
        assumeTrue(Files.exists(Path.of("/proc/self/schedstat")));
        isStarting.set(true);
    }

    private void finishStart() {
        long end = System.nanoTime() + (isStarting.getAndSet(false) ? START_NANOS : 0);
        while (System.nanoTime() - end < 0) {
            Thread.onSpinWait();
        }
    }

    private static CommandResult run(String line, int port) {
        return runCtl((line + " --endpoints=127.0.0.1:" + port).split(" ", -1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"get a", "get a --user=u:p", "endpoint health"})
    void theStartUsesUpNoTimeout(String command) {
        startSlowly();
        var result = run(command + TIMEOUTS, member.getPort());
        assertThat(result.code()).as(result.err()).isZero();
    }

    @Test
    void theStartUsesUpNoTimeoutOfTheClientLibrary() {
        startSlowly();
        assertThat(run("lock a --user=u:p" + TIMEOUTS, member.getPort()).err())
                .contains("Method not found: etcdserverpb.Lease/LeaseGrant");
    }

    @Test
    void theStartUsesUpNoV2Timeout() throws IOException {
        startSlowly();
        var server = HttpServer.create(LOOPBACK, 0, "/", exchange -> {
            try (exchange) {
                finishStart();
                exchange.sendResponseHeaders(200, 0);
                var body = "{\"action\":\"get\",\"node\":{\"key\":\"/a\",\"value\":\"b\"}}";
                exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            }
        });
        server.start();
        try {
            var line = "--no-sync --timeout=400ms --total-timeout=500ms --endpoints=http://127.0.0.1:%d get a"
                    .formatted(server.getAddress().getPort());
            assertThat(runCtl(Map.of("ETCDCTL_API", "2"), line.split(" ", -1)))
                    .isEqualTo(new CommandResult(0, "b\n", ""));
        } finally {
            server.stop(0);
        }
    }

    @ParameterizedTest
    @CsvSource({"get a, 1", "get a --user=u:p, 2", "lock a --user=u:p, 2"})
    void anEndpointThatHoldsTheConnectionTimesOut(String command, int code) {
        var result = run(command + TIMEOUTS, silent.getLocalPort());
        assertThat(result.err()).endsWith("Error: context deadline exceeded\n");
        assertThat(result.code()).isEqualTo(code);
    }

    @Test
    void aCommandFailsOverFromAnEndpointThatHoldsTheConnection() {
        assertThat(run("get a --user=u:p --endpoints=127.0.0.1:" + silent.getLocalPort(), member.getPort()))
                .isEqualTo(new CommandResult(0, "", ""));
    }

    @Test
    void aDialTimeoutOfZeroIsNone() {
        assertThat(run("get a --user=u:p --dial-timeout=0s", member.getPort())).isEqualTo(new CommandResult(0, "", ""));
    }
}
