package dev.cetera.launcher;

import dev.cetera.ca.ClusterCa;
import dev.cetera.ca.ClusterCaFile;
import dev.cetera.ca.IssuedFiles;
import dev.cetera.ca.Port;
import dev.cetera.endpoint.TlsContexts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import javax.net.ssl.SSLContext;

/// The cluster CA file and the client certificate of `cetera dev --tls`. Immutable.
record DevTls(Path clusterCa, IssuedFiles client, SSLContext context) {
    static final String CA_FILE = "cluster.pem";

    private static final String USER = "dev";

    /// Creates the CA file unless it exists, and issues the client certificate.
    static DevTls prepare(Path directory) throws IOException {
        var file = directory.resolve(CA_FILE);
        var now = Instant.now();
        if (!Files.exists(file)) {
            ClusterCaFile.create(file, ClusterCa.generate(now, ClusterCa.DEFAULT_VALIDITY));
        }
        var ca = ClusterCaFile.readUnexpired(file, now);
        var client = IssuedFiles.inDirectory(directory, Port.CLIENT, USER);
        client.write(ca.trusted(Port.CLIENT), ca.issueClient(USER, now, ca.activeExpiry()));
        var context = TlsContexts.context(client.caFile(), client.certificate(), client.key(), TlsContexts.Checks.ALL);
        return new DevTls(file, client, context);
    }

    /// Returns the shell command that makes `ceteractl` and `etcdctl` use the certificate.
    String exportCommand() {
        return "export ETCDCTL_CACERT=" + IssuedFiles.shellQuote(client.caFile()) + " ETCDCTL_CERT="
                + IssuedFiles.shellQuote(client.certificate()) + " ETCDCTL_KEY=" + IssuedFiles.shellQuote(client.key());
    }
}
