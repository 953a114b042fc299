package dev.cetera.ctl.line;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Formats a command's help in etcdctl's layout, with columns aligned to 8-character tab stops.
public final class Help {
    private static final int TAB = 8;

    private Help() {}

    /// The reason that help is shown.
    public enum Trigger {
        REQUESTED,
        /// A group was invoked without a subcommand. Its help then also lists `--help`.
        MISSING_SUBCOMMAND
    }

    public static String page(Command<?> command, String version, String apiVersion, Trigger trigger) {
        var page = new StringBuilder();
        section(page, "NAME", List.of(command.title() + " - " + command.summary()));
        section(page, "USAGE", List.of(command.usageLine()));
        if (command.isRoot()) {
            section(page, "VERSION", List.of(version));
        }
        if (!command.children().isEmpty()) {
            section(page, "API VERSION", List.of(apiVersion));
            page.append("\nCOMMANDS:\n");
            var rows = new ArrayList<Row>();
            list(command, "", rows);
            columns(page, "\t", rows);
            page.append('\n');
        }
        if (!command.description().isEmpty()) {
            section(page, "DESCRIPTION", command.description().strip().lines().toList());
        }
        var ownFlags = new ArrayList<>(command.ownFlags());
        if (trigger == Trigger.MISSING_SUBCOMMAND) {
            ownFlags.add(
                    Flag.bool("help", false, "show help for " + command.name()).withShorthand("h"));
        }
        options(page, "OPTIONS", ownFlags);
        options(page, "GLOBAL OPTIONS", command.ancestorFlags());
        return page.toString();
    }

    public static String globalOptions(List<Flag> flags) {
        var page = new StringBuilder();
        options(page, "GLOBAL OPTIONS", flags);
        return page.toString();
    }

    private record Row(String left, String right) {}

    private static void list(Command<?> group, String prefix, List<Row> rows) {
        for (var child : group.children()) {
            var name = prefix + child.name();
            if (child.action() != null) {
                rows.add(new Row(name, child.summary()));
            }
            list(child, name + " ", rows);
        }
    }

    private static void section(StringBuilder page, String title, List<String> lines) {
        page.append(title).append(":\n");
        lines.forEach(line -> page.append('\t').append(line).append('\n'));
        page.append('\n');
    }

    private static void options(StringBuilder page, String title, List<Flag> flags) {
        if (flags.isEmpty()) {
            return;
        }
        page.append(title).append(":\n");
        var rows = flags.stream()
                .sorted(Comparator.comparing(Flag::name))
                .map(flag -> new Row(flag.synopsis(), flag.usage()))
                .toList();
        columns(page, "", rows);
        page.append('\n');
    }

    private static void columns(StringBuilder page, String indent, List<Row> rows) {
        int maxWidth = rows.stream().mapToInt(row -> row.left().length()).max().orElse(0);
        int column = nextTabStop(maxWidth);
        for (var row : rows) {
            int tabs = (column - row.left().length() + TAB - 1) / TAB;
            page.append(indent)
                    .append(row.left())
                    .append("\t".repeat(tabs))
                    .append(row.right())
                    .append('\n');
        }
    }

    private static int nextTabStop(int width) {
        return (width + 1 + TAB - 1) / TAB * TAB;
    }
}
