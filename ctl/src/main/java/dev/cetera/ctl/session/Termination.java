package dev.cetera.ctl.session;

import dev.cetera.signal.SignalHandler;
import java.util.HashMap;
import java.util.Map;

/// Records SIGHUP and SIGTERM for a command that cleans up after them and must then end by the signal, as it would
/// without a handler. Shutdown hooks still run, so open it inside [Signals#onSignal].
///
/// Confined to the thread that runs the command, except for the recorded signal.
public final class Termination implements AutoCloseable {
    private static final int EXIT_BY_SIGNAL = 128;
    private static final Map<String, Integer> NUMBERS = Map.of("HUP", 1, "TERM", 15);

    /// The number of the signal that has arrived, or 0.
    private static volatile int received;

    private final Map<String, SignalHandler> previousHandlers = new HashMap<>();

    private Termination() {}

    /// Records the signals until the result is closed. One that the process ignores stays ignored.
    public static Termination watch() {
        var termination = new Termination();
        NUMBERS.forEach((signal, number) -> SignalHandler.of(() -> onSignal(number))
                .install(signal)
                .ifPresent(previous -> termination.previousHandlers.put(signal, previous)));
        return termination;
    }

    /// Starts the JVM's shutdown, as its own handler does.
    private static void onSignal(int number) {
        received = number;
        Runtime.getRuntime().exit(EXIT_BY_SIGNAL + number);
    }

    /// Returns whether one of the signals has arrived.
    public static boolean isRequested() {
        return received != 0;
    }

    /// Ends the process by the recorded signal, if there is one.
    ///
    /// @return the code to exit with: `code` without a signal, and the shell's for it in PID 1, which survives it
    public static int complete(int code) {
        if (received == 0) {
            return code;
        }
        PosixSpawn.raiseWithDefaultAction(received);
        return EXIT_BY_SIGNAL + received;
    }

    @Override
    public void close() {
        for (var entry : previousHandlers.entrySet()) {
            var _ = entry.getValue().install(entry.getKey());
        }
    }
}
