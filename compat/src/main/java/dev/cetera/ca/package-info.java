/// The cluster CA, shared by the member and `ceteractl ca`. Start at [dev.cetera.ca.ClusterCa];
/// [dev.cetera.ca.ClusterCaFile] has the file format.
@NullMarked
package dev.cetera.ca;

import org.jspecify.annotations.NullMarked;
