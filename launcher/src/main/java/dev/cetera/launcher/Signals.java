package dev.cetera.launcher;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntConsumer;

/// Handles the signals that stop the server. The log message and the exit status depend on which signal arrived, and
/// shutdown hooks do not reveal that. `sun.misc.Signal` does; it is accessed by reflection because a direct reference
/// causes a compiler warning.
final class Signals {
    static final int INTERRUPT = 2;
    static final int TERMINATE = 15;

    private static final Map<String, Integer> HANDLED = Map.of("INT", INTERRUPT, "TERM", TERMINATE);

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
        try {
            var signalType = Class.forName("sun.misc.Signal");
            var handlerType = Class.forName("sun.misc.SignalHandler");
            var name = signal == INTERRUPT ? "INT" : "TERM";
            var signalObject = signalType.getConstructor(String.class).newInstance(name);
            var _ = signalType
                    .getMethod("handle", signalType, handlerType)
                    .invoke(null, signalObject, handlerType.getField("SIG_DFL").get(null));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this JVM cannot reset signal handlers", e);
        }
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
        try {
            var signalType = Class.forName("sun.misc.Signal");
            var handlerType = Class.forName("sun.misc.SignalHandler");
            var handle = signalType.getMethod("handle", signalType, handlerType);
            var accept = MethodHandles.publicLookup()
                    .findVirtual(IntConsumer.class, "accept", MethodType.methodType(void.class, int.class))
                    .bindTo(listener);
            for (var entry : HANDLED.entrySet()) {
                var handler = MethodHandles.dropArguments(
                        MethodHandles.insertArguments(accept, 0, (int) entry.getValue()), 0, signalType);
                var signal = signalType.getConstructor(String.class).newInstance(entry.getKey());
                var proxy = MethodHandleProxies.asInterfaceInstance(handlerType, handler);
                var previous = handle.invoke(null, signal, proxy);
                boolean isWanted = entry.getValue() == TERMINATE || ignoredInterrupt == IgnoredInterrupt.HANDLED;
                // The JVM installs no handler for a signal that is ignored.
                if (isWanted
                        && Objects.equals(
                                previous, handlerType.getField("SIG_IGN").get(null))) {
                    stopIgnoring(entry.getValue());
                    handle.invoke(null, signal, proxy);
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this JVM cannot handle signals", e);
        }
    }
}
