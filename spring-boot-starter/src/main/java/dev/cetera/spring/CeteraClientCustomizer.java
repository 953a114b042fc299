package dev.cetera.spring;

import dev.cetera.client.ClientBuilder;

/// A bean that changes the auto-configured client's settings, after the properties have been applied. Customizers run
/// in their `@Order`, on the thread that creates the client. They do not apply to a configuration import.
@FunctionalInterface
public interface CeteraClientCustomizer {
    void customize(ClientBuilder builder);
}
