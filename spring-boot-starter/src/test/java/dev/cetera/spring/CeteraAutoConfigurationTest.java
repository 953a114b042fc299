package dev.cetera.spring;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.Tls;
import dev.cetera.junit.CeteraCluster;
import dev.cetera.junit.CeteraTest;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

@CeteraTest(flags = "--bcrypt-cost=4")
class CeteraAutoConfigurationTest {
    private static final ApplicationContextRunner UNCONFIGURED =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(CeteraAutoConfiguration.class));

    private final CeteraCluster cluster;
    private final ApplicationContextRunner runner;

    CeteraAutoConfigurationTest(CeteraCluster cluster) {
        this.cluster = cluster;
        this.runner = UNCONFIGURED.withPropertyValues(
                "cetera.endpoints=" + cluster.member(0).endpoint(),
                "cetera.timeout=60s",
                "cetera.dial-timeout=50s",
                "cetera.health-timeout=60s");
    }

    @Test
    void theClientFollowsPropertiesAndCustomizersAndIsClosedWithTheContext() {
        var clients = new ArrayList<Client>();
        runner.withPropertyValues("cetera.sync-interval=5m")
                .withBean(CeteraClientCustomizer.class, () -> builder -> builder.maxSendBytes(1234))
                .run(context -> {
                    clients.add(context.getBean(Client.class));
                    clients.get(0).kv().put("k", "v");
                });

        assertThat(cluster.client().kv().get("k").count()).isOne();
        var config = clients.get(0).config();
        assertThat(List.of(config.timeout(), config.dialTimeout(), config.syncInterval()))
                .containsExactly(Duration.ofSeconds(60), Duration.ofSeconds(50), Duration.ofMinutes(5));
        assertThat(config.limits().sendBytes()).isEqualTo(1234);
        assertThat(clients.get(0).isClosed()).isTrue();
    }

    @Test
    void tlsPropertiesReachTheBuilder() {
        runner.withBean(Client.class, cluster::client)
                .withPropertyValues(
                        "cetera.tls.trusted-ca=ca.pem",
                        "cetera.tls.certificate=c.pem",
                        "cetera.tls.key=c.key",
                        "cetera.tls.server-name=etcd")
                .run(context -> assertThat(context.getBean(CeteraProperties.class).toBuilder()
                                .config()
                                .tls())
                        .contains(Tls.trusting(Path.of("ca.pem"))
                                .withCertificate(Path.of("c.pem"), Path.of("c.key"))
                                .withServerName("etcd")));
    }

    @Test
    void errorNamesTheMissingProperty() {
        UNCONFIGURED.run(
                context -> assertThat(context).getFailure().hasMessageContaining("cetera.endpoints is not set"));
        runner.withPropertyValues("cetera.username=app")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("cetera.password"));
        runner.withPropertyValues("cetera.tls.key=c.key")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("cetera.tls.certificate"));
    }

    @Test
    void healthIsUpWhileMemberRunsAndDownAfterKill() {
        runner.run(context -> {
            var health = health(context);
            assertThat(health.getStatus()).isEqualTo(Status.UP);
            assertThat(health.getDetails())
                    .containsEntry("revision", 1L)
                    .containsEntry("connected", cluster.endpoints());
        });

        cluster.member(0).kill();

        runner.withPropertyValues("cetera.health-timeout=100ms")
                .run(context -> assertThat(health(context).getStatus()).isEqualTo(Status.DOWN));
    }

    @Test
    void healthIsUpWithoutPermissionsButDownWithoutCredentials() {
        var auth = cluster.client().auth();
        auth.addRole("root");
        auth.addUser("root", "r");
        auth.grantRole("root", "root");
        auth.addUser("app", "secret");
        auth.enable();

        runner.withPropertyValues("cetera.username=app", "cetera.password=secret")
                .run(context -> {
                    assertThat(health(context).getStatus()).isEqualTo(Status.UP);
                    assertThat(context.getBean(CeteraProperties.class).toString())
                            .doesNotContain("secret");
                });
        runner.run(context -> assertThat(health(context).getStatus()).isEqualTo(Status.DOWN));
    }

    @Test
    void requestsAreTimedByMethodAndOutcome() {
        runner.run(context -> {
            var registry = new SimpleMeterRegistry();
            context.getBean(MeterBinder.class).bindTo(registry);
            var kv = context.getBean(Client.class).kv();

            kv.put("k", "1");
            kv.put("k", "2");
            assertThatThrownBy(() -> kv.compact(99)).hasMessageContaining("future revision");

            // The observer may run after the call has returned.
            await(
                    "the timers",
                    Duration.ofSeconds(60),
                    () -> registry.get("cetera.client.requests")
                                            .tags("method", "etcdserverpb.KV/Put", "outcome", "OK")
                                            .timer()
                                            .count()
                                    == 2
                            && registry.get("cetera.client.requests")
                                            .tags("outcome", "OUT_OF_RANGE")
                                            .timer()
                                            .count()
                                    == 1
                            && registry.get("cetera.client.retries")
                                            .tags("method", "etcdserverpb.KV/Put")
                                            .counter()
                                            .count()
                                    == 0);
        });
    }

    @Test
    void theApplicationsOwnClientsReplaceTheDefault() {
        UNCONFIGURED
                .withBean("first", Client.class, cluster::client)
                .withBean(
                        "second",
                        Client.class,
                        () -> Client.connect(cluster.member(0).endpoint()))
                .run(context -> {
                    assertThat(context).getBeanNames(Client.class).containsExactly("first", "second");
                    var health = (CompositeHealthContributor) context.getBean("ceteraHealthIndicator");
                    assertThat(health.stream().map(entry -> entry.name())).containsExactly("first", "second");
                });
    }

    @Test
    void healthAndMetricsAreOptional() {
        runner.withClassLoader(new FilteredClassLoader("org.springframework.boot.health", "io.micrometer.core"))
                .run(context -> assertThat(context)
                        .hasSingleBean(Client.class)
                        .doesNotHaveBean("ceteraHealthIndicator")
                        .doesNotHaveBean("ceteraMetrics"));
        runner.withPropertyValues("management.health.cetera.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean("ceteraHealthIndicator"));
    }

    private static Health health(ApplicationContext context) {
        return Objects.requireNonNull(
                context.getBean("ceteraHealthIndicator", HealthIndicator.class).health());
    }
}
