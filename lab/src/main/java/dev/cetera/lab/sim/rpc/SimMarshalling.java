package dev.cetera.lab.sim.rpc;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;

/// Serializes messages for simulated calls.
final class SimMarshalling {
    private SimMarshalling() {}

    static byte[] bytes(InputStream message) {
        try (message) {
            return message.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // the stream is in memory
        }
    }

    /// A message in the trace. Its text is built lazily, and its hash is that of its bytes, so it is the same in
    /// every process.
    record TracedMessage(Object message, byte[] bytes) {
        private static final int MAX_CHARACTERS = 400;

        @Override
        public int hashCode() {
            return Arrays.hashCode(bytes);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof TracedMessage tracedMessage && Arrays.equals(bytes, tracedMessage.bytes);
        }

        @Override
        public String toString() {
            var text = message instanceof Message protoMessage
                    ? TextFormat.printer().emittingSingleLine(true).printToString(protoMessage)
                    : bytes.length + " bytes";
            return text.length() <= MAX_CHARACTERS ? text : text.substring(0, MAX_CHARACTERS) + "...";
        }
    }
}
