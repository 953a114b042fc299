/// Tests of the v2 API with real processes, beside etcd 3.2 and 3.3.
@NullMarked
package dev.cetera.lab.interop.v2;

import org.jspecify.annotations.NullMarked;
