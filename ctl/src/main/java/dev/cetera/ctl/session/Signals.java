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
/// While no instance is open, a signal [ends the process immediately][#endProgram]. Confined to the thread that runs
/// the command; instances are closed in reverse order of opening.
public final class Signals implements AutoCloseable {
    private static final long TIDY_SECONDS = 10;

    /// What the JVM does at each signal; empty while it does so.
    private static final Map<String, Object> PUT_ASIDE = new HashMap<>();

    private final Thread hook;
    private final boolean outermost;

    private Signals(Runnable hook) {
        this.hook = new Thread(hook);
        this.outermost = !PUT_ASIDE.isEmpty();
    }

    /// From now on the program dies of a signal, as those do that take none. The JVM would exit with a code: a
    /// shell then goes on with its script after Ctrl-C, and systemd counts a service that it has stopped as
    /// failed.
    public static void endProgram() {
        if (ProcessHandle.current().pid() == 1) {
            return; // as in a container: no signal kills the first process, it has to exit
        }
        try {
            var byDefault = Objects.requireNonNull(
                    Class.forName("sun.misc.SignalHandler").getField("SIG_DFL").get(null));
            for (var signal : List.of("HUP", "INT", "TERM")) {
                PUT_ASIDE.put(signal, handle(signal, byDefault));
            }
        } catch (ReflectiveOperationException e) {
            return; // it was started with -Xrs, and has left them alone
        }
    }

    private static void leaveToJvm() {
        try {
            for (var each : PUT_ASIDE.entrySet()) {
                var _ = handle(each.getKey(), each.getValue());
            }
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException("cannot restore the previous signal handler", impossible);
        }
        PUT_ASIDE.clear();
    }

    /// By reflection, because the compiler warns of naming these classes.
    ///
    /// @return what has handled it before
    private static Object handle(String signal, Object handler) throws ReflectiveOperationException {
        var signalType = Class.forName("sun.misc.Signal");
        var handlerType = Class.forName("sun.misc.SignalHandler");
        var named = signalType.getConstructor(String.class).newInstance(signal);
        return Objects.requireNonNull(
                signalType.getMethod("handle", signalType, handlerType).invoke(null, named, handler));
    }

    /// Runs `then` when a signal comes, as long as this is open. After that the program has some time to tidy up.
    ///
    /// @throws CanceledException if a signal has come already
    static Signals on(Runnable then) {
        return last(() -> {
            then.run();
            try {
                TimeUnit.SECONDS.sleep(TIDY_SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /// Leaves time to tidy up, whatever is being done when a signal comes.
    ///
    /// @throws CanceledException if one has come already
    public static Signals leaveTime() {
        return on(() -> {});
    }

    /// The same for what is the last to be done: the JVM ends the program right after it.
    static Signals last(Runnable then) {
        var signals = new Signals(then);
        leaveToJvm();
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
                return; // a signal came just now: the program is ending, and the next that waits is told so
            }
            if (outermost) {
                endProgram();
            }
        }
    }
}
