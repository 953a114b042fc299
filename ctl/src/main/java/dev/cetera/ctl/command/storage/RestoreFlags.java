package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.line.Flag;
import java.util.ArrayList;
import java.util.List;

/// The flags that describe a [RestoreDestination]. They are in a separate class so that building the command tree loads
/// no storage code.
final class RestoreFlags {
    static final String ALWAYS_COMPACTED =
            "a raised revision is always marked as compacted; --bump-revision=0 turns off both";

    private RestoreFlags() {}

    /// Returns these flags, followed by a command's own.
    static Flag[] withCommandFlags(Flag... commandFlags) {
        var flags = new ArrayList<>(List.of(
                Flag.text("data-dir", "", "the member's data directory"),
                Flag.text("wal-dir", "", "the member's WAL directory; inside --data-dir if omitted"),
                Flag.text(
                        "initial-cluster",
                        "default=http://localhost:2380",
                        "members of the restored cluster, as name=peer-URL pairs"),
                Flag.text(
                        "initial-cluster-token",
                        "etcd-cluster",
                        "token that distinguishes the restored cluster from others"),
                Flag.text(
                        "initial-advertise-peer-urls",
                        "http://localhost:2380",
                        "URLs at which the other members reach this one"),
                Flag.text("name", "default", "this member's name in --initial-cluster")));
        flags.addAll(List.of(commandFlags));
        return flags.toArray(new Flag[0]);
    }
}
