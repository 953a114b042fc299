package dev.cetera.config;

import dev.cetera.golang.EditDistance;
import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/// Collects the directories that the settings name without effect: in a flag or variable that a configuration file
/// replaces, or in a key or variable that is misplaced or misspelled. Confined to one thread.
final class IgnoredDirectories {
    /// @param source the flag, variable or key
    private record Named(String path, String source, String reason) {}

    private final List<Named> named = new ArrayList<>();

    /// Adds the directories of the flags and variables that a file replaces. Call it before the file is read.
    ///
    /// @param includesDefault whether the default directory counts, although nothing names it
    void addReplaced(String file, Flags flags, Map<String, String> environment, boolean includesDefault) {
        var reason = file + " replaces all flags and variables";
        var dataDir = replaced(MemberSetting.DATA_DIR, flags, environment, reason);
        add(dataDir);
        add(replaced(MemberSetting.WAL_DIR, flags, environment, reason));
        if (dataDir.path.isEmpty()) {
            var name = replaced(MemberSetting.NAME, flags, environment, reason);
            if (!name.path.isEmpty()) {
                add(new Named(FlagValidator.defaultDataDir(name.path), name.source, reason));
            } else if (includesDefault) {
                var path = FlagValidator.defaultDataDir(flags.get(MemberSetting.NAME));
                add(new Named(path, "the default directory", reason));
            }
        }
    }

    private static Named replaced(
            Setting<String> setting, Flags flags, Map<String, String> environment, String reason) {
        var variable = flags.spec(setting.name()).environmentVariable();
        return flags.isSet(setting)
                ? new Named(flags.get(setting), "--" + setting.name(), reason)
                : new Named(environment.getOrDefault(variable, ""), variable, reason);
    }

    /// Adds a scalar of a configuration file, whether it takes effect or not.
    ///
    /// @param path the keys that lead to it
    void addKey(String file, List<String> path, String value) {
        if (resemblesDirectory(path.getLast())) {
            var source = "the key " + GoStrconv.quote(String.join(".", path));
            add(new Named(value, source, "it is misplaced, misspelled or repeated in " + file));
        }
    }

    /// Adds a variable that sets no flag.
    void addUnknownVariable(String variable, String value) {
        if (resemblesDirectory(variable)) {
            add(new Named(value, GoStrconv.quote(variable), "no flag has that variable"));
        }
    }

    private void add(Named directory) {
        if (!directory.path.isBlank() && !directory.path.contains("\0")) {
            named.add(directory);
        }
    }

    private static boolean resemblesDirectory(String name) {
        var word = name.toLowerCase(Locale.ROOT)
                .replaceAll("[^a-z]", "")
                .replaceFirst("^etcd", "")
                .replaceFirst("(directory|path|folder)$", "dir");
        return Stream.of("datadir", "waldir")
                .anyMatch(
                        flag -> Math.abs(word.length() - flag.length()) <= 2 && EditDistance.between(word, flag) <= 2);
    }

    List<IgnoredDirectory> withRemedy(String remedy) {
        return named.stream()
                .map(directory -> new IgnoredDirectory(
                        directory.path, directory.source + " is ignored, because " + directory.reason, remedy))
                .toList();
    }
}
