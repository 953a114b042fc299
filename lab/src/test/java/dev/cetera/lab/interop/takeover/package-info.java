/// Cetera and etcd take over each other's members and data directories.
@NullMarked
package dev.cetera.lab.interop.takeover;

import org.jspecify.annotations.NullMarked;
