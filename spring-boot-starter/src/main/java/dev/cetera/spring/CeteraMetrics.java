package dev.cetera.spring;

import dev.cetera.client.ClientBuilder;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.core.Ordered;

/// Records the client's requests in Micrometer. Registries are bound later instead of being injected, so that a
/// registry's own beans may depend on the client. Keys are never tags, so the number of meters is bounded.
///
/// Thread-safe.
final class CeteraMetrics implements MeterBinder, CeteraClientCustomizer, Ordered {
    private final List<MeterRegistry> registries = new CopyOnWriteArrayList<>();

    @Override
    public void bindTo(MeterRegistry registry) {
        registries.add(registry);
    }

    @Override
    public void customize(ClientBuilder builder) {
        builder.observer(this::recordRequest);
    }

    /// Runs first, so that an application's customizer can replace the observer.
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    private void recordRequest(String method, String endpoint, String outcome, Duration elapsed, int attempts) {
        for (var registry : registries) {
            Timer.builder("cetera.client.requests")
                    .description("Requests to etcd, including their retries")
                    .tags("method", method, "endpoint", endpoint.isEmpty() ? "none" : endpoint, "outcome", outcome)
                    .register(registry)
                    .record(elapsed);
            Counter.builder("cetera.client.retries")
                    .description("Attempts of requests to etcd after the first")
                    .tags("method", method)
                    .register(registry)
                    .increment(Math.max(0, attempts - 1));
        }
    }
}
