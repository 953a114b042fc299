package dev.cetera.ctl.session;

import dev.cetera.golang.RawText;
import dev.cetera.version.Product;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What the caller gave to the launcher script, and a child process must get unchanged. The script and the JVM add
/// variables and descriptors of their own, so `save_inheritance` in `bin/jvm.sh` records the original ones. Immutable.
///
/// @param environment names and values as [RawText]
record Inheritance(Map<String, String> environment, Set<Integer> descriptors) {
    /// The prefix of numbered variables, each with one original `NAME=value`.
    private static final String ENTRY_PREFIX = "CETERA_INHERITED_ENV_";

    private static final String DESCRIPTORS = "CETERA_INHERITED_FDS";

    /// The user's `LC_ALL`, which is all that the script saves on a system without procfs.
    private static final String LOCALE = "CETERA_LC_ALL";

    Inheritance {
        environment = Map.copyOf(environment);
        descriptors = Set.copyOf(descriptors);
    }

    static Inheritance ofThisProcess() {
        var variables = ownEnvironment();
        var descriptors = variables.get(DESCRIPTORS);
        if (descriptors == null) {
            variables.remove(Product.PROGRAM_VARIABLE);
            var locale = variables.remove(LOCALE);
            if (locale != null) {
                variables.compute("LC_ALL", (_, _) -> locale.isEmpty() ? null : locale);
            }
            return new Inheritance(variables, Set.of());
        }
        variables.keySet().removeIf(name -> !name.startsWith(ENTRY_PREFIX));
        return new Inheritance(
                parse(variables.values()),
                Stream.of(descriptors.strip().split(" ")).map(Integer::valueOf).collect(Collectors.toSet()));
    }

    /// Reads procfs, because the JDK replaces bytes that are not text.
    private static Map<String, String> ownEnvironment() {
        try {
            var entries = Files.readString(Path.of("/proc/self/environ"), StandardCharsets.ISO_8859_1);
            return parse(Stream.of(entries.split("\0")).map(RawText::ofLatin1).toList());
        } catch (IOException _) {
            return new TreeMap<>(System.getenv());
        }
    }

    private static Map<String, String> parse(Collection<String> entries) {
        var variables = new TreeMap<String, String>();
        for (var entry : entries) {
            int equals = entry.indexOf('=');
            if (equals > 0) {
                variables.put(entry.substring(0, equals), entry.substring(equals + 1));
            }
        }
        return variables;
    }
}
