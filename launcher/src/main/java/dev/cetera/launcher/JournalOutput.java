package dev.cetera.launcher;

import dev.cetera.logs.LogOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Sends each line to the systemd journal, with its priority, in the journal's native protocol. Immutable.
///
/// @param fallback receives the lines that the journal does not accept
record JournalOutput(Path socket, LogOutput fallback) implements LogOutput {
    static final Path SYSTEM_SOCKET = Path.of("/run/systemd/journal/socket");

    static JournalOutput open(Path socket, LogOutput fallback) throws IOException {
        if (!Files.exists(socket)) {
            throw new IOException("can't find journal (" + socket + " does not exist)");
        }
        return new JournalOutput(socket, fallback);
    }

    @Override
    public void write(List<Line> lines) throws IOException {
        for (var line : lines) {
            if (!UnixDatagrams.send(socket.toString(), entry(line), 0)) {
                fallback.write(List.of(line));
            }
        }
    }

    /// The message is prefixed with its length, so a line break in it cannot start another field.
    private static byte[] entry(Line line) {
        var header = ("PRIORITY=" + line.priority() + "\nSYSLOG_IDENTIFIER=etcd\nMESSAGE\n")
                .getBytes(StandardCharsets.UTF_8);
        var text = line.text().getBytes(StandardCharsets.UTF_8); // the trailing newline terminates the field
        return ByteBuffer.allocate(header.length + Long.BYTES + text.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(header)
                .putLong(text.length - 1L)
                .put(text)
                .array();
    }
}
