package dev.cetera.ctl.session;

import dev.cetera.client.CanceledException;
import dev.cetera.client.EtcdException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/// Handles SIGHUP, SIGINT and SIGTERM for commands that must release something before they exit. The command then exits
/// with its own code; the JVM forces the exit only if that takes too long.
///
/// While no instance is open, a signal [ends the process immediately][#restoreDefaultAction]. Confined to the thread
/// that runs the command; instances are closed in reverse order of opening.
public final class Signals implements AutoCloseable {
    private static final long GRACE_PERIOD_SECONDS = 10;

    /// The JVM's own handlers by signal name, saved while the OS default action is installed. Empty while the JVM
    /// handles the signals.
    private static final Map<String, Object> JVM_HANDLERS = new HashMap<>();

    private final Thread hook;
    private final boolean outermost;

    private Signals(Runnable hook) {
        this.hook = new Thread(hook);
        this.outermost = !JVM_HANDLERS.isEmpty();
    }

    /// Restores the OS default action, so that a signal kills the process. The JVM would instead exit with a code,
    /// after which a shell continues its script despite Ctrl-C and systemd marks a stopped service as failed.
    public static void restoreDefaultAction() {
        if (ProcessHandle.current().pid() == 1) {
            return; // PID 1, as in a container, ignores the default action and must exit by itself
        }
        try {
            var defaultHandler = Objects.requireNonNull(
                    Class.forName("sun.misc.SignalHandler").getField("SIG_DFL").get(null));
            for (var signal : List.of("HUP", "INT", "TERM")) {
                JVM_HANDLERS.put(signal, setHandler(signal, defaultHandler));
            }
        } catch (ReflectiveOperationException e) {
            return; // with -Xrs, the JVM has installed no handlers
        }
    }

    private static void restoreJvmHandlers() {
        try {
            for (var entry : JVM_HANDLERS.entrySet()) {
                var _ = setHandler(entry.getKey(), entry.getValue());
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot restore the previous signal handler", e);
        }
        JVM_HANDLERS.clear();
    }

    /// Installs a signal handler. Uses reflection because referencing `sun.misc` causes compiler warnings.
    ///
    /// @return the previous handler
    static Object setHandler(String signal, Object handler) throws ReflectiveOperationException {
        var signalType = Class.forName("sun.misc.Signal");
        var handlerType = Class.forName("sun.misc.SignalHandler");
        var signalObject = signalType.getConstructor(String.class).newInstance(signal);
        return Objects.requireNonNull(
                signalType.getMethod("handle", signalType, handlerType).invoke(null, signalObject, handler));
    }

    /// Runs `action` if a signal arrives while the result is open, and then allows a grace period for cleanup.
    ///
    /// @throws CanceledException if a signal has already arrived
    public static Signals onSignal(Runnable action) {
        return onSignalWithoutGrace(() -> {
            action.run();
            try {
                TimeUnit.SECONDS.sleep(GRACE_PERIOD_SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /// Allows a grace period for cleanup if a signal arrives while the result is open.
    ///
    /// @throws CanceledException if a signal has already arrived
    public static Signals withGracePeriod() {
        stopIgnoringInterrupts();
        return onSignal(() -> {});
    }

    /// Makes SIGINT work even if the process has started with it ignored, as a script's background job does. For the
    /// commands in which etcdctl handles SIGINT; the others keep ignoring it. Call it while no instance is open.
    public static void stopIgnoringInterrupts() {
        var onTerminate = JVM_HANDLERS.get("TERM");
        if (onTerminate != null && String.valueOf(JVM_HANDLERS.get("INT")).equals("SIG_IGN")) {
            PosixSpawn.stopIgnoringInterrupts();
            JVM_HANDLERS.put("INT", onTerminate);
        }
    }

    /// Like [#onSignal], but without a grace period: the JVM exits as soon as `action` returns.
    public static Signals onSignalWithoutGrace(Runnable action) {
        var signals = new Signals(action);
        restoreJvmHandlers();
        try {
            Runtime.getRuntime().addShutdownHook(signals.hook);
        } catch (IllegalStateException e) {
            throw CanceledException.of(EtcdException.Fate.NOT_APPLIED);
        }
        return signals;
    }

    @Override
    public void close() {
        if (!hook.isAlive()) {
            try {
                var _ = Runtime.getRuntime().removeShutdownHook(hook);
            } catch (IllegalStateException e) {
                return; // shutdown has just begun; the next wait reports the signal
            }
            if (outermost) {
                restoreDefaultAction();
            }
        }
    }
}
