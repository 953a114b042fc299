package dev.cetera.ctl.print;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.golang.GoDuration;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/// A progress bar that is redrawn on one terminal line, such as `12 / 60 Booooooom !  20.00% 48s`. Any thread may
/// report progress; a dedicated thread draws.
public final class ProgressBar implements AutoCloseable {
    private static final long REDRAW_INTERVAL_MILLIS = 200;
    private static final long DISPLAY_DELAY_MILLIS = 500;

    private final AtomicLong completed = new AtomicLong();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final PrintStream out;
    private final int width;
    private final long total;
    private final LongFunction<String> formatter;
    private final long startNanos;
    private final Thread drawThread;

    @GuardedBy("this")
    private boolean displayed;

    /// When the progress bar is displayed.
    public enum Visibility {
        IMMEDIATE,
        /// Only after a delay, so that short operations show no bar.
        DELAYED
    }

    /// Whether the operation is still running.
    enum Stage {
        RUNNING,
        ENDED
    }

    /// Starts the drawing thread.
    ///
    /// @param width the terminal width, in characters
    /// @param total the total amount of work; must be positive
    /// @param formatter formats amounts
    public ProgressBar(PrintStream out, int width, Visibility visibility, long total, LongFunction<String> formatter) {
        this.out = out;
        this.width = width;
        this.total = total;
        this.formatter = formatter;
        this.startNanos = System.nanoTime();
        this.drawThread = Thread.ofPlatform().name("progress").daemon().start(() -> drawLoop(visibility));
    }

    public void add(long amount) {
        completed.addAndGet(amount);
    }

    private void drawLoop(Visibility visibility) {
        try {
            if (visibility == Visibility.DELAYED && ended.await(DISPLAY_DELAY_MILLIS, TimeUnit.MILLISECONDS)) {
                return;
            }
            do {
                draw(Stage.RUNNING);
            } while (!ended.await(REDRAW_INTERVAL_MILLIS, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void draw(Stage stage) {
        displayed = true;
        out.print("\r" + line(completed.get(), total, formatter, System.nanoTime() - startNanos, stage, width));
        out.flush();
    }

    /// Stops the drawing thread. If the bar was shown, draws its final state and ends the line.
    @Override
    public void close() {
        ended.countDown();
        try {
            drawThread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        synchronized (this) {
            if (displayed) {
                draw(Stage.ENDED);
                out.println();
            }
        }
    }

    /// Renders the bar. The time is the estimated remainder while running, and the elapsed time at the end.
    static String line(
            long completed, long total, LongFunction<String> formatter, long elapsedNanos, Stage stage, int width) {
        var counters = " " + formatter.apply(completed) + " / " + formatter.apply(total) + " ";
        var percent = String.format(Locale.ROOT, " %6.2f%%", 100.0 * completed / total);
        var time = time(completed, total, elapsedNanos, stage);
        int barWidth = width - counters.length() - percent.length() - time.length() - 2;
        var line = new StringBuilder(counters);
        if (barWidth > 0) {
            int filled = Math.clamp((long) Math.ceil((double) barWidth * completed / total), 0, barWidth);
            line.append('B')
                    .append("o".repeat(filled == barWidth || filled == 0 ? filled : filled - 1))
                    .append(filled == barWidth || filled == 0 ? "" : "m")
                    .append(" ".repeat(barWidth - filled))
                    .append('!');
        }
        return line.append(percent).append(time).toString();
    }

    private static String time(long completed, long total, long elapsedNanos, Stage stage) {
        if (stage == Stage.RUNNING && completed == 0) {
            return "";
        }
        double displayNanos = stage == Stage.ENDED
                ? elapsedNanos
                : (double) elapsedNanos / completed * Math.max(0, total - completed);
        return " " + GoDuration.format(Duration.ofSeconds((long) (displayNanos / 1e9)));
    }
}
