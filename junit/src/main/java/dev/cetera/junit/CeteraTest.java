package dev.cetera.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/// Gives each test an etcd cluster on free ports and in a temporary directory, and removes it afterwards.
///
/// Test methods, lifecycle methods and constructors may declare parameters of the types [CeteraCluster] and
/// [dev.cetera.client.Client], and parameters annotated with [Endpoints]. The cluster starts when the first one is
/// resolved. An annotation on a method replaces that of its class.
///
/// ```java
/// @CeteraTest(members = 3)
/// class GreetingTest {
///     @Test
///     void survivesTheLeader(CeteraCluster cluster, Client client) {
///         client.kv().put("greeting", "hello");
///         cluster.leader().kill();
///         assertEquals(1, client.kv().get("greeting").count());
///     }
/// }
/// ```
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(CeteraExtension.class)
public @interface CeteraTest {
    /// The number of members: 1, 3 or 5.
    int members() default 1;

    /// The etcd release of the cluster: `3.3` to `3.7`, or `latest`.
    String release() default "latest";

    /// Additional flags for every member, each of the form `--name=value`.
    String[] flags() default {};

    /// Whether all tests of the annotated class use one cluster, and therefore see each other's keys and faults. That
    /// includes its nested classes and all invocations of a `@ParameterizedClass`.
    boolean shared() default false;

    /// Whether the members are child processes even where they could run in this JVM.
    boolean childProcesses() default false;
}
