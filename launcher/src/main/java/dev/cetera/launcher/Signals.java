package dev.cetera.launcher;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.cetera.signal.SignalHandler;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.function.IntConsumer;

/// Handles the signals that stop the server. The log message and the exit status depend on which signal arrived, and
/// shutdown hooks do not reveal that.
final class Signals {
    static final int INTERRUPT = 2;
    static final int TERMINATE = 15;

    /// What happens to SIGINT if the process starts with it ignored, as a script's background job does.
    enum IgnoredInterrupt {
        /// As in etcd's member and v2 proxy.
        HANDLED,
        /// As in etcd's gateway and gRPC proxy.
        STAYS_IGNORED
    }

    private Signals() {}

    /// Returns the signal's name for the log.
    static String name(int signal) {
        return signal == INTERRUPT ? "interrupt" : "terminated";
    }

    /// Restores the signal's default action and raises it, so that the parent process sees which signal caused the
    /// exit.
    static void raiseWithDefaultAction(int signal) {
        var _ = install(SignalHandler.DEFAULT, signal);
        kill(signal);
    }

    /// Calls `kill(2)` directly, because the JVM can raise only signals that it handles.
    @SuppressWarnings("restricted") // the descriptor matches the C signature
    private static void kill(int signal) {
        var linker = Linker.nativeLinker();
        var kill = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("kill"), FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));
        try {
            int _ = (int) kill.invokeExact((int) ProcessHandle.current().pid(), signal);
        } catch (Throwable e) {
            throw new IllegalStateException("the process failed to terminate itself", e);
        }
    }

    @SuppressWarnings("restricted") // the arguments match the C signature, and SIG_DFL is the null pointer
    private static void stopIgnoring(int signal) {
        var linker = Linker.nativeLinker();
        var setAction = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("signal"), FunctionDescriptor.ofVoid(JAVA_INT, ADDRESS));
        try {
            setAction.invokeExact(signal, MemorySegment.NULL);
        } catch (Throwable e) {
            throw new IllegalStateException("cannot reset the action of signal " + signal, e);
        }
    }

    /// Calls the listener on a JVM thread with the number of each SIGINT or SIGTERM.
    static void installHandler(IgnoredInterrupt ignoredInterrupt, IntConsumer listener) {
        for (int signal : List.of(INTERRUPT, TERMINATE)) {
            var handler = SignalHandler.of(() -> listener.accept(signal));
            boolean isWanted = signal == TERMINATE || ignoredInterrupt == IgnoredInterrupt.HANDLED;
            if (install(handler, signal).isIgnore() && isWanted) {
                stopIgnoring(signal);
                var _ = install(handler, signal);
            }
        }
    }

    /// Returns the previous handler.
    private static SignalHandler install(SignalHandler handler, int signal) {
        return handler.install(signal == INTERRUPT ? "INT" : "TERM")
                .orElseThrow(() -> new IllegalStateException("this JVM cannot handle signals"));
    }
}
