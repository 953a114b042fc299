/// etcd versions and what each of them supports.
///
/// [Version] is the only version type, and [Feature] is the only table that maps behavior to versions. Code in other
/// packages asks for a feature by name and never compares version numbers.
@NullMarked
package dev.cetera.version;

import org.jspecify.annotations.NullMarked;
