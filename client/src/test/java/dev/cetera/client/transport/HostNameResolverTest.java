package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.endpoint.EndpointAddress;
import io.grpc.HttpConnectProxiedSocketAddress;
import io.grpc.NameResolver;
import io.grpc.ProxyDetector;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The proxy detector runs within a lookup, so the tests use it to fail a lookup or to act during one.
class HostNameResolverTest {
    private static final InetSocketAddress MEMBER = new InetSocketAddress(InetAddress.getLoopbackAddress(), 2379);

    private final Queue<Runnable> lookups = new ArrayDeque<>();
    private final List<Object> reports = new ArrayList<>();
    private final SynchronizationContext context = new SynchronizationContext((thread, e) -> reports.add(e));
    private ProxyDetector detector = address -> null;
    private final HostNameResolver resolver = new HostNameResolver(
            EndpointAddress.parse("127.0.0.1:2379"),
            lookups::add,
            context,
            address -> detector.proxyFor(address),
            new FamilyFallback());

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lookupThatEndsAfterShutdownIsNotReported(boolean fails) {
        detector = address -> {
            context.execute(resolver::shutdown);
            if (fails) {
                throw new UnknownHostException();
            }
            return null;
        };
        start();

        lookups.remove().run();
        resolver.refresh();

        assertThat(reports).isEmpty();
        assertThat(lookups).isEmpty();
    }

    @Test
    void oneLookupRunsAtATimeAndAFailedOneIsRepeated() {
        detector = address -> {
            throw new UnknownHostException();
        };
        start();
        resolver.refresh();
        assertThat(lookups).hasSize(1);
        lookups.remove().run();

        detector = address -> null;
        resolver.refresh();
        lookups.remove().run();

        assertThat(reports).containsExactly(Status.Code.UNAVAILABLE, MEMBER);
    }

    @Test
    void proxyOfTheJvmIsUsed() {
        var proxied = HttpConnectProxiedSocketAddress.newBuilder()
                .setProxyAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 3128))
                .setTargetAddress(MEMBER)
                .build();
        detector = address -> proxied;
        start();

        lookups.remove().run();

        assertThat(reports).containsExactly(proxied);
    }

    private void start() {
        resolver.start(new NameResolver.Listener2() {
            @Override
            public void onResult(NameResolver.ResolutionResult result) {
                result.getAddressesOrError().getValue().forEach(group -> reports.addAll(group.getAddresses()));
            }

            @Override
            public void onError(Status error) {
                reports.add(error.getCode());
            }
        });
    }
}
