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
import org.jspecify.annotations.Nullable;

/// A feature gate of etcd 3.6 or 3.7, or Cetera's own. Immutable.
///
/// @param beta    whether the gate is in beta and on by default, rather than in alpha and off
/// @param oldFlag the boolean flag that the gate replaces
/// @param serving [Support#IGNORED] if the gate tunes something that Cetera does not have
record FeatureGate(String name, boolean beta, @Nullable String oldFlag, Support serving, String help) {
    static final String FLAG = "feature-gates";
    private static final String ALL_ALPHA = "AllAlpha";
    private static final String ALL_BETA = "AllBeta";
    /// Earlier versions accepted this gate together with its old flag; either one turns it on.
    private static final String TOLERATED = "InitialCorruptCheck";

    static final List<FeatureGate> ALL = List.of(
            alpha(
                    TOLERATED,
                    "initial-corrupt-check",
                    "Compare this member's KV hash with its peers' before serving clients."),
            alpha(
                    "CompactHashCheck",
                    "compact-hash-check-enabled",
                    "Let the leader compare the members' compaction hashes."),
            alpha(
                    "LeaseCheckpoint",
                    "enable-lease-checkpoint",
                    "Replicate the remaining TTL of leases, so that a new leader does not reset it."),
            alpha(
                    "LeaseCheckpointPersist",
                    "enable-lease-checkpoint-persist",
                    "Store lease checkpoints in the backend. Requires LeaseCheckpoint."),
            alpha(
                    "StopGRPCServiceOnDefrag",
                    "stop-grpc-service-on-defrag",
                    "Report NOT_SERVING to gRPC health checks during defragmentation."),
            new FeatureGate(
                    "DivergenceCheck",
                    true,
                    null,
                    Support.SETTING,
                    "Stop serving clients if this member's revisions differ from those of the majority."),
            new FeatureGate(
                    "SetMemberLocalAddr",
                    false,
                    null,
                    Support.SETTING,
                    "Connect to peers from the advertised peer address."),
            new FeatureGate(
                    "TxnModeWriteWithSharedBuffer",
                    true,
                    "experimental-txn-mode-write-with-shared-buffer",
                    Support.IGNORED,
                    "Share etcd's read buffer with write transactions."),
            new FeatureGate(
                    "FastLeaseKeepAlive",
                    true,
                    null,
                    Support.IGNORED,
                    "Renew a known lease without waiting for apply."),
            new FeatureGate(
                    "PriorityRequest",
                    false,
                    null,
                    Support.IGNORED,
                    "Admit lease revocations for longer under overload."));

    private static FeatureGate alpha(String name, String oldFlag, String help) {
        return new FeatureGate(name, false, "experimental-" + oldFlag, Support.SETTING, help);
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
        for (var gate : ALL) {
            if (gate.oldFlag != null) {
                flags.add(FlagSpec.flag(
                        gate.oldFlag,
                        Kind.BOOL,
                        String.valueOf(gate.beta),
                        Support.SETTING,
                        "Old name of the feature gate " + gate.name + "."));
            }
        }
        return flags;
    }

    /// Returns the gate of this name, or throws [IllegalArgumentException].
    static FeatureGate named(String name) {
        return ALL.stream()
                .filter(gate -> gate.name.equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unrecognized feature gate: " + name));
    }

    /// Parses the value of `--feature-gates`, with etcd's errors.
    static Map<String, Boolean> parse(String text) throws BadLiteral {
        var gates = new TreeMap<String, Boolean>();
        for (var pair : FlagValues.list(text)) {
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
                gates.put(name, FlagValues.bool(value));
            } catch (BadLiteral _) {
                throw new BadLiteral("invalid value of " + name + "=" + value + ", err: strconv.ParseBool: parsing "
                        + GoStrconv.quote(value) + ": invalid syntax");
            }
            if (!name.equals(ALL_ALPHA)
                    && !name.equals(ALL_BETA)
                    && ALL.stream().noneMatch(gate -> gate.name.equals(name))) {
                throw new BadLiteral("unrecognized feature gate: " + name);
            }
        }
        return Map.copyOf(gates);
    }

    /// Rejects conflicting gates and flags, and adds a warning for each ignored gate.
    static void check(Flags flags, List<Note> notes) throws ConflictException {
        var settings = Settings.of(flags);
        for (var gate : ALL) {
            var value = settings.gates().get(gate.name);
            if (value != null
                    && gate.oldFlag != null
                    && flags.isSet(gate.oldFlag)
                    && !value.equals(flags.bool(gate.oldFlag))
                    && !gate.name.equals(TOLERATED)) {
                var pair = "--" + FLAG + "=" + gate.name + "=" + value;
                throw new ConflictException(
                        "cannot specify both flags: --" + gate.oldFlag + "=" + flags.bool(gate.oldFlag) + " and " + pair
                                + " at the same time, please just use " + pair,
                        null);
            }
            if (gate.serving == Support.IGNORED && gate.isOn(settings) != gate.beta) {
                notes.add(new Note(
                        Note.Weight.WARNING,
                        "etcdmain",
                        "the feature gate " + gate.name + " has no effect in this version, ignoring it"));
            }
        }
        if (settings.gate("LeaseCheckpointPersist") && !settings.gate("LeaseCheckpoint")) {
            throw new ConflictException(
                    "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
                    null);
        }
    }

    boolean isOn(Settings settings) {
        var gates = settings.gates();
        if (oldFlag != null
                && settings.isSet(oldFlag)
                && (settings.bool(oldFlag) != beta || !gates.containsKey(name))) {
            return settings.bool(oldFlag);
        }
        var value = gates.get(gates.containsKey(name) ? name : beta ? ALL_BETA : ALL_ALPHA);
        return value instanceof Boolean on ? on : beta;
    }
}
