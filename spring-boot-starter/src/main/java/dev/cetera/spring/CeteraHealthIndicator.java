package dev.cetera.spring;

import dev.cetera.api.Refusal;
import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.KeyRange;
import java.time.Duration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/// Reports `UP` if a linearizable read succeeds, which requires a reachable member and a quorum. As in `etcdctl
/// endpoint health`, a permission error also counts as healthy.
///
/// Thread-safe.
final class CeteraHealthIndicator implements HealthIndicator {
    private final Client client;
    private final Duration timeout;

    CeteraHealthIndicator(Client client, Duration timeout) {
        this.client = client;
        this.timeout = timeout;
    }

    @Override
    public Health health() {
        var health = Health.up();
        try {
            // Unlike the plain read, a count does not wait until the one member that gets it is ready.
            health.withDetail(
                    "revision",
                    client.kv()
                            .within(timeout)
                            .get(KeyRange.of("health"), GetOption.DEFAULTS.withCountOnly())
                            .header()
                            .revision());
        } catch (EtcdException e) {
            if (!e.text().equals(Refusal.PERMISSION_DENIED.text())) {
                health.down(e);
            }
        }
        return health.withDetail("endpoints", client.endpoints())
                .withDetail("connected", client.connectedEndpoints())
                .build();
    }
}
