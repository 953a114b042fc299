package dev.cetera.listener;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;

/// Keeps HTTP/2 requests from starting if their reset has already arrived. Frames are handled in order, so a unary call
/// would be proposed at its last DATA frame, before the reset behind it could cancel it. Stateless.
final class ResetStreams {
    private static final int PREFACE_BYTES = 24;

    /// Positions in a frame's header.
    private static final int TYPE_OFFSET = 3;

    private static final int FLAGS_OFFSET = 4;
    private static final int STREAM_OFFSET = 5;

    private ResetStreams() {}

    /// Clears END_STREAM in the DATA frames of each stream that a later frame resets.
    ///
    /// @param input the first bytes of a connection, including the preface
    static void leaveIncomplete(ByteBuf input) {
        var reset = new HashSet<Integer>();
        for (int frame : framePositions(input).reversed()) {
            byte type = input.getByte(frame + TYPE_OFFSET);
            int stream = input.getInt(frame + STREAM_OFFSET);
            if (type == Http2FrameTypes.RST_STREAM) {
                reset.add(stream);
            } else if (type == Http2FrameTypes.DATA && reset.contains(stream)) {
                input.setByte(frame + FLAGS_OFFSET, input.getByte(frame + FLAGS_OFFSET) & ~Http2Flags.END_STREAM);
            }
        }
    }

    private static List<Integer> framePositions(ByteBuf input) {
        var positions = new ArrayList<Integer>();
        int frame = input.readerIndex() + PREFACE_BYTES;
        while (frame + Http2CodecUtil.FRAME_HEADER_LENGTH <= input.writerIndex()) {
            positions.add(frame);
            frame += Http2CodecUtil.FRAME_HEADER_LENGTH + input.getUnsignedMedium(frame);
        }
        return positions;
    }
}
