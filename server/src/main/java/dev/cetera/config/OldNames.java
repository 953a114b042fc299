package dev.cetera.config;

import dev.cetera.config.FlagSpec.Support;
import java.util.List;
import java.util.Set;

/// The flags that etcd first released with the prefix `experimental-`. Stateless.
///
/// An old name is a separate flag while arguments, variables and files are parsed. [#resolve] then copies its value to
/// the current name, which is the only one that other code reads.
final class OldNames {
    private static final String PREFIX = "experimental-";
    private static final Set<String> RENAMED = Set.of(
            "backend-bbolt-freelist-type",
            "bootstrap-defrag-threshold-megabytes",
            "compact-hash-check-time",
            "compaction-batch-limit",
            "compaction-sleep-interval",
            "corrupt-check-time",
            "distributed-tracing-address",
            "distributed-tracing-instance-id",
            "distributed-tracing-sampling-rate",
            "distributed-tracing-service-name",
            "downgrade-check-time",
            "enable-distributed-tracing",
            "memory-mlock",
            "peer-skip-client-san-verification",
            "snapshot-catchup-entries",
            "warning-apply-duration",
            "warning-unary-request-duration",
            "watch-progress-notify-interval");

    private OldNames() {}

    /// Returns the spec of the old name for each of these flags that has one.
    static List<FlagSpec> flags(List<FlagSpec> currentFlags) {
        return currentFlags.stream()
                .filter(flag -> RENAMED.contains(flag.name()))
                .map(flag -> FlagSpec.flag(
                        PREFIX + flag.name(),
                        flag.kind(),
                        flag.defaultValue(),
                        Support.RENAMED,
                        "Old name of --" + flag.name() + "."))
                .toList();
    }

    /// Returns the current name for an old name, and any other name unchanged.
    static String currentName(String name) {
        var unprefixed = name.startsWith(PREFIX) ? name.substring(PREFIX.length()) : name;
        return RENAMED.contains(unprefixed) ? unprefixed : name;
    }

    /// Returns the name under which the user gave a flag, for messages.
    static String nameAsGiven(Flags flags, String name) {
        return flags.isSet(PREFIX + name) ? PREFIX + name : name;
    }

    /// Copies the values of old names to the current names. Configurations written for several releases set both,
    /// so an old name with the default value does not override the current one.
    static void resolve(Flags flags, List<Note> notes) {
        for (var oldFlag : flags.specs()) {
            if (oldFlag.support() != Support.RENAMED || !flags.isSet(oldFlag.name())) {
                continue;
            }
            var name = currentName(oldFlag.name());
            if (flags.isSet(name) && !flags.isChanged(oldFlag.name())) {
                continue;
            }
            if (flags.isChanged(name) && !flags.text(name).equals(flags.text(oldFlag.name()))) {
                var warning = "--" + oldFlag.name() + " and --" + name + " differ, using the former; please use --"
                        + name + " only";
                notes.add(new Note(Note.Level.WARNING, "etcdmain", warning));
            }
            flags.put(name, flags.text(oldFlag.name()));
        }
    }
}
