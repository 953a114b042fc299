/// Runs `ceteractl cluster doctor` on the clusters and data directories of real etcd releases and of Cetera.
@NullMarked
package dev.cetera.lab.interop.doctor;

import org.jspecify.annotations.NullMarked;
