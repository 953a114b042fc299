package dev.cetera.lab.campaign;

import java.io.Console;
import java.io.PrintStream;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Displays a campaign's progress. On a terminal, a status line below the other output is redrawn in place; otherwise
/// the status is printed periodically as a normal line.
///
/// Guarded by its own monitor; redraws on its own thread.
final class Progress implements AutoCloseable {
    private final PrintStream out;
    private final boolean terminal;
    private final Thread thread;
    private Supplier<String> status = () -> "";
    private boolean drawn;

    private Progress(PrintStream out, boolean terminal) {
        this.out = out;
        this.terminal = terminal;
        long pauseMillis = terminal ? 500 : 15_000;
        this.thread = Thread.ofPlatform().name("progress").daemon().unstarted(() -> run(pauseMillis));
    }

    static Progress onStandardOutput() {
        var progress = new Progress(
                System.out,
                Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false));
        progress.thread.start();
        return progress;
    }

    /// Sets the source of the status line.
    synchronized void show(Supplier<String> newStatus) {
        status = newStatus;
    }

    private void run(long pauseMillis) {
        try {
            while (true) {
                TimeUnit.MILLISECONDS.sleep(pauseMillis);
                draw();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void draw() {
        String line = status.get();
        if (terminal) {
            out.print("\r" + line + "\u001b[K");
            drawn = true;
        } else if (!line.isEmpty()) {
            out.println(line);
        }
        out.flush();
    }

    /// Prints a permanent line above the status line.
    synchronized void println(String line) {
        erase();
        out.println(line);
        if (terminal) {
            draw();
        }
        out.flush();
    }

    private void erase() {
        if (drawn) {
            out.print("\r\u001b[K");
            drawn = false;
        }
    }

    /// Stops the thread and erases the status line.
    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        synchronized (this) {
            erase();
            out.flush();
        }
    }
}
