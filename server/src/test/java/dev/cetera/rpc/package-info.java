/// Tests of the in-process channel, and a fake call for the gRPC tests.
@NullMarked
package dev.cetera.rpc;

import org.jspecify.annotations.NullMarked;
