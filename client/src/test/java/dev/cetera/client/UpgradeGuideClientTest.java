package dev.cetera.client;

import static dev.cetera.testkit.LoopbackPorts.freePort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What etcd's guide for upgrades from 3.2 to 3.3 says of clients, a test for each statement.
class UpgradeGuideClientTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private FakeMember member() throws IOException {
        return scope.closing(new FakeMember(1));
    }

    private Client client(FakeMember member) {
        return scope.closing(builder(member).connect());
    }

    private static ClientBuilder builder(FakeMember member) {
        return Client.builder()
                .endpoints(member.endpoint())
                .dialTimeout(TIMEOUT)
                .waitUntilConnected();
    }

    @Test
    void theSendLimitIsTwoMebibytesUnlessConfigured() throws IOException {
        var member = member();
        var client = client(member);
        assertThatThrownBy(() -> client.kv().put(Key.of("foo"), Value.of(new byte[5 << 20])))
                .isInstanceOf(LimitException.class)
                .hasMessage("grpc: trying to send message larger than max (5242890 vs. 2097152)");
        assertThat(member.callCount("Put")).isZero();
        client.kv().put(Key.of("foo"), Value.of(new byte[(2 << 20) - 1000]));
        var largerLimitClient =
                scope.closing(builder(member).maxSendBytes(6 << 20).connect());
        largerLimitClient.kv().put(Key.of("foo"), Value.of(new byte[5 << 20]));
        assertThat(member.callCount("Put")).isEqualTo(2);
    }

    /// The request is within the client's limit, so the member's error is returned.
    @Test
    void requestOverServerLimitFailsWithRequestTooLarge() throws IOException {
        var member = member();
        member.nextErrors.add(Refusal.REQUEST_TOO_LARGE.status());
        var client = client(member);
        assertThatThrownBy(() -> client.kv().put(Key.of("foo"), Value.of(new byte[1700 << 10])))
                .isInstanceOfSatisfying(RefusedException.class, e -> {
                    assertThat(e.is(Refusal.REQUEST_TOO_LARGE)).isTrue();
                    assertThat(e.code()).isEqualTo(Code.INVALID_ARGUMENT);
                })
                .hasMessage("etcdserver: request is too large");
    }

    @Test
    void receiveSizeIsUnlimitedUnlessConfigured() throws IOException {
        var member = member();
        member.value = ByteString.copyFrom(new byte[4 << 20]);
        var client = scope.closing(builder(member).maxReceiveBytes(3 << 20).connect());
        assertThatThrownBy(() -> client.kv().get("a"))
                .isInstanceOf(LimitException.class)
                .hasMessageMatching("grpc: received message larger than max \\(\\d+ vs\\. 3145728\\)");
        assertThat(client(member).kv().get("a").first().orElseThrow().value().length())
                .isEqualTo(4 << 20);
    }

    @Test
    void aReceiveLimitBelowTheSendLimitIsRefused() {
        assertThatThrownBy(
                        () -> Client.builder().endpoints("a").maxReceiveBytes(1).config())
                .hasMessage("gRPC message recv limit (1 bytes) must be greater than send limit (2097152 bytes)");
    }

    @Test
    void aWrappedStubHonoursTheClientsCallOptions() throws IOException {
        var member = member();
        member.value = ByteString.copyFrom(new byte[4 << 20]);
        var client = scope.closing(builder(member).maxReceiveBytes(3 << 20).connect());
        var channel = member.newChannel();
        try {
            var kv = Stubs.kv(KVGrpc.newFutureStub(channel), client);
            assertThatThrownBy(() -> kv.get("a")).isInstanceOf(LimitException.class);
            assertThatThrownBy(() -> kv.put(Key.of("a"), Value.of(new byte[3 << 20])))
                    .isInstanceOf(LimitException.class);
            assertThat(kv.put("a", "1").header().memberId()).isEqualTo(1);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void aSnapshotReportsCancellationAndDeadlineAsPublicErrors() throws IOException {
        var client = client(member());
        var canceledSnapshot = client.maintenance().snapshot();
        assertThat(canceledSnapshot.read()).isEqualTo('h');
        canceledSnapshot.close();
        assertThatThrownBy(canceledSnapshot::readAllBytes)
                .isInstanceOf(CanceledException.class)
                .hasMessage("context canceled");
        try (var timedOutSnapshot =
                client.maintenance().within(Duration.ofMillis(300)).snapshot()) {
            assertThatThrownBy(timedOutSnapshot::readAllBytes)
                    .isInstanceOf(DeadlineException.class)
                    .hasMessage("context deadline exceeded");
        }
    }

    @Test
    void dialTimeoutThrowsDeadlineException() throws IOException {
        int closedPort = freePort();
        assertThatThrownBy(() -> Client.builder()
                        .endpoints("127.0.0.1:" + closedPort)
                        .dialTimeout(Duration.ofMillis(100))
                        .waitUntilConnected()
                        .connect())
                .isInstanceOf(DeadlineException.class)
                .hasMessage("context deadline exceeded");
    }

    @Test
    void connectDoesNotBlockByDefault() throws IOException {
        int closedPort = freePort();
        var client = scope.closing(Client.builder()
                .endpoints("127.0.0.1:" + closedPort)
                .dialTimeout(Duration.ofMillis(100))
                .connect());
        assertThat(client.connectedEndpoints()).isEmpty();
    }

    @Test
    void isConnectionCanceledRecognizesOnlyCancellationAndClose() throws IOException {
        var client = client(member());
        client.close();
        var error =
                catchThrowableOfType(ClosedException.class, () -> client.kv().get("a"));
        assertThat(error.isConnectionCanceled()).isTrue();
        assertThat(EtcdException.isConnectionCanceled(error)).isTrue();
        assertThat(EtcdException.isConnectionCanceled(new CancellationException()))
                .isTrue();
        assertThat(EtcdException.isConnectionCanceled(new IllegalStateException("x")))
                .isFalse();
        assertThat(EtcdException.isConnectionCanceled(new RefusedException(Refusal.TIMED_OUT)))
                .isFalse();
    }
}
