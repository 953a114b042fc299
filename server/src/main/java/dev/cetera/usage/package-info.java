/// Accounting: which prefixes and clients load a member, and which prefixes fill it.
///
/// [Accounting] attributes each request, `LoadWindow` keeps the last minute in fixed memory, and `StoredSizes` scans
/// the key index on demand. [UsageService] serves both to `ceteractl top`.
@NullMarked
package dev.cetera.usage;

import org.jspecify.annotations.NullMarked;
