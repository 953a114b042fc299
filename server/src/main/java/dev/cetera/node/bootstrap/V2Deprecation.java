package dev.cetera.node.bootstrap;

import dev.cetera.cluster.Members;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Settings;
import dev.cetera.entry.EntryPayload;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raft.Snapshot;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.wal.EntryReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Enforces `--v2-deprecation` at startup. Release 3.6 enforces `write-only` regardless of the flag, because its next
/// snapshot would silently drop the v2 keys.
///
/// Unlike etcd, this rejects only content that still exists after the WAL is replayed. Deleted keys and past reads
/// would otherwise block a member that can no longer take the snapshot that covers them. Immutable.
final class V2Deprecation {
    private static final Log LOG = Log.of("etcdserver");
    private static final String NOT_YET = "not-yet";
    private static final String SKIP_CHECK = "write-only-skip-check";

    private final String flag;

    /// Reads and validates the flag.
    ///
    /// @throws StartException if it conflicts with `--enable-v2`
    V2Deprecation(Settings settings) throws StartException {
        flag = settings.get(MemberSetting.V2_DEPRECATION);
        if (!flag.equals(NOT_YET) && settings.isSet(MemberSetting.ENABLE_V2) && settings.get(MemberSetting.ENABLE_V2)) {
            throw new StartException("--enable-v2 and --v2-deprecation=" + flag + " are mutually exclusive");
        }
    }

    /// Checks the member's v2 content against the deprecation stage.
    ///
    /// @param snapshotHasV2Content whether the snapshot's v2 store has keys, users or roles
    /// @throws StartException if the stage forbids the member's v2 content
    void check(
            Version release,
            @Nullable Snapshot snapshot,
            boolean snapshotHasV2Content,
            RecoveredState recovered,
            EntryReader reader)
            throws IOException {
        boolean enforced = Feature.V2_CONTENT_REFUSED.in(release);
        if (!enforced && flag.equals(NOT_YET)) {
            if (snapshotHasV2Content && Feature.V2_CONTENT_WARNING.in(release)) {
                LOG.warning("detected custom v2store content. Etcd v3.5 is the last version allowing to access it"
                        + " using API v2. Please remove the content.");
            }
            return;
        }
        if (!(snapshotHasV2Content || enforced) || !remainsAfterReplay(snapshot, recovered, reader)) {
            return;
        }
        if (flag.equals(SKIP_CHECK)) {
            LOG.warning("WARNING: --v2-deprecation=write-only-skip-check is enabled; v2 content detected, but"
                    + " validation check is being bypassed");
            return;
        }
        throw new StartException(
                "detected disallowed " + (snapshotHasV2Content ? "custom content in v2store" : "v2 WAL")
                        + " for stage --v2-deprecation=" + (enforced ? "write-only" : flag));
    }

    private static boolean remainsAfterReplay(@Nullable Snapshot snapshot, RecoveredState recovered, EntryReader reader)
            throws IOException {
        var store = new V2Store();
        var members = new Members(store);
        if (snapshot != null) {
            store.recover(snapshot.data());
            members.load();
        }
        if (Feature.BACKEND_MEMBERSHIP.in(members.current().version())) {
            return store.hasUserKeys(); // later v2 requests have no effect
        }
        var entries = new RecoveredEntries(recovered, reader);
        for (var entry = entries.next(); entry != null; entry = entries.next()) {
            var payload = entry.type() == EntryType.NORMAL ? EntryPayload.decode(entry.data()) : null;
            if (payload != null && Members.isConditionalVersionSet(payload)) {
                return false; // applying it checks the content
            }
            if (entry.index() <= recovered.hardState().commit() && payload instanceof EntryPayload.V2(var request)) {
                var _ = store.apply(request, 0);
            }
        }
        return store.hasUserKeys();
    }
}
