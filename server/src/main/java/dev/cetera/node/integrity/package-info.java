/// Detects members whose state differs from that of the others.
///
/// [CorruptionCheck] is etcd's comparison of key hashes, which [PeerHashes] fetches. [DivergenceCheck] compares only
/// revisions, so it is cheap enough to run all the time, and [HashCheck] compares hashes rarely. These two raise no
/// alarm: their [DivergenceVerdict] takes only this member out of service.
@NullMarked
package dev.cetera.node.integrity;

import org.jspecify.annotations.NullMarked;
