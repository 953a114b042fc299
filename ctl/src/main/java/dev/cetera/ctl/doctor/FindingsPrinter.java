package dev.cetera.ctl.doctor;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.cetera.ctl.print.Printable;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Formats findings as text and as JSON. Stateless.
public final class FindingsPrinter {
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}]");
    private static final String INDENT = " ".repeat(9);

    private FindingsPrinter() {}

    /// Returns the lines of each finding and its remedy. A remedy that is part of an earlier one is not repeated.
    /// Control characters are escaped.
    public static List<String> lines(List<Finding> findings) {
        var lines = new ArrayList<String>();
        var printed = new ArrayList<Finding>();
        for (var finding : findings) {
            var member = finding.member().isEmpty() ? "" : " (" + finding.member() + ")";
            lines.add("%-8s %s%s: %s".formatted(finding.severity(), finding.check(), member, finding.message()));
            var steps = finding.remedy().lines().toList();
            var earlier = printed.stream()
                    .filter(previous -> previous.remedy().lines().toList().containsAll(steps))
                    .findFirst();
            if (earlier.isEmpty()) {
                steps.forEach(line -> lines.add(INDENT + (line.startsWith("#") ? "" : "$ ") + line));
                printed.add(finding);
            } else if (!steps.isEmpty()) {
                lines.add(INDENT + "# See the remedy of " + earlier.get().check() + " above.");
            }
        }
        return lines.stream().map(FindingsPrinter::escape).toList();
    }

    /// Returns the whole report: as text with a final verdict, and as JSON.
    public static Printable report(List<Finding> findings, @Nullable Version target) {
        Printable.Lines text = out -> {
            lines(findings).forEach(out::line);
            out.line((findings.isEmpty() ? "" : "\n") + verdict(findings, target));
        };
        return new Printable(text, null, null, () -> json(findings, target), null);
    }

    private static String verdict(List<Finding> findings, @Nullable Version target) {
        var highest = Severity.highest(findings);
        var result = "Result: " + status(highest) + ".";
        if (highest == Severity.INFO
                && findings.stream().anyMatch(finding -> finding.check().equals(Check.RECOVERY.id()))) {
            return "Result: the directories are intact. They do not show whether the cluster has a quorum.";
        }
        if (target == null) {
            return result;
        }
        return result + (highest == Severity.UNSAFE ? " Do not change to " : " No check prevents a change to ")
                + target.shortText() + ".";
    }

    private static String status(Severity highest) {
        return highest == Severity.INFO ? "healthy" : name(highest);
    }

    private static String name(Severity severity) {
        return severity.name().toLowerCase(Locale.ROOT);
    }

    private static String json(List<Finding> findings, @Nullable Version target) {
        var report = new JsonObject();
        report.addProperty("status", status(Severity.highest(findings)));
        report.addProperty("target", target == null ? "" : target.shortText());
        var array = new JsonArray();
        for (var finding : findings) {
            var object = new JsonObject();
            object.addProperty("severity", name(finding.severity()));
            object.addProperty("check", finding.check());
            object.addProperty("member", finding.member());
            object.addProperty("message", finding.message());
            object.addProperty("remedy", finding.remedy());
            array.add(object);
        }
        report.add("findings", array);
        return report.toString();
    }

    /// Escapes control characters.
    public static String escape(String text) {
        return CONTROL.matcher(text)
                .replaceAll(match -> Matcher.quoteReplacement(
                        "\\u%04x".formatted(match.group().codePointAt(0))));
    }
}
