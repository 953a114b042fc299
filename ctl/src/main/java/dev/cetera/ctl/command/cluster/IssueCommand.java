package dev.cetera.ctl.command.cluster;

import dev.cetera.ca.ClusterCaFile;
import dev.cetera.ca.Identity;
import dev.cetera.ca.IssuedFiles;
import dev.cetera.ca.Port;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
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
        session.needs(session.words().size() == 2, "ca issue takes two arguments: the file and a name");
        var flags = session.flags();
        boolean peer = flags.is("peer");
        var hosts = flags.list("san");
        session.needs(peer || hosts.isEmpty(), "--san requires --peer");
        session.needs(!peer || !hosts.isEmpty(), "--peer requires --san with the hosts of the member's URLs");
        var validity = flags.duration("validity");
        session.needs(validity.isZero() || validity.toSeconds() > 0, "--validity must be 0 or at least 1s");
        var source = Path.of(session.word(0));
        var name = session.word(1);
        var now = Instant.now();
        var ca = ClusterCaFile.readUnexpired(source, now);
        var end = validity.isZero() || now.plus(validity).isAfter(ca.activeExpiry())
                ? ca.activeExpiry()
                : now.plus(validity).truncatedTo(ChronoUnit.SECONDS);

        // Everything is checked before the first file is written.
        var writes = new ArrayList<Write>();
        try {
            for (var port : peer ? List.of(Port.CLIENT, Port.PEER) : List.of(Port.CLIENT)) {
                writes.add(new Write(
                        IssuedFiles.in(Path.of(flags.text("output-dir")), port, name),
                        ca.trusted(port),
                        peer ? ca.issueMember(port, name, hosts, now, end) : ca.issueClient(name, now, end)));
            }
        } catch (IllegalArgumentException invalid) {
            throw CommandException.badArguments(String.valueOf(invalid.getMessage()));
        }
        for (var write : writes) {
            for (var existing : write.files().conflicts(write.trusted())) {
                if (Files.isSameFile(existing, source)) {
                    throw new CommandException(ExitCode.ERROR, existing + " is the cluster CA file");
                }
                if (!flags.is("force")) {
                    throw new CommandException(ExitCode.ERROR, existing + " exists; --force replaces it");
                }
            }
        }
        for (var write : writes) {
            write.files().write(write.trusted(), write.identity());
        }

        session.say("Issued by CA " + ca.activeId() + ", valid until " + end + ".");
        var client = writes.getFirst().files();
        if (peer) {
            session.say("Flags for etcd:");
            session.say("  --client-cert-auth " + flags(client, "trusted-ca-file", "cert-file", "key-file"));
            session.say("  --peer-client-cert-auth "
                    + flags(writes.getLast().files(), "peer-trusted-ca-file", "peer-cert-file", "peer-key-file"));
        } else {
            session.say("Flags for ceteractl and etcdctl:");
            session.say("  " + flags(client, "cacert", "cert", "key"));
            session.say("Flags for kube-apiserver:");
            session.say("  " + flags(client, "etcd-cafile", "etcd-certfile", "etcd-keyfile"));
        }
    }

    private record Write(IssuedFiles files, List<X509Certificate> trusted, Identity identity) {}

    private static String flags(IssuedFiles files, String authorities, String certificate, String key) {
        return flag(authorities, files.authorities()) + " " + flag(certificate, files.certificate()) + " "
                + flag(key, files.key());
    }

    private static String flag(String name, Path file) {
        return "--" + name + "=" + IssuedFiles.forShell(file);
    }
}
