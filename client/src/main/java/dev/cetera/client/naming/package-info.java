/// Service discovery, with the addresses of each service stored as keys. [Naming] registers and unregisters addresses,
/// and [NamedServices] resolves them for grpc-java channels. The key layout is that of etcd's Go client, so Java and Go
/// programs can discover each other.
@NullMarked
package dev.cetera.client.naming;

import org.jspecify.annotations.NullMarked;
