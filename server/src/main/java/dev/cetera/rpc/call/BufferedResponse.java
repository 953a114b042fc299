package dev.cetera.rpc.call;

import dev.cetera.rpc.ChunkedResponseSink;
import io.grpc.Drainable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Queue;

/// A complete response that is too large for grpc-java to buffer, handed out in chunks as the client reads. Chunks are
/// requested one at a time, from any thread.
final class BufferedResponse implements ChunkedResponseSink.Source {
    private static final int CHUNK_BYTES = 64 * 1024;

    private final Queue<byte[]> chunks;
    private final Runnable whenGone;
    private final Runnable whenSent;

    /// Splits a serialized response into chunks.
    ///
    /// @param message the message as its marshaller streams it
    /// @param whenGone run when the chunks have been released
    /// @param whenSent closes the call
    BufferedResponse(InputStream message, int size, Runnable whenGone, Runnable whenSent) {
        var chunker = new ChunkingStream(size);
        try {
            int _ = ((Drainable) message).drainTo(chunker);
        } catch (IOException impossible) {
            throw new UncheckedIOException("cannot write to an in-memory buffer", impossible);
        }
        this.chunks = chunker.chunks;
        this.whenGone = whenGone;
        this.whenSent = whenSent;
    }

    @Override
    public void next(int bytes, ChunkedResponseSink.ChunkConsumer chunkConsumer) {
        var chunk = chunks.remove();
        chunkConsumer.piece(chunk, chunk.length, chunks.isEmpty());
    }

    @Override
    public void sent() {
        whenGone.run();
        whenSent.run();
    }

    @Override
    public void dropped() {
        chunks.clear();
        whenGone.run();
    }

    /// Fills arrays of a fixed size, and a last one with the remainder. Confined to the constructor.
    private static final class ChunkingStream extends OutputStream {
        final Queue<byte[]> chunks = new ArrayDeque<>();
        private long remainingBytes;
        private byte[] chunk = {};
        private int filled;

        ChunkingStream(long size) {
            remainingBytes = size;
        }

        @Override
        public void write(int one) {
            write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] from, int offset, int length) {
            int at = offset;
            int rest = length;
            while (rest > 0) {
                if (filled == chunk.length) {
                    chunk = new byte[(int) Math.min(CHUNK_BYTES, remainingBytes)];
                    chunks.add(chunk);
                    remainingBytes -= chunk.length;
                    filled = 0;
                }
                int part = Math.min(rest, chunk.length - filled);
                System.arraycopy(from, at, chunk, filled, part);
                filled += part;
                at += part;
                rest -= part;
            }
        }
    }
}
