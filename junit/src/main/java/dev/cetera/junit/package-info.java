/// etcd clusters for tests, without Docker. Annotate a JUnit test with [CeteraTest], or start a [CeteraCluster]
/// directly.
///
/// This jar contains the server's jars, which never join the test's class path. On Java 25 a separate class loader runs
/// them in the test's JVM; on older releases the members are child processes. Every port of a member is behind a TCP
/// proxy, which keeps the address across restarts and implements partitions.
@NullMarked
package dev.cetera.junit;

import org.jspecify.annotations.NullMarked;
