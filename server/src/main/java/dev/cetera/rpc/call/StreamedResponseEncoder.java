package dev.cetera.rpc.call;

import com.google.protobuf.CodedOutputStream;
import dev.cetera.api.Refusal;
import dev.cetera.node.Callback;
import dev.cetera.node.StreamedRange;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.call.ResponseLayout.Section;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/// Reads and encodes the key-values of a response as the client consumes them. Chunks are requested one at a time,
/// from any thread.
final class StreamedResponseEncoder implements ChunkedResponseSink.Source {
    private final StreamedRange unreadRange;
    private final Runnable sentCallback;

    /// The sections that have not been started.
    private final Queue<Section> sections;

    /// The field number of the current section's key-values, and (next field) how many of them are left.
    private int field;

    private long remaining;

    /// @param unreadRange the key-values of all sections
    /// @param sentCallback closes the call
    StreamedResponseEncoder(ResponseLayout layout, StreamedRange unreadRange, Runnable sentCallback) {
        this.sections = new ArrayDeque<>(layout.sections());
        this.unreadRange = unreadRange;
        this.sentCallback = sentCallback;
    }

    @Override
    public int maxItemBytes() {
        return unreadRange.maxKvBytes();
    }

    @Override
    public void nextChunk(int bytes, ChunkedResponseSink.ChunkConsumer chunkConsumer) {
        unreadRange.readNext(bytes, new Callback<>() {
            @Override
            public void onSuccess(List<KeyValue> kvs) {
                if (kvs.isEmpty()) {
                    chunkConsumer.onFailure(); // the range was closed in the meantime
                } else {
                    var chunk = encode(kvs);
                    chunkConsumer.onChunk(chunk, chunk.length, remaining == 0);
                }
            }

            @Override
            public void onError(Refusal error) {
                chunkConsumer.onFailure();
            }
        });
    }

    /// Encodes key-values, with all other fields up to the next key-value or the end.
    private byte[] encode(List<KeyValue> kvs) {
        var chunk = new byte[size(kvs)];
        var coded = CodedOutputStream.newInstance(chunk);
        try {
            startSections(coded);
            for (var kv : kvs) {
                coded.writeByteArray(field, kv.encoded());
                remaining--;
                startSections(coded);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the chunk exceeds its computed size", e);
        }
        return chunk;
    }

    private void startSections(CodedOutputStream coded) throws IOException {
        while (remaining == 0 && !sections.isEmpty()) {
            var section = sections.remove();
            coded.writeRawBytes(section.fields());
            field = section.field();
            remaining = section.keyValueCount();
        }
    }

    private int size(List<KeyValue> kvs) {
        int size = 0;
        for (var kv : kvs) {
            size += kv.repeatedFieldBytes();
        }
        long preceding = remaining;
        for (var section : sections) {
            if (preceding > kvs.size()) {
                break;
            }
            size += section.fields().size();
            preceding += section.keyValueCount();
        }
        return size;
    }

    @Override
    public void onSent() {
        sentCallback.run();
    }

    @Override
    public void onDropped() {
        unreadRange.close();
    }
}
