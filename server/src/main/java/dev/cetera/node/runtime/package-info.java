/// Runs an [dev.cetera.node.engine.Engine] on real threads with a real clock.
///
/// Start at [MemberRuntime], which owns one thread per loop, the scheduler and the [WorkerPools]. [LocalHasher]
/// connects the corruption check to the engine, and [LeadershipHandover] transfers leadership before shutdown. Long
/// client operations run on the worker pools, never on a loop's thread.
///
/// These are the threads of a member, with their counts. N is the number of processors, and most names have a
/// numeric suffix. Page faults are reads of mapped files that are not cached.
///
/// - `accept` (1): accepting connections. Never waits.
/// - `client` (N): client connections: parsing, checks, small reads. May wait for page faults.
/// - `member` (1): peer connections, so that heartbeats do not queue behind clients. May wait for page faults.
/// - `raft` (1): raft batches that no producer runs. Never waits.
/// - `wal` (1): writing the WAL. May wait for the disk.
/// - `wal-read` (1): reading evicted entries from the WAL. May wait for the disk.
/// - `apply` (1): applying entries. May wait for the disk.
/// - `bolt` (1): writing and checking the backend, the key index and snapshot files. May wait for the disk.
/// - `read` (N, at least 2): small linearizable reads that had to wait. May wait for page faults.
/// - `worker` (N running, at least 2, and up to 64 paused): large responses, read-only transactions, lease lists.
///   May wait for the disk.
/// - `watch` (1): the hub and all watch calls. May wait for short reads from the store.
/// - `watch-past` (2): reading history and large revisions for watchers. May wait for the disk.
/// - `clock` (1): timers. Never waits.
/// - `hash` (1): hashing the keys. May wait for the disk.
/// - `maintenance` (1): operations on the whole backend, such as defragmentation. May wait for the disk.
/// - `password` (N / 2, at least 1): hashing and checking passwords. Never waits.
/// - `tls` (up to N): TLS handshakes of clients. Never waits.
/// - `tls-member` (1): TLS handshakes of peers. Never waits.
/// - `index-rebuild` (N, at most 4, during a rebuild; none if N is 1): sorting and merging the key index. May wait
///   for the disk.
/// - `tls-names` (on demand, up to 161): one name lookup each, for the certificates of peers. May wait for DNS.
/// - `peer-file` (on demand): one snapshot transfer each. May wait for the disk and the peer.
/// - `reclaim`, `unmap` (on demand): releasing large files. May wait for the disk and the kernel.
/// - `log`, `audit` (up to 1 each): writing logs. May wait for their output.
/// - `limits` (up to 1): reloading the limits file. May wait for the disk.
/// - `usage-scan` (up to 1): measuring the size of key prefixes. May wait for the disk.
///
/// Virtual threads handle occasional blocking work, such as the lookups of dials, `Snapshot` downloads and
/// profiles.
@NullMarked
package dev.cetera.node.runtime;

import org.jspecify.annotations.NullMarked;
