package dev.cetera.ctl.command.cluster;

import dev.cetera.ca.ClusterCaFile;
import dev.cetera.ca.Identity;
import dev.cetera.ca.IssuedFiles;
import dev.cetera.ca.Port;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.paths.NewPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/// The `ca issue` command. Stateless.
final class IssueCommand {
    private IssueCommand() {}

    static void run(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 2, "ca issue takes two arguments: the file and a name");
        var flags = session.flags();
        boolean peer = flags.isTrue("peer");
        var hosts = flags.list("san");
        boolean isUser = hosts.isEmpty() && !flags.isTrue("no-common-name");
        session.require(!peer || !hosts.isEmpty(), "--peer requires --san with the hosts of the member's URLs");
        var validity = flags.duration("validity");
        session.require(validity.isZero() || validity.toSeconds() > 0, "--validity must be 0 or at least 1s");
        var source = Path.of(session.arg(0));
        var name = session.arg(1);
        var now = Instant.now();
        var ca = ClusterCaFile.readUnexpired(source, now);
        var notAfter = validity.isZero() || now.plus(validity).isAfter(ca.activeExpiry())
                ? ca.activeExpiry()
                : now.plus(validity).truncatedTo(ChronoUnit.SECONDS);

        // Everything is checked before the first file is written.
        NewPaths.check("--output-dir", Path.of(flags.text("output-dir")));
        var writes = new ArrayList<PendingWrite>();
        try {
            for (var port : peer ? List.of(Port.CLIENT, Port.PEER) : List.of(Port.CLIENT)) {
                writes.add(new PendingWrite(
                        IssuedFiles.inDirectory(Path.of(flags.text("output-dir")), port, name),
                        ca.trusted(port),
                        peer
                                ? ca.issueMember(port, name, hosts, now, notAfter)
                                : isUser
                                        ? ca.issueClient(name, now, notAfter)
                                        : ca.issueWithoutUser(name, hosts, now, notAfter)));
            }
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        }
        for (var write : writes) {
            for (var existing : write.files().conflicts(write.trusted())) {
                if (Files.isSameFile(existing, source)) {
                    throw new CommandException(ExitCode.ERROR, existing + " is the cluster CA file");
                }
                if (!flags.isTrue("force")) {
                    throw new CommandException(ExitCode.ERROR, existing + " exists; --force replaces it");
                }
            }
        }
        for (var write : writes) {
            write.files().write(write.trusted(), write.identity());
        }

        session.println("Issued by CA " + ca.activeId() + ", valid until " + notAfter + ".");
        var client = writes.getFirst().files();
        if (peer) {
            session.println("Flags for etcd:");
            session.println("  --client-cert-auth " + flags(client, "trusted-ca-file", "cert-file", "key-file"));
            session.println("  --peer-client-cert-auth "
                    + flags(writes.getLast().files(), "peer-trusted-ca-file", "peer-cert-file", "peer-key-file"));
        } else if (!hosts.isEmpty()) {
            session.println("Flags for grpc-proxy start:");
            session.println("  " + flags(client, "cacert", "cert", "key"));
            session.println("  " + flags(client, "trusted-ca-file", "cert-file", "key-file"));
        } else {
            session.println("Flags for ceteractl and etcdctl:");
            session.println("  " + flags(client, "cacert", "cert", "key"));
            session.println("Flags for kube-apiserver:");
            session.println("  " + flags(client, "etcd-cafile", "etcd-certfile", "etcd-keyfile"));
        }
    }

    private record PendingWrite(IssuedFiles files, List<X509Certificate> trusted, Identity identity) {}

    private static String flags(IssuedFiles files, String caFlag, String certificateFlag, String keyFlag) {
        return flag(caFlag, files.caFile()) + " " + flag(certificateFlag, files.certificate()) + " "
                + flag(keyFlag, files.key());
    }

    private static String flag(String name, Path file) {
        return "--" + name + "=" + IssuedFiles.shellQuote(file);
    }
}
