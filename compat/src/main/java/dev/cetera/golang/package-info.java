/// Go's text formats: durations, numbers, quoting, JSON strings, Base64 and strings that are not valid UTF-8.
///
/// Scripts, clients and etcd members depend on these formats byte for byte, so each Go function has one implementation
/// here. Parsers throw [IllegalArgumentException] with Go's error text.
@NullMarked
package dev.cetera.golang;

import org.jspecify.annotations.NullMarked;
