package dev.cetera.ctl.line;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// The help pages of the v2 commands, in the layout of etcdctl's v2 mode. Stateless.
public final class V2Help {
    private V2Help() {}

    public static String page(Command<?> command) {
        var name = command.path().stream().map(Command::name).collect(Collectors.joining(" "));
        var usage = command.action() != null
                ? name + " [command options]" + command.usageLine().substring(name.length())
                : name + (command.isRoot() ? " [global options]" : "") + " command [command options] [arguments...]";
        var commands = new LinkedHashMap<String, String>();
        command.children().forEach(child -> commands.put(child.name(), child.summary()));
        var flags = new LinkedHashMap<String, String>();
        command.ownFlags().forEach(flag -> flags.put(spellings(flag), description(flag)));
        flags.put(spellings(V2CommandLine.HELP), V2CommandLine.HELP.usage());
        return "NAME:\n   " + name + " - " + command.summary() + "\n\nUSAGE:\n   " + usage + "\n"
                + section("COMMANDS", commands)
                + section(command.isRoot() ? "GLOBAL OPTIONS" : "OPTIONS", flags);
    }

    private static String spellings(Flag flag) {
        var value = flag.kind() == Flag.Kind.BOOL ? "" : " value";
        return List.of(flag.name(), flag.shorthand()).stream()
                .filter(name -> !name.isEmpty())
                .map(name -> (name.length() == 1 ? "-" : "--") + name + value)
                .collect(Collectors.joining(", "));
    }

    private static String description(Flag flag) {
        boolean showDefault =
                flag.kind() != Flag.Kind.BOOL && !flag.defaultValue().isEmpty();
        return flag.usage() + (showDefault ? " (default: " + flag.defaultValue() + ")" : "");
    }

    private static String section(String title, Map<String, String> rows) {
        int width = rows.keySet().stream().mapToInt(String::length).max().orElse(0);
        var text = new StringBuilder(rows.isEmpty() ? "" : "\n" + title + ":\n");
        rows.forEach((left, right) -> text.append("   " + left + " ".repeat(width - left.length() + 2) + right + "\n"));
        return text.toString();
    }
}
