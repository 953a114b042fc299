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
    private final int envelopeBytes;

    private long remainingBytes;
    private boolean begun;

    /// Creates the encoder of one response.
    ///
    /// @param whenSent closes the call
    StreamedRangeEncoder(RangeEncoder reply, StreamedRange rest, Runnable whenSent) {
        this.reply = reply;
        this.rest = rest;
        this.whenSent = whenSent;
        this.remainingBytes = rest.bytes();
        this.envelopeBytes = Math.toIntExact(reply.size() - remainingBytes);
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
        int kvBytes = 0;
        for (var kv : kvs) {
            kvBytes += kv.listedBytes();
        }
        remainingBytes -= kvBytes;
        var piece = new byte[kvBytes + envelopeBytes];
        var coded = CodedOutputStream.newInstance(piece);
        try {
            if (!begun) {
                begun = true;
                reply.writeBeginning(coded);
            }
            RangeEncoder.writeList(coded, kvs);
            if (remainingBytes == 0) {
                reply.writeEnd(coded);
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException("the chunk exceeds its computed size", impossible);
        }
        chunkConsumer.piece(piece, coded.getTotalBytesWritten(), remainingBytes == 0);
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
