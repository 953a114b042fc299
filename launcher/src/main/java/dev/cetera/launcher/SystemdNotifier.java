package dev.cetera.launcher;

import dev.cetera.logs.Log;
import dev.cetera.logs.Logs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Notifies systemd that the server is ready, through the socket that systemd names in the environment. Immutable.
final class SystemdNotifier {
    private static final Log LOG = Log.of("etcdmain");
    private static final String SOCKET_VARIABLE = "NOTIFY_SOCKET";
    /// The variable that holds the device and inode of the journal stream, such as `8:1234`.
    private static final String JOURNAL_VARIABLE = "JOURNAL_STREAM";
    /// A variable that systemd sets for every service.
    private static final String INVOCATION_VARIABLE = "INVOCATION_ID";
    private static final Path STANDARD_ERROR = Path.of("/proc/self/fd/2");

    private static final int MSG_DONTWAIT = 0x40;

    private final @Nullable String socket;
    private final String journalStream;
    private final boolean isService;

    private SystemdNotifier(@Nullable String socket, String journalStream, boolean isService) {
        this.socket = socket;
        this.journalStream = journalStream;
        this.isService = isService;
    }

    static SystemdNotifier of(Map<String, String> environment) {
        var socket = environment.getOrDefault(SOCKET_VARIABLE, "");
        return new SystemdNotifier(
                socket.isEmpty() ? null : socket,
                environment.getOrDefault(JOURNAL_VARIABLE, ""),
                environment.containsKey(INVOCATION_VARIABLE));
    }

    /// Returns whether standard error goes to the journal or elsewhere. The variable alone is not enough, because a
    /// service's child processes inherit it.
    Logs.Reader stderrReader() {
        if (journalStream.isEmpty()) {
            return Logs.Reader.PLAIN;
        }
        try {
            var attributes = Files.readAttributes(STANDARD_ERROR, "unix:dev,ino");
            boolean isJournal = journalStream.equals(attributes.get("dev") + ":" + attributes.get("ino"));
            return isJournal ? Logs.Reader.JOURNAL : Logs.Reader.PLAIN;
        } catch (IOException | UnsupportedOperationException e) {
            return Logs.Reader.PLAIN;
        }
    }

    /// Notifies systemd that the member is serving.
    void notifyReady() {
        if (socket != null) {
            sendState("READY=1", 0);
        } else if (isService) {
            LOG.error("forgot to set Type=notify in systemd service file?");
        }
    }

    /// Extends the start timeout whenever a counter grows, until the returned action is run.
    Runnable extendStartTimeout(LongSupplier progressCounter) {
        if (socket == null) {
            return () -> {};
        }
        Consumer<Duration> extend =
                timeout -> sendState("EXTEND_TIMEOUT_USEC=" + TimeUnit.MICROSECONDS.convert(timeout), MSG_DONTWAIT);
        return new StartTimeoutExtender(progressCounter, extend, StartTimeoutExtender.INTERVAL)::close;
    }

    /// Notifies systemd that the process is stopping. The notification is optional, so this never blocks.
    void notifyStopping() {
        if (socket != null) {
            sendState("STOPPING=1", MSG_DONTWAIT);
        }
    }

    private void sendState(String state, int flags) {
        var name = String.valueOf(socket);
        if (!UnixDatagrams.send(name, state.getBytes(StandardCharsets.UTF_8), flags)) {
            LOG.error("failed to notify systemd for readiness: " + name + " cannot be reached");
        }
    }
}
