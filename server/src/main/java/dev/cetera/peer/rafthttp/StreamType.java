package dev.cetera.peer.rafthttp;

import dev.cetera.peer.codec.AppendFrameReader;
import dev.cetera.peer.codec.AppendFrameWriter;
import dev.cetera.peer.codec.FrameReader;
import dev.cetera.peer.codec.FrameWriter;
import dev.cetera.peer.codec.MessageFrameReader;
import dev.cetera.peer.codec.MessageFrameWriter;

/// The two streams that a member requests from each peer and then reads. Immutable.
enum StreamType {
    /// Every message, each with all of its fields.
    MESSAGE("message", "stream Message", "streamMsg"),
    /// Appends alone, most of them without what both ends know already.
    APPEND("msgapp", "stream MsgApp v2", "streamMsgAppV2");

    /// The last part but one of the path.
    final String path;

    /// As in log lines about connections.
    final String shown;

    /// As in log lines about dropped messages.
    final String buffer;

    StreamType(String path, String shown, String buffer) {
        this.path = path;
        this.shown = shown;
        this.buffer = buffer;
    }

    FrameWriter writer() {
        return this == MESSAGE ? new MessageFrameWriter() : new AppendFrameWriter();
    }

    /// @param local  this member
    /// @param remote the one that writes
    FrameReader reader(long local, long remote) {
        return this == MESSAGE ? new MessageFrameReader() : new AppendFrameReader(local, remote);
    }
}
