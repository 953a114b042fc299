/// The wire formats of etcd's two raft streams: the message stream and the `msgappv2` append stream.
///
/// Start at [FrameWriter] and [FrameReader]; [MessageFrameWriter] and [AppendFrameWriter] document the formats. Each
/// instance serves one stream and is confined to its event loop. Readers accept input split at any byte and allocate
/// for the bytes received, never for an announced length.
@NullMarked
package dev.cetera.peer.codec;

import org.jspecify.annotations.NullMarked;
