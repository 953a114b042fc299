/// Replication of keys to another store. [Mirror] delivers a paginated listing at one revision, and then every later
/// change.
@NullMarked
package dev.cetera.client.mirror;

import org.jspecify.annotations.NullMarked;
