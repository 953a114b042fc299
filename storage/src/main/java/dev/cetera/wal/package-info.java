/// The write-ahead log (WAL) in etcd's format: the state that a member must persist before it sends messages. Start at
/// [Wal].
///
/// `FrameBuffer` writes frames and `RecordReader` reads them; both maintain one running checksum (`RunningCrc`) over
/// all records since the first segment. `LogReader` replays records into the initial state, `TailRepair` truncates a
/// write torn by a power loss, and `SpareSegment` prepares the next segment file. `WalCodec` encodes the WAL's own
/// records, and [dev.cetera.raftpb] encodes raft's.
///
/// [EntryReader] reads entries while the WAL is being written, at the offsets in `EntryPositions`. [HistoryScan] adds
/// the entries before the start snapshot.
@NullMarked
package dev.cetera.wal;

import org.jspecify.annotations.NullMarked;
