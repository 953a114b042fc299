package dev.cetera.ctl.migrate;

import dev.cetera.ctl.print.JsonPrinter;
import dev.cetera.golang.RawText;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.Revision;
import dev.cetera.v2.V2Node;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Writes v2 nodes to a backend, using each node's modified index as its revision. Confined to one thread.
///
/// @param upTo the index of the last raft entry that the nodes reflect
public record Migration(Backend backend, long upTo) {
    /// The version of every migrated key. The v2 store does not record how often a key has changed.
    private static final long VERSION = 1;

    /// Migrates each key unchanged. Directories have no v3 equivalent and are skipped.
    public void asTheyAre(List<V2Node> nodes) throws IOException {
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
    public void madeBy(Process program, List<V2Node> nodes) throws IOException, InterruptedException {
        var writer = Thread.ofVirtual().name("transformer").start(() -> writeNodes(program.getOutputStream(), nodes));
        try (var output = new DataInputStream(program.getInputStream())) {
            var length = new byte[Long.BYTES];
            while (true) {
                try {
                    output.readFully(length);
                } catch (EOFException e) {
                    break;
                }
                var size =
                        ByteBuffer.wrap(length).order(ByteOrder.LITTLE_ENDIAN).getLong();
                put(KeyValue.of(output.readNBytes(Math.toIntExact(size))));
            }
        }
        writer.join();
        int code = program.waitFor();
        if (code != 0) {
            throw new IOException("exit status " + code);
        }
        commit();
    }

    /// Writes the nodes to the transformer. If it exits early, its exit code reports the failure.
    private static void writeNodes(OutputStream program, List<V2Node> nodes) {
        try (program) {
            for (var node : nodes) {
                program.write(json(node).getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException e) {
            Thread.currentThread().interrupt();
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

    private void put(KeyValue pair) {
        backend.put(Bucket.KEY, Revision.putKey(pair.modRevision(), 0), pair.encoded());
    }

    /// Commits all keys atomically with the consistent index, so that the entries up to `upTo` are not applied again.
    private void commit() throws IOException {
        backend.consistentIndex(Math.max(upTo, backend.consistentIndex()));
        backend.commit();
    }
}
