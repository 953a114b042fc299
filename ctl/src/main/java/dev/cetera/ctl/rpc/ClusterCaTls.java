package dev.cetera.ctl.rpc;

import dev.cetera.ca.ClusterCaFile;
import dev.cetera.ca.Port;
import dev.cetera.endpoint.TlsContexts;
import java.nio.file.Path;
import java.time.Instant;
import javax.net.ssl.SSLContext;

/// Connects with a certificate that is issued in memory from a cluster CA file. Stateless.
public final class ClusterCaTls {
    private ClusterCaTls() {}

    /// Returns a context that follows the file through a rotation.
    ///
    /// @throws IllegalArgumentException if the file is unusable
    public static SSLContext context(Path file, Port port, TlsContexts.Checks checks) {
        return TlsContexts.derivedFrom(
                file,
                () -> {
                    var now = Instant.now();
                    var ca = ClusterCaFile.readUnexpired(file, now);
                    var identity = ca.issueOperator(port, now);
                    return new TlsContexts.Credentials(ca.trusted(port), identity.chain(), identity.key());
                },
                checks);
    }
}
