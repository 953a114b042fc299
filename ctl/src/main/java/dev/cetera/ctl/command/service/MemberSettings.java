package dev.cetera.ctl.command.service;

import dev.cetera.text.TextFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// The arguments and variables of a member's process. Immutable.
///
/// @param resolver converts a path of the process to one of the host
record MemberSettings(List<String> arguments, Map<String, String> variables, UnaryOperator<Path> resolver) {
    static String variable(String flag) {
        return "ETCD_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    /// Returns whether a flag is among the arguments.
    boolean hasFlag(String flag) {
        return arguments.stream().anyMatch(argument -> argument.matches("--?" + flag + "(=.*)?"));
    }

    /// As [#value], for a flag that takes no further argument.
    Optional<String> booleanValue(String flag) {
        var explicit = arguments.stream()
                .map(argument -> argument.matches("--?" + flag) ? argument + "=true" : argument)
                .toList();
        return new MemberSettings(explicit, variables, resolver).value(flag);
    }

    /// Returns the last value of a flag that is no boolean, or else that of its variable.
    Optional<String> value(String flag) {
        var value = variables.get(variable(flag));
        for (int i = 0; i < arguments.size(); i++) {
            var argument = arguments.get(i);
            if (argument.matches("--?" + flag) && i + 1 < arguments.size()) {
                value = arguments.get(i + 1);
            } else if (argument.matches("--?" + flag + "=.*")) {
                value = argument.substring(argument.indexOf('=') + 1);
            }
        }
        return Optional.ofNullable(value);
    }

    /// Returns the present contents of the configuration file, which replaces the flags and variables.
    Optional<String> configFile() throws IOException {
        var file = value("config-file").orElse("");
        return file.isEmpty() ? Optional.empty() : Optional.of(TextFiles.read(resolver.apply(Path.of(file))));
    }
}
