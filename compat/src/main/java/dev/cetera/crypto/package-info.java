/// The security provider beneath the JDK's TLS in Cetera's own programs; see [NativeCrypto].
@NullMarked
package dev.cetera.crypto;

import org.jspecify.annotations.NullMarked;
