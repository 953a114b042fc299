/// The etcd client in Spring Boot 4. [CeteraAutoConfiguration] creates a client from [CeteraProperties], with a health
/// indicator and metrics, and `spring.config.import=cetera:PREFIX` reads properties from keys.
@NullMarked
package dev.cetera.spring;

import org.jspecify.annotations.NullMarked;
