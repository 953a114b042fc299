package dev.cetera.peer.rafthttp;

import dev.cetera.peer.codec.AppendFrameReader;
import dev.cetera.peer.codec.AppendFrameWriter;
import dev.cetera.peer.codec.FrameReader;
import dev.cetera.peer.codec.FrameWriter;
import dev.cetera.peer.codec.MessageFrameReader;
import dev.cetera.peer.codec.MessageFrameWriter;

/// The two streams that a member requests from each peer and then reads. Immutable.
enum StreamType {
    /// Carries any message, with all of its fields.
    MESSAGE("message", "stream Message", "streamMsg"),
    /// Carries only appends, and omits from most of them the fields that both ends already know.
    APPEND("msgapp", "stream MsgApp v2", "streamMsgAppV2");

    /// The second-to-last segment of the request path.
    final String path;

    /// The name in log messages about connections.
    final String logName;

    /// The name in log messages about dropped messages.
    final String bufferName;

    StreamType(String path, String logName, String bufferName) {
        this.path = path;
        this.logName = logName;
        this.bufferName = bufferName;
    }

    FrameWriter writer() {
        return this == MESSAGE ? new MessageFrameWriter() : new AppendFrameWriter();
    }

    /// Returns a new frame reader.
    ///
    /// @param localId this member's ID
    /// @param remoteId the ID of the peer that writes the stream
    FrameReader reader(long localId, long remoteId) {
        return this == MESSAGE ? new MessageFrameReader() : new AppendFrameReader(localId, remoteId);
    }
}
