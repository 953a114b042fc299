package dev.cetera.node.bootstrap;

import com.google.gson.JsonObject;
import dev.cetera.apply.StateMachine;
import dev.cetera.disk.Disk;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.raft.RecoveredState;
import dev.cetera.recovery.RecoveryFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Records, in `member/sole-start`, that a cluster began with this member alone, by a bootstrap or a restore. Its IDs
/// derive from its flags, so an earlier cluster may have had the same ones. etcd ignores the file. Immutable.
///
/// @param bootstrapUnixNanos when it bootstrapped; 0 if the operator has chosen the new cluster, by a restore or with
///     `--force-new-cluster`
/// @param refusal why the member must not start again, or empty
public record SoleStart(long bootstrapUnixNanos, String refusal) {
    private static final String FILE = RecoveryFiles.SOLE_START;

    static final SoleStart DELIBERATE = new SoleStart(0, "");

    /// For how long a bootstrap yields to the cluster in which the member has run before. Later, it may have
    /// clients of its own.
    private static final long YIELD_NANOS = TimeUnit.MINUTES.toNanos(10);

    public static @Nullable SoleStart read(Disk disk, Path memberDir) throws IOException {
        return new JsonFile(disk, memberDir, FILE)
                .<Optional<SoleStart>>read(
                        json -> Optional.of(new SoleStart(
                                json.get("bootstrapUnixNanos").getAsLong(),
                                json.get(RecoveryFiles.REFUSAL).getAsString())),
                        Optional.empty())
                .orElse(null);
    }

    public void write(Disk disk, Path memberDir) throws IOException {
        var json = new JsonObject();
        json.addProperty("bootstrapUnixNanos", bootstrapUnixNanos);
        json.addProperty(RecoveryFiles.REFUSAL, refusal);
        new JsonFile(disk, memberDir, FILE).write(json);
    }

    /// Replaces the record of any earlier WAL. Called before the new one is created.
    static void onNewWal(Disk disk, MemberConfig config, InitialState state, long unixNanos) throws IOException {
        var memberDir = config.memberDir();
        if (state.bootstrapChanges().size() == 1) {
            var record = ForceNewClusterGuard.hasFlag(config) ? DELIBERATE : new SoleStart(unixNanos, "");
            record.write(disk, memberDir);
        } else if (disk.exists(memberDir.resolve(FILE))) {
            disk.delete(memberDir.resolve(FILE));
            disk.syncDirectory(memberDir);
        }
    }

    /// Refuses a directory that a bootstrap has made a second cluster, unless the operator has chosen that cluster:
    /// with `--force-new-cluster`, or by adding members while etcd ran it.
    static void onRestart(Disk disk, MemberConfig config, long memberId, RecoveredState recovered, StateMachine machine)
            throws IOException {
        var stored = read(disk, config.memberDir());
        if (stored == null || stored.equals(DELIBERATE)) {
            return;
        }
        if (ForceNewClusterGuard.hasFlag(config)) {
            DELIBERATE.write(disk, config.memberDir());
        } else if (!stored.refusal.isEmpty() && ForceNewCluster.isOnlyMemberInLog(memberId, recovered, machine)) {
            throw new StartException(stored.refusal);
        } else if (!stored.refusal.isEmpty()) {
            DELIBERATE.write(disk, config.memberDir());
        }
    }

    /// Returns whether the member stops if it finds its former cluster now.
    public boolean yields(long unixNanos) {
        return bootstrapUnixNanos != 0 && Math.abs(unixNanos - bootstrapUnixNanos) < YIELD_NANOS;
    }
}
