package dev.cetera.node.bootstrap;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/// A small JSON file of autopilot in the member directory. Immutable.
record JsonFile(Disk disk, Path memberDir, String name) {
    private static final int MAX_BYTES = 1 << 20;
    private static final Log LOG = Log.of("autopilot");

    /// Converts the contents, and throws if they are malformed.
    @FunctionalInterface
    interface Decoder<T> {
        T decode(JsonObject json) throws IOException;
    }

    /// Returns the decoded contents, or `defaultValue` if the file is missing or malformed.
    <T> T read(Decoder<T> decoder, T defaultValue) throws IOException {
        var path = memberDir.resolve(name);
        if (!disk.exists(path)) {
            return defaultValue;
        }
        var content = ByteBuffer.allocate((int) Math.min(disk.size(path), MAX_BYTES));
        try (var in = disk.open(path, OpenMode.READ)) {
            var _ = in.read(content, 0);
        }
        try {
            return decoder.decode(JsonParser.parseString(new String(content.array(), StandardCharsets.UTF_8))
                    .getAsJsonObject());
        } catch (IOException | RuntimeException e) {
            LOG.warning("ignoring the malformed file " + path + " (" + e + ")");
            return defaultValue;
        }
    }

    /// Replaces the file atomically and durably.
    void write(JsonObject json) throws IOException {
        disk.replace(memberDir.resolve(name), (json + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
