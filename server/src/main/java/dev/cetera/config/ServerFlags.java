package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.RETIRED;
import static dev.cetera.config.FlagSpec.flag;

import dev.cetera.config.FlagSpec.Support;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The member's flag table, assembled from the groups of [MemberSetting]. `--help` and `docs/flags.md` are generated
/// from it. Immutable.
final class ServerFlags {
    static final String USAGE = """
            usage: cetera [flags]
                   Start a member.

                   cetera --version
                   Print the version.

                   cetera --check-config [flags]
                   Check whether a member accepts these settings, and change nothing.

                   cetera -h | --help
                   Describe the flags.

                   cetera --config-file PATH
                   Read all settings from a YAML or JSON file; ignore other flags and variables.

                   cetera dev [flags]
                   Start a local cluster for trying Cetera.

                   cetera gateway start [flags]
                   Start a TCP proxy.

                   cetera grpc-proxy start [flags]
                   Start a gRPC proxy.
            """;

    /// The text printed below a group's title.
    static final Map<String, String> REMARKS = Map.of(
            "proxy",
            "These flags run an HTTP proxy for the v2 API in place of a member.\n",
            "renamed",
            "These names were used up to etcd 3.6. If both names are set, the old one applies unless it has the default value.\n",
            "unsafe",
            "These flags can break the guarantees of the consensus protocol.\n");

    /// The flags by group title, in the order of `--help`, which omits the group with the empty title.
    static final Map<String, List<FlagSpec>> GROUPS = Collections.unmodifiableMap(groups());

    private ServerFlags() {}

    static List<FlagSpec> all() {
        return GROUPS.values().stream().flatMap(List::stream).toList();
    }

    /// Returns the text that `--help` prints to standard output.
    static String help() {
        var out = new StringBuilder();
        GROUPS.forEach((title, flags) -> {
            if (title.isEmpty()) {
                return; // hidden flags, and those that the usage text describes
            }
            out.append(title).append(" flags:\n\n");
            if (REMARKS.containsKey(title)) {
                out.append(REMARKS.get(title)).append('\n');
            }
            flags.forEach(flag -> help(flag, out));
            out.append('\n');
        });
        return out.toString();
    }

    static String displayedDefault(FlagSpec flag) {
        // Other commands have a flag of that name too.
        return flag.name().equals(MemberSetting.DATA_DIR.name()) && all().contains(flag)
                ? "${name}.etcd"
                : flag.defaultValue();
    }

    static boolean isDeprecated(FlagSpec flag) {
        return flag.name().endsWith("ca-file") && !flag.name().contains("trusted");
    }

    static void help(FlagSpec flag, StringBuilder out) {
        out.append("\t--")
                .append(flag.name())
                .append(" '")
                .append(displayedDefault(flag))
                .append('\'');
        out.append(isDeprecated(flag) ? " [DEPRECATED]\n" : "\n");
        out.append("\t\t").append(flag.help());
        if (!flag.choices().isEmpty()) {
            out.append(" ('").append(String.join("', '", flag.choices())).append("').");
        }
        if (flag.support() == Support.IGNORED) {
            out.append(" Has no effect in this version.");
        }
        out.append(!flag.isSupported() ? "\n\t\tNot supported by this version.\n" : "\n");
    }

    private static Map<String, List<FlagSpec>> groups() {
        var groups = new LinkedHashMap<String, List<FlagSpec>>();
        groups.put("member", MemberSetting.MEMBER.flags());
        groups.put("clustering", MemberSetting.CLUSTERING.flags());
        groups.put("network", MemberSetting.NETWORK.flags());
        groups.put("storage", MemberSetting.STORAGE.flags());
        groups.put("discovery", MemberSetting.V3_DISCOVERY.flags());
        groups.put("proxy", MemberSetting.V2_PROXY.flags());
        groups.put("security", MemberSetting.SECURITY.flags());
        groups.put("logging", MemberSetting.LOGGING.flags());
        groups.put("unsafe", MemberSetting.UNSAFE.flags());
        groups.put("profiling", MemberSetting.PROFILING.flags());
        groups.put("tracing", MemberSetting.TRACING.flags());
        groups.put("usage", MemberSetting.USAGE.flags());
        groups.put("auth", MemberSetting.AUTH.flags());
        groups.put("experimental", MemberSetting.EXPERIMENTAL.flags());
        groups.put(
                "renamed",
                OldNames.flags(groups.values().stream().flatMap(List::stream).toList()));
        groups.put("", hidden());
        return groups;
    }

    /// Flags that the usage text describes, and obsolete flags.
    private static List<FlagSpec> hidden() {
        var hidden = new ArrayList<>(MemberSetting.GENERAL.flags());
        for (var name : List.of(
                "cluster-active-size",
                "cluster-remove-delay",
                "cluster-sync-interval",
                "config",
                "force",
                "max-result-buffer",
                "max-retry-attempts",
                "peer-heartbeat-interval",
                "peer-election-timeout",
                "retry-interval",
                "snapshot",
                "v",
                "vv",
                "test.coverprofile",
                "test.outputdir")) {
            hidden.add(flag(name, RETIRED, "", FlagSpec.Support.SETTING, "Obsolete. Has no effect."));
        }
        return List.copyOf(hidden);
    }
}
