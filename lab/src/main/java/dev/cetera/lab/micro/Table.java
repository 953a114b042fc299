package dev.cetera.lab.micro;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.Locale;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.results.BenchmarkResult;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.format.OutputFormat;

/// Prints a row for each benchmark as soon as it finishes, and forwards JMH's own output to a delegate. Confined to
/// JMH's runner.
final class Table implements OutputFormat {
    private static final String PACKAGE = "dev.cetera.";

    private final PrintWriter out;
    private final OutputFormat delegate;

    /// Creates a table that prints to `out`. `delegate` receives all of JMH's own output.
    Table(PrintWriter out, OutputFormat delegate) {
        this.out = out;
        this.delegate = delegate;
    }

    @Override
    public void startRun() {
        delegate.startRun();
        row("bench", "ns/op", "+/-", "B/op");
    }

    @Override
    public void endBenchmark(BenchmarkResult result) {
        delegate.endBenchmark(result);
        var time = result.getPrimaryResult();
        var allocated = result.getSecondaryResults().get("gc.alloc.rate.norm");
        row(
                result.getParams().getBenchmark().replaceFirst("^" + PACKAGE, ""),
                number(time.getScore()),
                number(time.getScoreError()),
                allocated == null ? "-" : number(allocated.getScore()));
    }

    private static String number(double value) {
        return Double.isNaN(value) ? "-" : String.format(Locale.ROOT, "%,.1f", value);
    }

    private void row(String bench, String time, String error, String allocated) {
        out.println(String.format(Locale.ROOT, "%-56s %12s %12s %12s", bench, time, error, allocated));
        out.flush();
    }

    @Override
    public void startBenchmark(BenchmarkParams bench) {
        delegate.startBenchmark(bench);
    }

    @Override
    public void iteration(BenchmarkParams bench, IterationParams params, int iteration) {
        delegate.iteration(bench, params, iteration);
    }

    @Override
    public void iterationResult(BenchmarkParams bench, IterationParams params, int iteration, IterationResult data) {
        delegate.iterationResult(bench, params, iteration, data);
    }

    @Override
    public void endRun(Collection<RunResult> results) {
        delegate.endRun(results);
    }

    @Override
    public void print(String text) {
        delegate.print(text);
    }

    @Override
    public void println(String text) {
        delegate.println(text);
    }

    @Override
    public void verbosePrintln(String text) {
        delegate.verbosePrintln(text);
    }

    @Override
    public void write(int b) {
        delegate.write(b);
    }

    @Override
    public void write(byte[] bytes) throws IOException {
        delegate.write(bytes);
    }

    @Override
    public void flush() {
        delegate.flush();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
