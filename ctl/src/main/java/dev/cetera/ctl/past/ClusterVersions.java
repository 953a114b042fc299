package dev.cetera.ctl.past;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The versions of one key in a cluster, back to its creation. Each is read at the revision before the next one's. A
/// watch would show deletions too, but makes the member load the history of all keys. Confined to one thread.
public final class ClusterVersions implements KeyVersions {
    private final Session session;
    private final ByteString key;
    private long revision;
    private boolean hasStarted;
    private boolean hasEnded;

    /// Creates an instance.
    ///
    /// @param revision the revision to begin at; 0 for the newest
    public ClusterVersions(Session session, ByteString key, long revision) {
        this.session = session;
        this.key = key;
        this.revision = revision;
    }

    @Override
    public @Nullable KeyValue next() throws CommandException, IOException {
        var version = hasEnded ? null : read();
        hasStarted = true;
        hasEnded = version == null || version.getVersion() == 1;
        revision = version == null ? revision : version.getModRevision() - 1;
        return version;
    }

    private @Nullable KeyValue read() throws CommandException, IOException {
        var request = RangeRequest.newBuilder().setKey(key).setRevision(revision);
        try {
            var response = session.callIdempotent(KVGrpc.getRangeMethod(), request.build());
            return response.getKvsCount() == 0 ? null : response.getKvs(0);
        } catch (CommandException e) {
            boolean isCompacted = Refusal.COMPACTED.text().equals(e.getMessage());
            if (isCompacted && hasStarted) {
                return null;
            }
            if (isCompacted || Refusal.FUTURE_REVISION.text().equals(e.getMessage())) {
                throw new CommandException(ExitCode.INVALID_INPUT, e.getMessage());
            }
            throw e;
        }
    }
}
