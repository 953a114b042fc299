package dev.cetera.spring;

import dev.cetera.client.Client;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/// Defines a [Client] unless the application has its own. Adds a health indicator and metrics if Spring Boot's health
/// module and Micrometer are on the class path. Stateless.
@AutoConfiguration
@EnableConfigurationProperties(CeteraProperties.class)
public final class CeteraAutoConfiguration {
    CeteraAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    Client ceteraClient(CeteraProperties properties, ObjectProvider<CeteraClientCustomizer> customizers) {
        var builder = properties.toBuilder();
        customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
        return builder.connect();
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HealthIndicator.class)
    static class HealthConfiguration {
        @Bean
        @ConditionalOnEnabledHealthIndicator("cetera")
        @ConditionalOnMissingBean(name = "ceteraHealthIndicator")
        HealthContributor ceteraHealthIndicator(Map<String, Client> clients, CeteraProperties properties) {
            var indicators = new TreeMap<String, HealthIndicator>();
            clients.forEach((name, client) ->
                    indicators.put(name, new CeteraHealthIndicator(client, properties.healthTimeout())));
            return indicators.size() == 1
                    ? indicators.firstEntry().getValue()
                    : CompositeHealthContributor.fromMap(indicators);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static class MetricsConfiguration {
        @Bean
        CeteraMetrics ceteraMetrics() {
            return new CeteraMetrics();
        }
    }
}
