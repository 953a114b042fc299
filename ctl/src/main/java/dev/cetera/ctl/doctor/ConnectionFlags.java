package dev.cetera.ctl.doctor;

import dev.cetera.ctl.line.Flags;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Copies the doctor's connection flags into the commands of its remedies, so that they run as printed. Settings from
/// environment variables need no copying. Passwords and tokens are omitted. Stateless.
public final class ConnectionFlags {
    private static final String PROGRAM = "ceteractl ";
    private static final List<String> NAMES = List.of(
            "endpoints",
            "discovery-srv",
            "discovery-srv-name",
            "insecure-discovery",
            "insecure-transport",
            "insecure-skip-tls-verify",
            "cacert",
            "cluster-ca",
            "cert",
            "key",
            "user");

    private ConnectionFlags() {}

    public static Finding addTo(Finding finding, Flags flags) {
        var remedy = finding.remedy().lines().map(line -> addTo(line, flags)).collect(Collectors.joining("\n"));
        return new Finding(finding.severity(), finding.check(), finding.member(), finding.message(), remedy);
    }

    /// Returns the flags for another command, each after a space.
    public static String of(Flags flags) {
        return format(flags, _ -> true);
    }

    /// Quotes a word for a POSIX shell where that is needed.
    public static String quote(String word) {
        return Remedies.quote(word);
    }

    private static String format(Flags flags, Predicate<String> isWanted) {
        var text = new StringBuilder();
        for (var name : NAMES) {
            if (flags.isSet(name) && isWanted.test(name)) {
                var value = name.equals("user") ? flags.text(name).split(":", 2)[0] : flags.text(name);
                text.append(" --").append(name).append('=').append(quote(value));
            }
        }
        return text.toString();
    }

    private static String addTo(String line, Flags flags) {
        if (!line.startsWith(PROGRAM) || line.contains(" --data-dir ")) {
            return line;
        }
        var extraFlags = format(flags, name -> !line.contains(" --" + name + " "));
        // Insert the flags after the command, which scripts may match, and before any shell comment.
        int commentIndex = line.lastIndexOf("  # ");
        boolean hasComment = commentIndex >= 0
                && line.chars().limit(commentIndex).filter(c -> c == '\'').count() % 2 == 0;
        return hasComment
                ? line.substring(0, commentIndex) + extraFlags + line.substring(commentIndex)
                : line + extraFlags;
    }
}
