package dev.cetera.config;

import dev.cetera.config.FlagReader.ConflictException;
import dev.cetera.config.FlagSpec.Kind;
import dev.cetera.config.FlagSpec.Support;
import dev.cetera.config.FlagValues.BadLiteral;
import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The feature gates of etcd 3.6 and 3.7, and Cetera's own. Immutable.
public enum FeatureGate {
    INITIAL_CORRUPT_CHECK(
            "InitialCorruptCheck",
            "initial-corrupt-check",
            "Compare this member's KV hash with its peers' before serving clients."),
    COMPACT_HASH_CHECK(
            "CompactHashCheck", "compact-hash-check-enabled", "Let the leader compare the members' compaction hashes."),
    LEASE_CHECKPOINT(
            "LeaseCheckpoint",
            "enable-lease-checkpoint",
            "Replicate the remaining TTL of leases, so that a new leader does not reset it."),
    LEASE_CHECKPOINT_PERSIST(
            "LeaseCheckpointPersist",
            "enable-lease-checkpoint-persist",
            "Store lease checkpoints in the backend. Requires LeaseCheckpoint."),
    STOP_GRPC_SERVICE_ON_DEFRAG(
            "StopGRPCServiceOnDefrag",
            "stop-grpc-service-on-defrag",
            "Report NOT_SERVING to gRPC health checks during defragmentation."),
    DIVERGENCE_CHECK(
            "DivergenceCheck",
            true,
            null,
            Support.SETTING,
            "Stop serving clients if this member's revisions or keys differ from those of the majority."),
    FAST_FAILOVER(
            "FastFailover",
            true,
            null,
            Support.SETTING,
            "Hide a failed member, a slow disk or a cut link from clients. If off, clients wait as with etcd."),
    RECOVERY_REVISION_BUMP(
            "ForceNewClusterBumpRevision",
            true,
            null,
            Support.SETTING,
            "Raise the revision by 1,000,000,000 and mark it as compacted if --force-new-cluster removes another voter."),
    SET_MEMBER_LOCAL_ADDR(
            "SetMemberLocalAddr", false, null, Support.SETTING, "Connect to peers from the advertised peer address."),
    TXN_MODE_WRITE_WITH_SHARED_BUFFER(
            "TxnModeWriteWithSharedBuffer",
            true,
            "experimental-txn-mode-write-with-shared-buffer",
            Support.IGNORED,
            "Share etcd's read buffer with write transactions."),
    FAST_LEASE_KEEP_ALIVE(
            "FastLeaseKeepAlive",
            true,
            null,
            Support.IGNORED,
            "Renew a known lease without waiting for apply, as Cetera does whenever that is safe."),
    PRIORITY_REQUEST(
            "PriorityRequest", false, null, Support.IGNORED, "Admit lease revocations for longer under overload.");

    static final String FLAG = "feature-gates";
    private static final String ALL_ALPHA = "AllAlpha";
    private static final String ALL_BETA = "AllBeta";

    /// The name in `--feature-gates`.
    final String gateName;
    /// Whether the gate is in beta and on by default, rather than in alpha and off.
    final boolean beta;
    /// The boolean flag that the gate replaces.
    private final @Nullable String oldFlag;
    /// [Support#IGNORED] if the gate tunes something that Cetera does not have.
    final Support support;

    final String help;

    /// Creates an alpha gate that replaces a flag with the prefix `experimental-`.
    FeatureGate(String gateName, String oldFlag, String help) {
        this(gateName, false, "experimental-" + oldFlag, Support.SETTING, help);
    }

    FeatureGate(String gateName, boolean beta, @Nullable String oldFlag, Support support, String help) {
        this.gateName = gateName;
        this.beta = beta;
        this.oldFlag = oldFlag;
        this.support = support;
        this.help = help;
    }

    /// Returns the specs of `--feature-gates` and of the flags that gates replace.
    static List<FlagSpec> flags() {
        var flags = new ArrayList<FlagSpec>();
        flags.add(FlagSpec.flag(
                FLAG,
                Kind.GATES,
                "",
                Support.SETTING,
                "Comma-separated feature gates, each as Name=true or Name=false."));
        for (var gate : values()) {
            if (gate.oldFlag != null) {
                flags.add(FlagSpec.flag(
                        gate.oldFlag,
                        Kind.BOOL,
                        String.valueOf(gate.beta),
                        Support.SETTING,
                        "Old name of the feature gate " + gate.gateName + "."));
            }
        }
        return flags;
    }

    /// Returns the gate of this name, or throws [IllegalArgumentException].
    static FeatureGate forName(String name) {
        return Stream.of(values())
                .filter(gate -> gate.gateName.equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unrecognized feature gate: " + name));
    }

    /// Parses the value of `--feature-gates`, with etcd's errors.
    static Map<String, Boolean> parse(String text) throws BadLiteral {
        var gates = new TreeMap<String, Boolean>();
        for (var pair : FlagValues.parseList(text)) {
            if (pair.isBlank()) {
                continue;
            }
            var parts = pair.split("=", 2);
            var name = parts[0].strip();
            if (parts.length != 2) {
                throw new BadLiteral("missing bool value for " + name);
            }
            var value = parts[1].strip();
            try {
                gates.put(name, FlagValues.parseBool(value));
            } catch (BadLiteral _) {
                throw new BadLiteral("invalid value of " + name + "=" + value + ", err: strconv.ParseBool: parsing "
                        + GoStrconv.quote(value) + ": invalid syntax");
            }
            if (!name.equals(ALL_ALPHA)
                    && !name.equals(ALL_BETA)
                    && Stream.of(values()).noneMatch(gate -> gate.gateName.equals(name))) {
                var names = Stream.of(values()).map(gate -> gate.gateName).toList();
                throw new BadLiteral(
                        "unrecognized feature gate: " + name + ", expected one of: " + String.join(", ", names));
            }
        }
        return Map.copyOf(gates);
    }

    /// Rejects conflicting gates and flags, and adds a warning for each ignored gate.
    static void check(Flags flags, List<Note> notes) throws ConflictException {
        var settings = Settings.of(flags);
        for (var gate : values()) {
            var value = settings.gates().get(gate.gateName);
            // Earlier versions accepted InitialCorruptCheck together with its old flag; either one turns it on.
            if (value != null
                    && gate.oldFlag != null
                    && flags.isSet(gate.oldFlag)
                    && !value.equals(flags.bool(gate.oldFlag))
                    && gate != INITIAL_CORRUPT_CHECK) {
                var pair = "--" + FLAG + "=" + gate.gateName + "=" + value;
                throw new ConflictException(
                        "cannot specify both flags: --" + gate.oldFlag + "=" + flags.bool(gate.oldFlag) + " and " + pair
                                + " at the same time, please just use " + pair,
                        null);
            }
            if (gate.support == Support.IGNORED && gate.isEnabled(settings) != gate.beta) {
                notes.add(new Note(
                        Note.Level.WARNING,
                        "etcdmain",
                        "the feature gate " + gate.gateName + " has no effect in this version, ignoring it"));
            }
        }
        if (LEASE_CHECKPOINT_PERSIST.isEnabled(settings) && !LEASE_CHECKPOINT.isEnabled(settings)) {
            throw new ConflictException(
                    "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
                    null);
        }
    }

    /// Returns whether the gate is enabled, by `--feature-gates`, its old flag or its default.
    public boolean isEnabled(Settings settings) {
        var gates = settings.gates();
        if (oldFlag != null
                && settings.isSet(oldFlag)
                && (settings.bool(oldFlag) != beta || !gates.containsKey(gateName))) {
            return settings.bool(oldFlag);
        }
        var value = gates.get(gates.containsKey(gateName) ? gateName : beta ? ALL_BETA : ALL_ALPHA);
        return value instanceof Boolean enabled ? enabled : beta;
    }
}
