package dev.cetera.rpc.call;

import com.google.protobuf.CodedOutputStream;
import dev.cetera.api.Refusal;
import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/// A [RangeEncoder] that reads and encodes the range as the client consumes it. Chunks are requested one at a time,
/// from any thread.
final class StreamedRangeEncoder implements ChunkedResponseSink.Source {
    private final RangeEncoder reply;
    private final StreamedRange rest;
    private final Runnable whenSent;
    /// The size of the fields before and after the key-values.
    private final int aroundBytes;

    private long left;
    private boolean begun;

    /// Creates the encoder of one response.
    ///
    /// @param whenSent closes the call
    StreamedRangeEncoder(RangeEncoder reply, StreamedRange rest, Runnable whenSent) {
        this.reply = reply;
        this.rest = rest;
        this.whenSent = whenSent;
        this.left = rest.bytes();
        this.aroundBytes = Math.toIntExact(reply.size() - left);
    }

    @Override
    public void next(int bytes, ChunkedResponseSink.ChunkConsumer chunkConsumer) {
        rest.next(bytes, new Callback<>() {
            @Override
            public void done(List<KeyValue> kvs) {
                if (kvs.isEmpty()) {
                    chunkConsumer.none(); // the range was closed in the meantime
                } else {
                    encode(kvs, chunkConsumer);
                }
            }

            @Override
            public void refused(Refusal why) {
                chunkConsumer.none();
            }
        });
    }

    private void encode(List<KeyValue> kvs, ChunkedResponseSink.ChunkConsumer chunkConsumer) {
        int listed = 0;
        for (var kv : kvs) {
            listed += kv.listedBytes();
        }
        left -= listed;
        var piece = new byte[listed + aroundBytes];
        var coded = CodedOutputStream.newInstance(piece);
        try {
            if (!begun) {
                begun = true;
                reply.writeBeginning(coded);
            }
            RangeEncoder.writeList(coded, kvs);
            if (left == 0) {
                reply.writeEnd(coded);
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException("the chunk exceeds its computed size", impossible);
        }
        chunkConsumer.piece(piece, coded.getTotalBytesWritten(), left == 0);
    }

    @Override
    public void sent() {
        whenSent.run();
    }

    @Override
    public void dropped() {
        rest.close();
    }
}
