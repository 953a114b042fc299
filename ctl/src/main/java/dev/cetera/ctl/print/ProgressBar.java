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

    private final AtomicLong done = new AtomicLong();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final PrintStream out;
    private final int width;
    private final long total;
    private final LongFunction<String> unit;
    private final long startNanos;
    private final Thread drawThread;

    @GuardedBy("this")
    private boolean displayed;

    /// When the progress bar is displayed.
    public enum Visibility {
        AT_ONCE,
        /// Only after a delay, so that short operations show no bar.
        WHEN_IT_TAKES_LONG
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
    /// @param unit formats amounts
    public ProgressBar(PrintStream out, int width, Visibility when, long total, LongFunction<String> unit) {
        this.out = out;
        this.width = width;
        this.total = total;
        this.unit = unit;
        this.startNanos = System.nanoTime();
        this.drawThread = Thread.ofPlatform().name("progress").daemon().start(() -> drawLoop(when));
    }

    public void add(long more) {
        done.addAndGet(more);
    }

    private void drawLoop(Visibility when) {
        try {
            if (when == Visibility.WHEN_IT_TAKES_LONG && ended.await(DISPLAY_DELAY_MILLIS, TimeUnit.MILLISECONDS)) {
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
        out.print("\r" + line(done.get(), total, unit, System.nanoTime() - startNanos, stage, width));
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
    static String line(long done, long total, LongFunction<String> unit, long nanos, Stage stage, int width) {
        var counters = " " + unit.apply(done) + " / " + unit.apply(total) + " ";
        var percent = String.format(Locale.ROOT, " %6.2f%%", 100.0 * done / total);
        var time = time(done, total, nanos, stage);
        int barWidth = width - counters.length() - percent.length() - time.length() - 2;
        var line = new StringBuilder(counters);
        if (barWidth > 0) {
            int filled = Math.clamp((long) Math.ceil((double) barWidth * done / total), 0, barWidth);
            line.append('B')
                    .append("o".repeat(filled == barWidth || filled == 0 ? filled : filled - 1))
                    .append(filled == barWidth || filled == 0 ? "" : "m")
                    .append(" ".repeat(barWidth - filled))
                    .append('!');
        }
        return line.append(percent).append(time).toString();
    }

    private static String time(long done, long total, long nanos, Stage stage) {
        if (stage == Stage.RUNNING && done == 0) {
            return "";
        }
        double shown = stage == Stage.ENDED ? nanos : (double) nanos / done * Math.max(0, total - done);
        return " " + GoDuration.text(Duration.ofSeconds((long) (shown / 1e9)));
    }
}
