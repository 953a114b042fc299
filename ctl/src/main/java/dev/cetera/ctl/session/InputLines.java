package dev.cetera.ctl.session;

import com.google.protobuf.ByteString;
import dev.cetera.golang.GoSpace;
import dev.cetera.golang.RawText;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Reads standard input by lines, as [RawText]. Only LF ends a line, because a CR can be part of a value. A UTF-8 byte
/// order mark before the first line is dropped. Nothing is read ahead, so another reader can continue. Confined to one
/// thread.
public final class InputLines {
    private static final String BYTE_ORDER_MARK = "\ufeff";

    /// Ends the search for further text in an endless input.
    private static final int MAX_PENDING_BYTES = 1 << 20;

    private final Terminal terminal;
    private int number;

    public InputLines(Terminal terminal) {
        this.terminal = terminal;
    }

    /// Returns the number of the line that was read last, counted from 1.
    public int number() {
        return number;
    }

    /// Returns the next line without its LF, or null at the end of the input.
    public @Nullable String next() throws IOException {
        var bytes = ByteString.newOutput();
        int next = terminal.in().read();
        if (next < 0) {
            return null;
        }
        for (; next >= 0 && next != '\n'; next = terminal.in().read()) {
            bytes.write(next);
        }
        var line = RawText.of(bytes.toByteString());
        return ++number == 1 && line.startsWith(BYTE_ORDER_MARK) ? line.substring(1) : line;
    }

    /// Returns the first line with text among the input that has already arrived, trimmed, or null if there is none.
    /// It never waits, and discards the rest. What was typed ahead at a terminal is left for the shell.
    public @Nullable String pendingText() throws IOException {
        var in = terminal.in();
        if (in.available() == 0 || terminal.console().get().isPresent()) {
            return null;
        }
        var pending = ByteString.copyFrom(in.readNBytes(Math.min(in.available(), MAX_PENDING_BYTES)));
        for (var line : RawText.of(pending).split("\n", -1)) {
            number++;
            var text = GoSpace.trim(line);
            if (!text.isEmpty()) {
                return text;
            }
        }
        return null;
    }
}
