package dev.cetera.ctl.print;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.golang.GoQuoter;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/// The destination of a command's result. Keys and values are written as raw bytes. Immutable; lines from different
/// threads may interleave.
public final class Output {
    private static final int MAX_ENCODED_CHARS = 1 << 16;

    private final PrintStream stream;
    private final Encoding encoding;
    private final KeyValueMode mode;
    private final Version release;

    /// The encoding of printed keys and values.
    public enum Encoding {
        RAW,
        HEX
    }

    /// Which parts of a key-value pair are printed.
    public enum KeyValueMode {
        KEYS_AND_VALUES,
        VALUES
    }

    public Output(PrintStream stream, Encoding encoding, KeyValueMode mode) {
        this(stream, encoding, mode, Releases.NEWEST);
    }

    /// Creates an output.
    ///
    /// @param release the etcdctl release whose columns and texts are printed
    public Output(PrintStream stream, Encoding encoding, KeyValueMode mode, Version release) {
        this.release = release;
        this.stream = stream;
        this.encoding = encoding;
        this.mode = mode;
    }

    public Output withMode(KeyValueMode newMode) {
        return new Output(stream, encoding, newMode, release);
    }

    boolean has(Feature feature) {
        return feature.in(release);
    }

    /// Whether `--hex` is set and the output release applies it as `feature` describes.
    boolean isHex(Feature feature) {
        return encoding == Encoding.HEX && has(feature);
    }

    /// Writes a member or cluster ID in the `fields` format.
    void idField(String name, long id) {
        field(name, isHex(Feature.CTL_HEX_FIELDS) ? Long.toHexString(id) : Long.toUnsignedString(id));
    }

    /// Writes a lease ID in the `fields` format.
    void leaseField(String name, long id) {
        field(name, isHex(Feature.CTL_HEX_FIELDS) ? HexIds.lease(id) : id);
    }

    /// Writes a line. The stream encodes a long one incrementally, because it may fill most of the heap.
    public void line(String text) {
        if (text.length() > MAX_ENCODED_CHARS) {
            stream.println(text);
        } else {
            print(text.concat("\n"));
        }
    }

    /// Writes a line in the `fields` format.
    public void field(String name, Object value) {
        line("\"" + name + "\" : " + value);
    }

    /// Writes a line in the `fields` format with a key or a value.
    void quotedField(String name, ByteString content) {
        print("\"" + name + "\" : ");
        write(out -> GoQuoter.write(content, out));
        stream.write('\n');
    }

    /// Writes text as UTF-8. The stream's own encoder takes several times as long without C2.
    public void print(String text) {
        stream.writeBytes(text.getBytes(StandardCharsets.UTF_8));
    }

    public void writeRaw(ByteString content) {
        stream.writeBytes(content.toByteArray());
    }

    /// Writes bytes to a stream.
    interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    void write(Content content) {
        try {
            content.writeTo(stream);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // a PrintStream throws none
        }
    }

    public void keyValue(KeyValue keyValue) {
        if (mode == KeyValueMode.KEYS_AND_VALUES) {
            printBytes(keyValue.getKey());
        }
        printBytes(keyValue.getValue());
    }

    private void printBytes(ByteString content) {
        if (encoding == Encoding.HEX) {
            line(GoStrconv.hex(content));
        } else {
            var line = new byte[content.size() + 1];
            content.copyTo(line, 0);
            line[content.size()] = '\n';
            stream.writeBytes(line);
        }
    }

    public void flush() {
        stream.flush();
    }
}
