package dev.cetera.ctl.command.cluster;

import dev.cetera.api.ceterapb.ClientCertificates;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.ca.ClusterCa;
import dev.cetera.ca.ClusterCaFile;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoStrconv;
import dev.cetera.paths.NewPaths;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// The `ca` commands, which manage the file of `--cluster-ca`. Stateless.
public final class CaCommands {
    private static final Flag CA_VALIDITY = Flag.duration(
                    "validity", "87600h0m0s", "validity of the new CAs, such as 8760h or 365d")
            .withDays();

    public static final Command<Session> CA = Command.group(
            "ca <subcommand>",
            "Creates and rotates the cluster CA file, and issues certificates",
            List.of(),
            List.of(
                    Command.of(
                            "init <file>",
                            "Writes a new file with a peer CA and a client CA, for --cluster-ca",
                            CaCommands::init,
                            CA_VALIDITY),
                    Command.of(
                            "issue <file> <name>",
                            "Writes the certificate files of a client, or of an etcd member",
                            IssueCommand::run,
                            Flag.text("output-dir", ".", "directory for the files"),
                            Flag.duration(
                                            "validity",
                                            "0s",
                                            "validity of the certificate, such as 365d; 0 means as long as the CA")
                                    .withDays(),
                            Flag.bool("peer", false, "write the files of an etcd member, for both of its ports"),
                            Flag.list(
                                    "san",
                                    "",
                                    "the host names and IP addresses of a proxy or, with --peer, of a member"),
                            Flag.bool(
                                    "no-common-name",
                                    false,
                                    "name no user, as a proxy and clients of etcd's JSON gateway need"),
                            Flag.bool("force", false, "replace existing files")),
                    Command.of(
                            "rotate <file>",
                            "Adds new CAs to the file, or drops the old ones",
                            CaCommands::rotate,
                            CA_VALIDITY,
                            Flag.bool("drop", false, "drop the old CAs, if the cluster reports that nobody uses them"),
                            Flag.bool("force", false, "with --drop, do not query the cluster"))));

    private CaCommands() {}

    private static void init(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "ca init takes one argument: the file");
        var file = Path.of(session.arg(0));
        NewPaths.check("the file", file);
        var ca = ClusterCa.generate(Instant.now(), validity(session));
        try {
            ClusterCaFile.create(file, ca);
        } catch (FileAlreadyExistsException _) {
            throw new CommandException(ExitCode.ERROR, file + " exists; to replace its CAs, use 'ca rotate'");
        }
        session.println("Created CA " + ca.activeId() + " in " + file + ", valid until " + ca.activeExpiry() + ".");
        session.println("Keep the file secret. Copy it to each member, and start them with --cluster-ca.");
    }

    private static void rotate(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "ca rotate takes one argument: the file");
        var flags = session.flags();
        session.require(flags.isTrue("drop") || !flags.isTrue("force"), "--force requires --drop");
        session.require(!flags.isTrue("drop") || !flags.isSet("validity"), "--validity cannot be used with --drop");
        var file = Path.of(session.arg(0));
        var ca = ClusterCaFile.read(file);
        if (flags.isTrue("drop")) {
            drop(session, file, ca);
            return;
        }
        if (ca.isRotating()) {
            throw new CommandException(
                    ExitCode.ERROR,
                    "the rotation from CA " + ca.retiringId() + " to " + ca.activeId()
                            + " is in progress; finish it with --drop");
        }
        var next = ca.rotate(Instant.now(), validity(session));
        ClusterCaFile.replace(file, next);
        session.println("Added CA " + next.activeId() + " to " + file + ", valid until " + next.activeExpiry() + ". CA "
                + next.retiringId() + " is still trusted. Next:");
        session.println("1. Copy the file to each member.");
        session.println("2. Give each client and each etcd member new files from 'ca issue'.");
        session.println("3. Run 'ca rotate --drop', and copy the file again.");
    }

    private static void drop(Session session, Path file, ClusterCa ca) throws CommandException, IOException {
        if (!ca.isRotating()) {
            throw new CommandException(ExitCode.ERROR, file + " has no old CAs; run 'ca rotate' without --drop first");
        }
        if (!session.flags().isTrue("force")) {
            var status = StatusCommand.query(session);
            var obstacles = dropBlockers(status, ca.activeId());
            if (!obstacles.isEmpty()) {
                throw new CommandException(
                        ExitCode.ERROR,
                        "not every member is known to use CA " + ca.activeId() + ": " + String.join("; ", obstacles)
                                + ". Once they have their new files, repeat this; --force skips the check");
            }
            requireNoClients(status.getClientCertificates(), ca.retiringId());
        }
        ClusterCaFile.replace(file, ca.dropRetiring());
        session.println("Dropped CA " + ca.retiringId() + " from " + file + ". Copy the file to each member.");
        session.println("Each member then closes the connections of that CA's certificates within seconds.");
        session.println("Proxies and etcd members keep them: after a leak, give those new files and restart them.");
    }

    private static void requireNoClients(ClientCertificates clients, String caId) throws CommandException {
        var names = clients.getCertificatesList().stream()
                .filter(certificate -> certificate.getCa().equals(caId))
                .map(certificate -> GoStrconv.quote(certificate.getName()))
                .distinct()
                .toList();
        if (!names.isEmpty()) {
            throw new CommandException(
                    ExitCode.ERROR,
                    "dropping CA " + caId + " would lock out " + String.join(", ", names)
                            + ". Give them new files from 'ca issue', and repeat this once they have reconnected; --force skips the check");
        }
        if (!clients.getComplete()) {
            throw new CommandException(
                    ExitCode.ERROR,
                    "a member has no complete record of its clients' certificates; --force skips the check");
        }
    }

    private static List<String> dropBlockers(ClusterStatusResponse status, String activeId) {
        return status.getMembersList().stream()
                .filter(member -> !member.getClusterCa().getActiveID().equals(activeId))
                .map(member -> "member " + Long.toHexString(member.getID()) + " (" + GoStrconv.quote(member.getName())
                        + ") " + dropBlocker(member))
                .toList();
    }

    private static String dropBlocker(MemberStatus member) {
        if (member.hasClusterCa()) {
            return "uses CA " + GoStrconv.quote(member.getClusterCa().getActiveID());
        }
        return member.getHealth() == MemberStatus.Health.UNREACHABLE
                ? "is unreachable"
                : "is etcd, or has no --cluster-ca";
    }

    private static Duration validity(Session session) throws CommandException {
        var validity = session.flags().duration("validity");
        session.require(validity.toSeconds() > 0, "--validity must be at least 1s");
        return validity;
    }
}
