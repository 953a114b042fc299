package dev.cetera.ctl.session;

import dev.cetera.client.CanceledException;
import dev.cetera.client.EtcdException;
import dev.cetera.signal.SignalHandler;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
    private static final Map<String, SignalHandler> JVM_HANDLERS = new HashMap<>();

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
        for (var signal : List.of("HUP", "INT", "TERM")) {
            var previous = SignalHandler.DEFAULT.install(signal);
            if (previous.isPresent()) {
                JVM_HANDLERS.put(signal, previous.get());
            }
        }
    }

    private static void restoreJvmHandlers() {
        for (var entry : JVM_HANDLERS.entrySet()) {
            var _ = entry.getValue().install(entry.getKey());
        }
        JVM_HANDLERS.clear();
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
        var onInterrupt = JVM_HANDLERS.get("INT");
        if (onTerminate != null && onInterrupt != null && onInterrupt.isIgnore()) {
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
