package dev.cetera.ctl.systemd;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// How a unit's files declare its next start. Unlike a [Launch], it needs no process, but lacks what a script adds.
/// Immutable.
///
/// @param arguments the words of `ExecStart=`. systemd prints no quotes, so an argument with a blank is split.
/// @param variables those that are not empty. They may hold passwords.
public record DeclaredLaunch(List<String> arguments, Map<String, String> variables, Path directory) {
    private static final Pattern ASSIGNMENT = Pattern.compile("\\s*(\\w+)\\s*=(.*)");
    private static final Pattern REFERENCE = Pattern.compile("\\$\\{?(\\w+)}?");

    public static DeclaredLaunch of(UnitState unit) throws IOException {
        var variables = new HashMap<String, String>();
        unit.words("Environment").forEach(word -> assign(word, variables));
        for (var pattern : unit.environmentFiles()) {
            for (var file : matches(pattern)) {
                var text = new String(Files.readAllBytes(file), UTF_8);
                text.replaceAll("(?m)^\\s*[#;].*", "")
                        .replace("\\\n", "")
                        .lines()
                        .forEach(line -> assign(line, variables));
            }
        }
        var unset = unit.words("UnsetEnvironment");
        variables
                .entrySet()
                .removeIf(variable -> variable.getValue().isEmpty()
                        || unset.contains(variable.getKey())
                        || unset.contains(variable.getKey() + "=" + variable.getValue()));
        var command = REFERENCE
                .matcher(unit.startCommand())
                .replaceAll(name -> Matcher.quoteReplacement(variables.getOrDefault(name.group(1), "")));
        return new DeclaredLaunch(
                List.of(unquote(command).split("[\\s;]+", -1)),
                Map.copyOf(variables),
                Path.of("/").resolve(unit.text("WorkingDirectory").replaceFirst("^[!-]", "")));
    }

    private static void assign(String text, Map<String, String> variables) {
        var assignment = ASSIGNMENT.matcher(text);
        if (assignment.matches()) {
            variables.put(assignment.group(1), unquote(assignment.group(2)));
        }
    }

    private static String unquote(String text) {
        return text.replaceAll("[\"']", "").strip();
    }

    /// Returns the files that a path names, whose last element may have wildcards.
    private static List<Path> matches(Path pattern) throws IOException {
        var files = new ArrayList<Path>();
        var directory = pattern.resolveSibling(".");
        try (var entries = Files.newDirectoryStream(directory, String.valueOf(pattern.getFileName()))) {
            entries.forEach(files::add);
        } catch (NoSuchFileException _) {
            // The file is optional, or a command creates it before the start.
        }
        return files.stream().filter(Files::isRegularFile).sorted().toList();
    }
}
