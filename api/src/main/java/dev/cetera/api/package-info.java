/// The exact messages and status codes of the server's errors. The protobuf messages are in the generated subpackages.
@NullMarked
package dev.cetera.api;

import org.jspecify.annotations.NullMarked;
