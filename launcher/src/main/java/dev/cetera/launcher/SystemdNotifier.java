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
    private static final String SOCKET = "NOTIFY_SOCKET";
    /// The variable that holds the device and inode of the journal stream, such as `8:1234`.
    private static final String JOURNAL = "JOURNAL_STREAM";
    /// A variable that systemd sets for every service.
    private static final String INVOCATION = "INVOCATION_ID";
    private static final Path STANDARD_ERROR = Path.of("/proc/self/fd/2");

    private static final int MSG_DONTWAIT = 0x40;

    private final @Nullable String socket;
    private final String journal;
    private final boolean service;

    private SystemdNotifier(@Nullable String socket, String journal, boolean service) {
        this.socket = socket;
        this.journal = journal;
        this.service = service;
    }

    static SystemdNotifier of(Map<String, String> environment) {
        var socket = environment.getOrDefault(SOCKET, "");
        return new SystemdNotifier(
                socket.isEmpty() ? null : socket,
                environment.getOrDefault(JOURNAL, ""),
                environment.containsKey(INVOCATION));
    }

    /// Returns whether standard error goes to the journal or elsewhere. The variable alone is not enough, because a
    /// service's child processes inherit it.
    Logs.Reader errorsReader() {
        if (journal.isEmpty()) {
            return Logs.Reader.ANYBODY;
        }
        try {
            var file = Files.readAttributes(STANDARD_ERROR, "unix:dev,ino");
            boolean same = journal.equals(file.get("dev") + ":" + file.get("ino"));
            return same ? Logs.Reader.JOURNAL : Logs.Reader.ANYBODY;
        } catch (IOException | UnsupportedOperationException unknown) {
            return Logs.Reader.ANYBODY;
        }
    }

    /// Notifies systemd that the member is serving.
    void ready() {
        if (socket != null) {
            sendState("READY=1", 0);
        } else if (service) {
            LOG.error("forgot to set Type=notify in systemd service file?");
        }
    }

    /// Extends the start timeout whenever a counter grows, until the returned action is run.
    Runnable extendStartTimeout(LongSupplier steps) {
        if (socket == null) {
            return () -> {};
        }
        Consumer<Duration> extend =
                time -> sendState("EXTEND_TIMEOUT_USEC=" + TimeUnit.MICROSECONDS.convert(time), MSG_DONTWAIT);
        return new StartTimeoutExtender(steps, extend, StartTimeoutExtender.INTERVAL)::close;
    }

    /// Notifies systemd that the process is stopping. The notification is optional, so this never blocks.
    void stopping() {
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
