package dev.cetera.text;

import com.google.common.io.CharStreams;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/// Turns the bytes of a text file into text. A byte order mark selects the encoding and is removed; a file without
/// one is UTF-8. Malformed bytes are an error, never a replacement character. Stateless.
public final class TextFiles {
    /// What is wrong with a file that cannot be decoded. It follows the file's name in a message.
    public static final String NOT_TEXT = "is neither UTF-8 nor UTF-16 with a byte order mark";

    /// What UTF-16 adds to ASCII: its marks, and one zero byte per character.
    private static final Pattern WIDE_BYTES = Pattern.compile("\\xFF\\xFE|\\xFE\\xFF|(?<!\\x00)\\x00(?!\\x00)");

    private static final String WIDE_NO_BREAK_SPACE = "\u00a0\0";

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

    /// Decodes a format whose content is ASCII, such as PEM. [#decode] does not do for it: Go's programs read it as
    /// bytes, so its comments may be in any encoding, and users join its files, so one may be UTF-16 only in
    /// part. A mark at the start would then hide the later CAs or revocations.
    public static String decodeAsciiFormat(byte[] content) {
        var bytes = new String(content, StandardCharsets.ISO_8859_1).replace(WIDE_NO_BREAK_SPACE, " ");
        var narrow = WIDE_BYTES.matcher(bytes).replaceAll("").getBytes(StandardCharsets.ISO_8859_1);
        return new String(narrow, StandardCharsets.UTF_8).replace("\uFEFF", "");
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
