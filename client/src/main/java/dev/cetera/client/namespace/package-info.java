/// Isolation of a key prefix as its own keyspace. [Namespace] adds the prefix to every key in a request and removes it
/// from every key in a response.
@NullMarked
package dev.cetera.client.namespace;

import org.jspecify.annotations.NullMarked;
