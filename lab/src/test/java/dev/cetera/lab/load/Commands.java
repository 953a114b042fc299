package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Program;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import picocli.CommandLine;

/// Runs the lab's commands as `bin/lab` does, but for what they print.
final class Commands {
    private static final Pattern NUMBER = Pattern.compile("-?[\\d,]*\\d(\\.\\d+)?");

    /// @param code as the process would exit with
    record Output(int code, String out, String err) {}

    private Commands() {}

    /// "cetera" is what the tests try.
    static ServerOptions serverOptions() {
        return new ServerOptions(name -> name.equals("cetera") ? Program.asShipped() : Program.named(name));
    }

    static Output run(Object command, String... arguments) {
        var out = new StringWriter();
        var err = new StringWriter();
        int code = new CommandLine(command)
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(arguments);
        return new Output(code, out.toString(), err.toString());
    }

    /// Parses a table of figures into the numbers of each row, by the figure's name.
    static Map<String, List<Double>> figures(String table) {
        var figures = new LinkedHashMap<String, List<Double>>();
        table.lines()
                .skip(2)
                .map(line -> line.split("\\|", 3))
                .forEach(row -> figures.put(row[1].strip(), numbers(row[2])));
        return figures;
    }

    /// The numbers in a row of a table.
    static List<Double> numbers(String cells) {
        return NUMBER.matcher(cells)
                .results()
                .map(MatchResult::group)
                .map(number -> Double.valueOf(number.replace(",", "")))
                .toList();
    }
}
