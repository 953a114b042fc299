package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.RETIRED;
import static dev.cetera.config.FlagSpec.Kind.STRING;
import static dev.cetera.config.FlagSpec.Support.REFUSED;
import static dev.cetera.config.FlagSpec.Support.SERVED;
import static dev.cetera.config.FlagSpec.Support.SETTING;
import static dev.cetera.config.FlagSpec.choice;
import static dev.cetera.config.FlagSpec.flag;

import dev.cetera.config.FlagSpec.Support;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The flag table: names, types, defaults, support status and descriptions. `--help` and `docs/flags.md` are generated
/// from it. Immutable.
///
/// To add a flag, add a constant to [MemberSetting] and a row with [Support#SETTING], here or in the class of its area,
/// and read its value with [Settings#get]. Only a flag that no code reads has its name and type in the row.
final class ServerFlags {
    static final String DEFAULT_INITIAL_CLUSTER = "default=http://localhost:2380";
    static final String DEFAULT_PEER_URL = "http://localhost:2380";
    static final String DEFAULT_CLIENT_URL = "http://localhost:2379";

    static final String USAGE = """
            usage: cetera [flags]
                   Start a member.

                   cetera --version
                   Print the version.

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

    static String shownDefault(FlagSpec flag) {
        // Other commands have a flag of that name too.
        return flag.name().equals(MemberSetting.DATA_DIR.name()) && all().contains(flag)
                ? "${name}.etcd"
                : flag.fallback();
    }

    static boolean isDeprecated(FlagSpec flag) {
        return flag.name().endsWith("ca-file") && !flag.name().contains("trusted");
    }

    static void help(FlagSpec flag, StringBuilder out) {
        out.append("\t--")
                .append(flag.name())
                .append(" '")
                .append(shownDefault(flag))
                .append('\'');
        out.append(isDeprecated(flag) ? " [DEPRECATED]\n" : "\n");
        out.append("\t\t").append(flag.help());
        if (!flag.choices().isEmpty()) {
            out.append(" ('").append(String.join("', '", flag.choices())).append("').");
        }
        if (flag.serving() == Support.IGNORED) {
            out.append(" Has no effect in this version.");
        }
        out.append(!flag.isSupported() ? "\n\t\tNot supported by this version.\n" : "\n");
    }

    private static Map<String, List<FlagSpec>> groups() {
        var groups = new LinkedHashMap<String, List<FlagSpec>>();
        groups.put("member", member());
        groups.put("clustering", clustering());
        groups.put("network", NetworkFlags.network());
        groups.put("storage", StorageFlags.storage());
        groups.put("discovery", DiscoveryFlags.discovery());
        groups.put("proxy", V2ProxyFlags.proxy());
        groups.put("security", SecurityFlags.security());
        groups.put("logging", MonitoringFlags.logging());
        groups.put("unsafe", StorageFlags.unsafe());
        groups.put("profiling", MonitoringFlags.profiling());
        groups.put("tracing", MonitoringFlags.tracing());
        groups.put("usage", MonitoringFlags.usage());
        groups.put("auth", SecurityFlags.auth());
        groups.put("experimental", experimental());
        groups.put(
                "renamed",
                OldNames.flags(groups.values().stream().flatMap(List::stream).toList()));
        groups.put("", hidden());
        return groups;
    }

    /// Flags that the usage text describes, and obsolete flags.
    private static List<FlagSpec> hidden() {
        var hidden = new ArrayList<FlagSpec>();
        hidden.add(flag(
                MemberSetting.CONFIG_FILE,
                "",
                SERVED,
                "Path to a YAML or JSON configuration file. All other flags and variables are ignored."));
        hidden.add(flag(
                MemberSetting.VERSION, "false", SERVED, "Print the version of the initial cluster release and exit."));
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
            hidden.add(flag(name, RETIRED, "", SERVED, "Obsolete. Has no effect."));
        }
        return List.copyOf(hidden);
    }

    private static List<FlagSpec> member() {
        return List.of(
                flag(
                        MemberSetting.NAME,
                        "default",
                        SERVED,
                        "Human-readable name of this member, unique in its cluster."),
                flag(MemberSetting.DATA_DIR, "", SERVED, "Path to the data directory."),
                flag(
                        MemberSetting.WAL_DIR,
                        "",
                        SERVED,
                        "Path to a dedicated WAL directory, instead of the one in the data directory."),
                flag(
                        MemberSetting.SNAPSHOT_COUNT,
                        "100000",
                        SERVED,
                        "Number of applied entries between two snapshots; the default is 10000 from release 3.6."),
                flag(
                        MemberSetting.HEARTBEAT_INTERVAL,
                        "100",
                        SERVED,
                        "Interval between the leader's heartbeats, in milliseconds."),
                flag(
                        MemberSetting.ELECTION_TIMEOUT,
                        "1000",
                        SERVED,
                        "Time without a heartbeat before an election starts, in milliseconds."),
                flag(
                        MemberSetting.PRE_VOTE,
                        "false",
                        SERVED,
                        "Run Raft's pre-vote phase so that a rejoining member does not disrupt the leader; on by default from release 3.5."),
                flag(
                        MemberSetting.INITIAL_ELECTION_TICK_ADVANCE,
                        "true",
                        SERVED,
                        "Fast-forward election ticks at startup to shorten the first election timeout."),
                flag(
                        MemberSetting.LISTEN_PEER_URLS,
                        DEFAULT_PEER_URL,
                        SERVED,
                        "Comma-separated URLs to listen on for peer traffic."),
                flag(
                        MemberSetting.LISTEN_CLIENT_URLS,
                        DEFAULT_CLIENT_URL,
                        SERVED,
                        "Comma-separated URLs to listen on for client traffic."),
                flag(
                        MemberSetting.MAX_SNAPSHOTS,
                        "5",
                        SERVED,
                        "Maximum number of snapshot files to retain; 0 retains all."),
                flag(MemberSetting.MAX_WALS, "5", SERVED, "Maximum number of WAL files to retain; 0 retains all."),
                flag(
                        MemberSetting.CATCH_UP_WAL_BYTES,
                        "0",
                        SETTING,
                        "Disk space beyond --max-wals for members that catch up; 0 selects the default (Cetera only)."),
                flag(
                        MemberSetting.WARM_UP,
                        "true",
                        SETTING,
                        "Compile the request paths at startup, with load on a temporary store (Cetera only)."),
                flag(
                        MemberSetting.CORS,
                        "",
                        SERVED,
                        "Comma-separated origins allowed by CORS; * allows any, and is the default from release 3.4."),
                flag(
                        MemberSetting.HOST_WHITELIST,
                        "*",
                        SERVED,
                        "Comma-separated host names accepted in HTTP requests without TLS; * accepts any (from etcd 3.4)."),
                flag(
                        MemberSetting.QUOTA_BACKEND_BYTES,
                        "0",
                        SERVED,
                        "Backend size that raises the NOSPACE alarm; 0 means 2 GiB, a negative value means no limit."),
                flag(
                        MemberSetting.ONLINE_DEFRAG,
                        "true",
                        SERVED,
                        "Shrink the backend file gradually while serving, when much of it is free (Cetera only)."),
                flag(
                        MemberSetting.MAX_TXN_OPS,
                        "128",
                        SERVED,
                        "Maximum number of operations in one branch of a transaction."),
                flag(MemberSetting.MAX_REQUEST_BYTES, "1572864", SERVED, "Maximum size of a write request, in bytes."),
                flag(
                        MemberSetting.GRPC_KEEPALIVE_MIN_TIME,
                        "5s",
                        SERVED,
                        "Minimum interval between client pings; 0 means 5 minutes."),
                flag(
                        MemberSetting.GRPC_KEEPALIVE_INTERVAL,
                        "2h0m0s",
                        SERVED,
                        "Interval between server pings; 0 disables them."),
                flag(
                        MemberSetting.GRPC_KEEPALIVE_TIMEOUT,
                        "20s",
                        SERVED,
                        "Time to wait for a ping response before closing the connection; 0 disables pings."));
    }

    private static List<FlagSpec> clustering() {
        return List.of(
                flag(
                        MemberSetting.INITIAL_ADVERTISE_PEER_URLS,
                        DEFAULT_PEER_URL,
                        SERVED,
                        "Comma-separated peer URLs of this member to advertise to the cluster."),
                flag(
                        MemberSetting.ADVERTISE_CLIENT_URLS,
                        DEFAULT_CLIENT_URL,
                        SERVED,
                        "Comma-separated client URLs of this member to advertise to clients."),
                flag(
                        MemberSetting.INITIAL_CLUSTER,
                        DEFAULT_INITIAL_CLUSTER,
                        SERVED,
                        "Members of the initial cluster, as comma-separated name=peer-URL pairs."),
                choice(
                        MemberSetting.INITIAL_CLUSTER_STATE,
                        "new",
                        SERVED,
                        "Whether to bootstrap a new cluster or join an existing one",
                        "new",
                        "existing"),
                flag(
                        MemberSetting.INITIAL_CLUSTER_TOKEN,
                        "etcd-cluster",
                        SERVED,
                        "Token that makes the cluster ID unique at bootstrap."),
                choice(
                        MemberSetting.INITIAL_CLUSTER_RELEASE,
                        "3.3",
                        SETTING,
                        "etcd release of a new cluster, ignored when the member has data or joins a cluster",
                        "3.3",
                        "3.4",
                        "3.5",
                        "3.6",
                        "3.7",
                        "latest"),
                choice(
                        MemberSetting.AUTO_UPGRADE_RELEASE,
                        "off",
                        SETTING,
                        "Release to which the cluster version rises once every member has this setting or runs that etcd",
                        "off",
                        "3.4",
                        "3.5",
                        "3.6",
                        "3.7",
                        "latest"),
                flag(
                        MemberSetting.MAX_LEARNERS,
                        "1",
                        SETTING,
                        "Maximum number of learners, from cluster version 3.6 on. Must be equal on all members."),
                flag(
                        MemberSetting.DOWNGRADE_CHECK_TIME,
                        "5s",
                        SETTING,
                        "Interval at which the leader checks whether a downgrade is complete; 0 disables the check."),
                flag(MemberSetting.DISCOVERY, "", SETTING, "Discovery URL used to bootstrap the cluster."),
                choice(
                        MemberSetting.DISCOVERY_FALLBACK,
                        "proxy",
                        SETTING,
                        "Action when the cluster of the discovery URL is full",
                        "proxy",
                        "exit"),
                flag(MemberSetting.DISCOVERY_PROXY, "", SETTING, "HTTP proxy for requests to the discovery service."),
                flag(
                        MemberSetting.DISCOVERY_SRV,
                        "",
                        SETTING,
                        "DNS domain whose SRV records are used to bootstrap the cluster."),
                flag(
                        MemberSetting.STRICT_RECONFIG_CHECK,
                        "true",
                        SERVED,
                        "Reject membership changes that would cause quorum loss."),
                flag(
                        MemberSetting.STRICT_JOIN_CHECK,
                        "false",
                        SETTING,
                        "Refuse to join with an empty data directory under the ID of a member that has run before."),
                flag(
                        MemberSetting.AUTOPILOT,
                        "false",
                        SETTING,
                        "Join, replace and promote members, and stay below the quota, automatically (Cetera only)."),
                flag(
                        MemberSetting.JOIN,
                        "",
                        SETTING,
                        "Comma-separated peer URLs of the cluster to join. Needs --autopilot; ignored when the member has data."),
                flag(
                        MemberSetting.JOIN_USER,
                        "",
                        SETTING,
                        "User with the role root, to join a cluster with authentication but without peer certificates."),
                flag(MemberSetting.JOIN_PASSWORD, "", SETTING, "Password of --join-user."),
                flag(
                        MemberSetting.ENABLE_V2,
                        "true",
                        SETTING,
                        "Serve the v2 API. The default is false at releases 3.4 and 3.5; from 3.6 on there is no v2 API."),
                flag(
                        MemberSetting.AUTO_COMPACTION_RETENTION,
                        "0",
                        SERVED,
                        "History to keep: hours (24), a duration (90m) or, in revision mode, revisions; 0 keeps all."),
                flag(
                        MemberSetting.AUTO_COMPACTION_MODE,
                        "periodic",
                        SERVED,
                        "Unit of --auto-compaction-retention: 'periodic' for time, 'revision' for revisions."));
    }

    private static List<FlagSpec> experimental() {
        var flags = new ArrayList<>(FeatureGate.flags());
        flags.add(flag(
                "experimental-enable-v2v3",
                STRING,
                "",
                REFUSED,
                "Key prefix under which the v2 API is served from the v3 store."));
        return List.copyOf(flags);
    }
}
