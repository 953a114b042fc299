package dev.cetera.client;

import dev.cetera.client.naming.NamedServices;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The addresses that the name resolver reports to a channel.
class NamedServicesTest {
    private static final Duration SOON = Duration.ofSeconds(30);

    @RegisterExtension
    final Evidence evidence = new Evidence();

    @Test
    void aChannelThatAsksAgainIsToldAgainThoughNoKeyHasChanged() throws IOException {
        var member = evidence.closing(new FakeMember(1));
        var services = new NamedServices(evidence.closing(Client.connect(member.endpoint())));
        var resolver = Objects.requireNonNull(services.newNameResolver(URI.create("etcd:///greeter"), channel()));
        evidence.closing(resolver::shutdown);
        var told = new AtomicInteger();
        resolver.start(new NameResolver.Listener2() {
            @Override
            public void onResult(NameResolver.ResolutionResult result) {
                told.incrementAndGet();
            }

            @Override
            public void onError(Status why) {}
        });
        Await.await("the addresses", SOON, () -> told.get() == 1);
        resolver.refresh();
        Await.await("the addresses, looked up again", SOON, () -> told.get() == 2);
    }

    private static NameResolver.Args channel() {
        return NameResolver.Args.newBuilder()
                .setDefaultPort(1)
                .setProxyDetector(target -> {
                    throw new AssertionError(target);
                })
                .setSynchronizationContext(new SynchronizationContext((thread, failure) -> {}))
                .setServiceConfigParser(new NameResolver.ServiceConfigParser() {
                    @Override
                    public NameResolver.ConfigOrError parseServiceConfig(Map<String, ?> config) {
                        throw new AssertionError(config);
                    }
                })
                .build();
    }
}
