package dev.cetera.text;

import com.google.common.io.CharStreams;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/// Turns the bytes of a text file into text. A byte order mark selects the encoding and is removed; a file without
/// one is UTF-8. Malformed bytes are an error, never a replacement character. Stateless.
public final class TextFiles {
    /// What is wrong with a file that cannot be decoded. It follows the file's name in a message.
    public static final String NOT_TEXT = "is neither UTF-8 nor UTF-16 with a byte order mark";

    private TextFiles() {}

    public static String decode(byte[] content) throws CharacterCodingException {
        try (var reader = new YamlUnicodeReader(new ByteArrayInputStream(content))) {
            return CharStreams.toString(reader);
        } catch (CharacterCodingException e) {
            throw e;
        } catch (IOException e) {
            throw new UncheckedIOException(e); // reading an array does not fail
        }
    }

    /// Decodes a format whose content is ASCII and whose comments may be in any encoding, such as PEM. Go's programs
    /// read these formats as bytes, so malformed text is left to their parsers, which refuse it outside a comment.
    public static String decodeAsciiFormat(byte[] content) {
        try {
            return decode(content);
        } catch (CharacterCodingException e) {
            return new String(content, StandardCharsets.UTF_8);
        }
    }

    /// Reads and decodes a file. If it is not text, the exception's message names it and says so.
    public static String read(Path file) throws IOException {
        try {
            return decode(Files.readAllBytes(file));
        } catch (CharacterCodingException e) {
            throw new IOException(file + " " + NOT_TEXT, e);
        }
    }
}
