package dev.cetera.rpc.service;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.listener.TestServer;
import dev.cetera.node.Availability;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// When a keep-alive stream checks its token, and what it does while the member cannot tell.
final class KeepAliveTokenTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final LeaseKeepAliveRequest RENEWAL =
            LeaseKeepAliveRequest.newBuilder().setID(7).build();

    private final List<Callback<Caller>> checks = new CopyOnWriteArrayList<>();

    @AutoClose
    private TestServer server;

    @SuppressWarnings("NullAway.Init") // each test opens it at its own release
    private BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;

    @BeforeEach
    void start() throws Exception {
        server = new TestServer();
        server.node.heldTokenChecks = checks;
    }

    private void openAndRenew(Version release) throws Exception {
        server.node.release = release;
        var headers = new Metadata();
        headers.put(MetadataKeys.TOKEN, "letters.1");
        headers.put(MetadataKeys.FAILOVER, "true");
        stream = ClientCalls.blockingBidiStreamingCall(
                ClientInterceptors.intercept(server.channel(), MetadataUtils.newAttachHeadersInterceptor(headers)),
                LeaseGrpc.getLeaseKeepAliveMethod(),
                CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
        stream.write(RENEWAL);
    }

    private Callback<Caller> nextCheck() {
        await("a check of the token", TIMEOUT, () -> !checks.isEmpty());
        return checks.removeFirst();
    }

    private void assertEndsWith(String text) {
        assertThatThrownBy(stream::read).isInstanceOf(StatusException.class).hasMessageEndingWith(text);
    }

    @Test
    void eachRenewalNeedsAValidToken() throws Exception {
        openAndRenew(Releases.NEWEST);
        nextCheck().onSuccess(new Caller.User("alice"));
        assertThat(stream.read().getID()).isEqualTo(7);

        stream.write(RENEWAL);
        nextCheck().onError(Refusal.INVALID_TOKEN);

        assertEndsWith(Refusal.INVALID_TOKEN.text());
    }

    @Test
    void anInvalidTokenRenewsBelow37AndStopsAtTheUpgrade() throws Exception {
        openAndRenew(Objects.requireNonNull(Version.parse("3.6.18")));
        nextCheck().onError(Refusal.INVALID_TOKEN);
        assertThat(stream.read().getID()).isEqualTo(7);

        server.node.release = Releases.NEWEST;
        stream.write(RENEWAL);
        nextCheck().onError(Refusal.INVALID_TOKEN);

        assertEndsWith(Refusal.INVALID_TOKEN.text());
    }

    @Test
    void aRenewalWaitsUntilItsTokenCanBeChecked() throws Exception {
        var renewals = new CopyOnWriteArrayList<Callback<LeaseKeepAliveResponse>>();
        server.node.heldRenewals = renewals;
        openAndRenew(Releases.NEWEST);

        nextCheck().onError(Refusal.TIMED_OUT);
        assertThat(renewals).isEmpty();
        nextCheck().onSuccess(new Caller.User("alice"));

        assertThat(renewals).hasSize(1);
    }

    @Test
    void aStalledDiskRedirectsOnlyARenewalWhoseTokenCannotBeChecked() throws Exception {
        var availability = server.node.availability();
        openAndRenew(Releases.NEWEST);
        nextCheck().onSuccess(new Caller.User("alice"));
        assertThat(stream.read().getID()).isEqualTo(7);
        availability.set(Availability.State.DISK_STALLED);
        availability.tick(System.nanoTime());

        stream.write(RENEWAL);
        var _ = nextCheck();

        assertThatThrownBy(() -> {
                    while (true) {
                        availability.tick(System.nanoTime());
                        try {
                            var _ = stream.read(10, TimeUnit.MILLISECONDS);
                        } catch (TimeoutException _) {
                            // The stream has not yet noticed that the check is pending.
                        }
                    }
                })
                .hasMessageEndingWith(Refusal.REDIRECTED);
    }
}
