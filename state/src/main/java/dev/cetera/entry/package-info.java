/// The payload of a normal log entry. [EntryPayload#decode] distinguishes v2 from v3 requests exactly as etcd does.
@NullMarked
package dev.cetera.entry;

import org.jspecify.annotations.NullMarked;
