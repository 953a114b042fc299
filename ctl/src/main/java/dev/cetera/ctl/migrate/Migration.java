package dev.cetera.ctl.migrate;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.print.JsonPrinter;
import dev.cetera.golang.RawText;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import dev.cetera.v2.V2Node;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Writes v2 nodes to a backend, using each node's modified index as its revision. Confined to one thread.
///
/// @param lastIndex the index of the last raft entry that the nodes reflect
public record Migration(Backend backend, long lastIndex) {
    /// The version of every migrated key. The v2 store does not record how often a key has changed.
    private static final long VERSION = 1;

    /// The size limit of a transformer's key-value: the largest value that the backend stores.
    private static final int MAX_KEY_VALUE_BYTES = 256 << 20;

    /// Migrates each key unchanged. Directories have no v3 equivalent and are skipped.
    public void migrateUnchanged(List<V2Node> nodes) throws IOException {
        for (var node : nodes) {
            var value = node.value();
            if (!node.dir() && value != null) {
                put(KeyValue.put(
                        RawText.bytes(node.key()).toByteArray(),
                        node.createdIndex(),
                        node.modifiedIndex(),
                        VERSION,
                        RawText.bytes(value).toByteArray(),
                        0));
            }
        }
        commit();
    }

    /// Migrates the nodes through a transformer process. It reads concatenated JSON nodes, and writes protobuf
    /// key-values, each prefixed with its 8-byte little-endian length.
    public void migrateWithTransformer(Process transformer, List<V2Node> nodes)
            throws IOException, InterruptedException {
        var writer =
                Thread.ofVirtual().name("transformer").start(() -> writeNodes(transformer.getOutputStream(), nodes));
        boolean complete;
        try (var output = transformer.getInputStream()) {
            complete = readKeyValues(output);
        } catch (IOException e) {
            // Unlike Process.destroy, this does not wait for the writer to release the input stream.
            transformer.toHandle().destroy();
            throw e;
        }
        writer.join();
        int code = transformer.waitFor();
        if (code != 0) {
            throw new IOException("exit status " + code);
        }
        if (!complete) {
            throw new IOException("the transformer's output ends in the middle of a key-value");
        }
        commit();
    }

    /// Puts the key-values of the transformer's output. Returns false if the last one is truncated.
    private boolean readKeyValues(InputStream output) throws IOException {
        while (true) {
            var length = output.readNBytes(Long.BYTES);
            if (length.length < Long.BYTES) {
                return length.length == 0;
            }
            long size = ByteBuffer.wrap(length).order(ByteOrder.LITTLE_ENDIAN).getLong();
            if (size < 0 || size > MAX_KEY_VALUE_BYTES) {
                throw new IOException("the transformer announced a key-value of " + Long.toUnsignedString(size)
                        + " bytes; the limit is " + MAX_KEY_VALUE_BYTES);
            }
            var keyValue = output.readNBytes((int) size);
            if (keyValue.length < size) {
                return false;
            }
            put(KeyValue.of(keyValue));
        }
    }

    /// Writes the nodes to the transformer. If it exits early, its exit code reports the failure.
    private static void writeNodes(OutputStream transformer, List<V2Node> nodes) {
        try (transformer) {
            for (var node : nodes) {
                transformer.write(json(node).getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException _) {
            // The transformer has closed its input.
        }
    }

    static String json(V2Node node) {
        var json = new JsonPrinter().open().name("key").text(node.key());
        if (node.value() != null) {
            json.name("value").text(node.value());
        }
        if (node.dir()) {
            json.name("dir").raw(true);
        }
        if (node.expiration() != null) {
            json.name("expiration").text(node.expiration().toString());
        }
        if (node.ttlSeconds() != 0) {
            json.name("ttl").raw(node.ttlSeconds());
        }
        if (node.modifiedIndex() != 0) {
            json.name("modifiedIndex").raw(node.modifiedIndex());
        }
        if (node.createdIndex() != 0) {
            json.name("createdIndex").raw(node.createdIndex());
        }
        return json.close().toString();
    }

    private void put(KeyValue keyValue) {
        backend.put(Bucket.KEY, Revision.putKey(keyValue.modRevision(), 0), keyValue.encoded());
    }

    /// Commits all keys atomically with the consistent index, so that the entries up to `lastIndex` are not applied
    /// again.
    ///
    /// The keys may precede or replace existing records, which neither the key index nor the records' checksum
    /// allows for. Both are dropped, after a last verification, and the next start rebuilds them.
    private void commit() throws IOException {
        try (var file = backend.snapshot()) {
            RecordCheck.verify(file);
        }
        var _ = backend.annotate(
                backend.generation(), annotation -> annotation.withCheckpoint(ByteString.EMPTY, RecordSums.EMPTY));
        backend.consistentIndex(Math.max(lastIndex, backend.consistentIndex()));
        backend.commit();
    }
}
