/// The promises of the recipes when the store is restored from a backup.
@NullMarked
package dev.cetera.client.restore;

import org.jspecify.annotations.NullMarked;
