package dev.cetera.client;

import dev.cetera.client.naming.NamedServices;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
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
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void resolverRefreshReportsAddressesEvenIfUnchanged() throws IOException {
        var member = scope.closing(new FakeMember(1));
        var services = new NamedServices(scope.closing(Client.connect(member.endpoint())));
        var resolver = Objects.requireNonNull(services.newNameResolver(URI.create("etcd:///greeter"), resolverArgs()));
        scope.closing(resolver::shutdown);
        var resultCount = new AtomicInteger();
        resolver.start(new NameResolver.Listener2() {
            @Override
            public void onResult(NameResolver.ResolutionResult result) {
                resultCount.incrementAndGet();
            }

            @Override
            public void onError(Status status) {}
        });
        Await.await("the addresses", TIMEOUT, () -> resultCount.get() == 1);
        resolver.refresh();
        Await.await("the addresses, looked up again", TIMEOUT, () -> resultCount.get() == 2);
    }

    private static NameResolver.Args resolverArgs() {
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
