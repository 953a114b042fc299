package dev.cetera.lab.released;

import dev.cetera.config.CommandLine;
import dev.cetera.ctl.command.Commands;
import dev.cetera.ctl.line.Command;
import dev.cetera.testkit.ReleasedApi;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// The server flags, environment variables, configuration file keys and `ceteractl` commands of the released commit
/// keep their names, types and defaults. Help texts are not pinned.
class CommandLinesTest {
    private static final Pattern EXPECTED_TYPE = Pattern.compile("cannot unmarshal .* of type ([\\w.\\[\\]]+)");
    private static final Pattern HELP_LINE = Pattern.compile("\t(--\\S+ '.*')");

    @Test
    void releasedServerFlagsKeepTheirNamesTypesAndDefaults() throws Exception {
        ReleasedApi.assertStillPresent("server-settings", serverSettings());
    }

    @Test
    void releasedCeteractlCommandsAndFlagsAreUnchanged() throws Exception {
        ReleasedApi.assertStillPresent("ceteractl", commands("ceteractl", Commands.ROOT));
    }

    private static List<String> commands(String path, Command<?> command) {
        var lines = new ArrayList<>(List.of(path));
        for (var flag : command.ownFlags()) {
            var prefix = path + " --" + flag.name();
            lines.add(prefix + " " + flag.kind() + " '" + flag.defaultValue() + "'");
            if (!flag.shorthand().isEmpty()) {
                lines.add(prefix + " -" + flag.shorthand());
            }
        }
        command.children().forEach(child -> lines.addAll(commands(path + " " + child.name(), child)));
        return lines;
    }

    private static List<String> serverSettings() throws Exception {
        var lines = new TreeSet<String>();
        for (var flag : (List<?>) call(Class.forName("dev.cetera.config.ServerFlags"), "all")) {
            var name = call(flag, "name").toString();
            var kind = call(flag, "kind").toString();
            var defaultValue = call(flag, "defaultValue").toString();
            var choices = (List<?>) call(flag, "choices");
            // Lists and feature gates are strings on the command line.
            lines.add("flag --" + name + " " + kind.replaceAll("^(LIST|GATES)$", "STRING") + " '" + defaultValue + "'");
            choices.forEach(choice -> lines.add("flag --" + name + " accepts " + choice));

            var value = switch (kind) {
                case "BOOL" -> String.valueOf(!Boolean.parseBoolean(defaultValue));
                case "DURATION" -> "7s";
                case "URLS" -> "http://127.0.0.1:7";
                case "CHOICE" -> choices.getLast().toString();
                case "GATES" -> "InitialCorruptCheck=true";
                default -> "7";
            };
            var variable = "ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
            if (withoutNotes(parse(Map.of(variable, value)))
                            .equals(withoutNotes(parse(Map.of(), "--" + name + "=" + value)))
                    && !parse(Map.of(variable, value)).contains("unrecognized environment variable")) {
                lines.add("variable " + variable);
            }
            for (var section : List.of("", "client-transport-security", "peer-transport-security")) {
                lines.addAll(fileKey(section, name));
            }
        }
        for (var command : List.of("gateway", "grpc-proxy", "dev")) {
            HELP_LINE
                    .matcher(parse(Map.of(), command, "--help"))
                    .results()
                    .forEach(flag -> lines.add(command + " " + flag.group(1)));
        }
        return List.copyOf(lines);
    }

    /// Probes a key with a value of the wrong type: an unknown key is ignored, and a known key reports its type.
    private static List<String> fileKey(String section, String name) throws Exception {
        var entry = name + ": {}";
        var file = Files.createTempFile("cetera", ".yml");
        try {
            Files.writeString(file, section.isEmpty() ? entry : section + ": {" + entry + "}");
            var key = section.isEmpty() ? name : section + "." + name;
            var lines = new ArrayList<String>();
            EXPECTED_TYPE
                    .matcher(parse(Map.of(), "--config-file=" + file))
                    .results()
                    .forEach(type -> lines.add("key " + key + " " + type.group(1)));
            if (lines.contains("key " + key + " []string")) {
                // A key that has become a list may still accept a single string.
                Files.writeString(file, Files.readString(file).replace(": {}", ": one"));
                if (!EXPECTED_TYPE
                        .matcher(parse(Map.of(), "--config-file=" + file))
                        .find()) {
                    lines.add("key " + key + " string");
                }
            }
            return lines;
        } finally {
            Files.delete(file);
        }
    }

    /// Returns the resulting configuration or error as text.
    private static String parse(Map<String, String> environment, String... arguments) {
        return CommandLine.read(List.of(arguments), environment).toString();
    }

    private static String withoutNotes(String outcome) {
        return outcome.replaceFirst("(?s), notes=.*", "");
    }

    /// Calls a method of the package-private flag table; `target` is an instance, or a class for a static method.
    private static Object call(Object target, String name) throws ReflectiveOperationException {
        var method = (target instanceof Class<?> type ? type : target.getClass()).getDeclaredMethod(name);
        method.setAccessible(true);
        return method.invoke(target);
    }
}
