/// Certificates, the cluster CA and the cryptography provider.
@NullMarked
package dev.cetera.lab.interop.tls;

import org.jspecify.annotations.NullMarked;
