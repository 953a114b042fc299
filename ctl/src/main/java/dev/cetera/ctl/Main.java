package dev.cetera.ctl;

import dev.cetera.ctl.session.Signals;
import dev.cetera.ctl.session.Terminal;
import dev.cetera.golang.RawText;
import java.io.BufferedOutputStream;
import java.io.Console;
import java.io.File;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;

/// The program.
public final class Main {
    /// Kept, since a logger that nobody holds forgets its level.
    private static final Logger LIBRARIES = Logger.getLogger("io.grpc");

    private static final int BUFFER_BYTES = 1 << 16;
    private static final int USUAL_WIDTH = 80;

    private Main() {}

    private static Optional<Console> console() {
        return Optional.ofNullable(System.console()).filter(Console::isTerminal);
    }

    /// As the terminal's own driver has it, which Java does not tell.
    private static int width() {
        try {
            var asked = new ProcessBuilder("stty", "size")
                    .redirectInput(new File("/dev/tty"))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            var size = new String(asked.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
            int columns = Integer.parseInt(size.substring(size.indexOf(' ') + 1));
            return columns > 0 ? columns : USUAL_WIDTH;
        } catch (IOException | NumberFormatException e) {
            return USUAL_WIDTH; // no such program, or no such terminal: the bar may be too short or too long
        }
    }

    /// By the terminal's own driver too: Java does it only where the output is a terminal as well.
    private static void echo(Terminal.Echo wanted) {
        try {
            var _ = new ProcessBuilder("stty", wanted == Terminal.Echo.ON ? "echo" : "-echo")
                    .redirectInput(ProcessBuilder.Redirect.INHERIT)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
        } catch (IOException e) {
            return; // no such program: the password can still be typed, for all to see
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// Java puts U+FFFD for what is no UTF-8; keys and values are taken as they were typed.
    private static List<String> typed(String[] arguments) {
        if (Stream.of(arguments).noneMatch(each -> each.contains("\ufffd"))) {
            return List.of(arguments);
        }
        try {
            // A zero ends each, and those of the JVM come first.
            var bytes = Files.readAllBytes(Path.of("/proc/self/cmdline"));
            var all = new String(bytes, StandardCharsets.ISO_8859_1).split("\0", -1);
            return Stream.of(all)
                    .limit(all.length - 1)
                    .skip(all.length - 1 - arguments.length)
                    .map(RawText::ofLatin1)
                    .toList();
        } catch (IOException e) {
            return List.of(arguments); // this system has no such file
        }
    }

    public static void main(String[] arguments) {
        Signals.endProgram();
        // What libraries have to say of a connection is for whoever asks for it; the commands tell what failed.
        if (!List.of(arguments).contains("--debug")) {
            LIBRARIES.setLevel(Level.OFF);
        }
        var out = new PrintStream(
                new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), BUFFER_BYTES),
                false,
                StandardCharsets.UTF_8);
        var err = new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);
        var terminal = new Terminal(System.in, out, err, System.getenv(), Main::console, Main::echo, Main::width);
        int code = new Ctl(terminal).run(typed(arguments));
        // Halt: what commands had to give back they have, and nothing else needs a tidy end. The JVM waits up to 300 ms
        // for threads that are in native code, such as those that serve connections; they have ended.
        Runtime.getRuntime().halt(code);
    }
}
