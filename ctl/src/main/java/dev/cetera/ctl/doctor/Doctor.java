package dev.cetera.ctl.doctor;

import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.disk.Disk;
import dev.cetera.version.Version;
import dev.cetera.wal.Wal;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Examines a cluster and returns its findings, the most severe first, without printing anything. Stateless: each call
/// opens its own connections and closes them. Its only raft entries are those of logging in and, below 3.4, of
/// listing alarms.
public final class Doctor {
    private Doctor() {}

    /// Examines the live cluster that a session's flags specify.
    ///
    /// @param target the release to upgrade or downgrade to; null to check only the cluster's health
    /// @throws CommandException if no endpoint responds, or the credentials are rejected or missing
    public static List<Finding> examine(Session session, @Nullable Version target)
            throws CommandException, IOException, InterruptedException {
        return examine(session.target(), session.timeout(), target);
    }

    /// Examines a live cluster without a session, so any thread may call it. Each member hashes its whole key
    /// history, so this should not be called at short intervals.
    ///
    /// @param timeout the timeout of each request
    public static List<Finding> examine(Target cluster, Duration timeout, @Nullable Version target)
            throws CommandException, InterruptedException {
        var findings = new Findings(target);
        try (var client = ClusterClient.connect(cluster, timeout)) {
            var members = new MemberDiscovery(client, findings).discover();
            if (!members.reachable().isEmpty()) {
                var status = clusterStatus(client, members.reachable());
                AutopilotCheck.run(status, findings);
                AvailabilityChecks.checkStalledMembers(status, findings);
                ClusterCaCheck.run(status, Instant.now(), findings);
                CertificateCheck.checkClients(status.getClientCertificates(), Instant.now(), findings);
                var hashes = HashCheck.run(client, members.reachable(), findings);
                var samples = MemberSampler.sampleAgain(client, members, findings);
                AvailabilityChecks.run(members.listed().size(), samples, findings);
                ConsistencyChecks.run(samples, findings);
                AlarmChecks.run(client, samples, hashes, findings);
                samples.forEach(sample -> StorageChecks.run(
                        sample.last(), hashes.get(sample.last().id()), findings));
                ReleaseChecks.run(client, members, findings);
                if (target == null) {
                    AvailabilityChecks.checkUnpromotedLearners(members.reachable(), members.listed(), findings);
                    WebAccessCheck.run(client, members.reachable(), findings);
                    V2GuestCheck.run(client, members.reachable(), findings);
                    SettingsCheck.run(client, members.reachable(), findings);
                }
            }
            CertificateCheck.run(client, members, Instant.now(), findings);
        }
        return findings.sorted();
    }

    /// Returns the status from the first Cetera member that responds, or an empty one.
    private static ClusterStatusResponse clusterStatus(ClusterClient client, List<MemberState> reachable) {
        for (var member : reachable) {
            try {
                return client.call(
                        member.endpoint(), ClusterStatusGrpc.getGetMethod(), ClusterStatusRequest.getDefaultInstance());
            } catch (RpcException _) {
                // It is an etcd member, or other checks report why it does not respond.
            }
        }
        return ClusterStatusResponse.getDefaultInstance();
    }

    /// Examines the files of stopped members, without writing to them and without using the network.
    ///
    /// @param target the release of Go etcd that is to start on the directories as they are; null for none
    /// @param scratch a directory for temporary files
    /// @throws CommandException if one is not a data directory, or is in use
    /// @throws IOException if one cannot be read. Damage is a finding instead.
    public static List<Finding> examine(List<DataDirectory> directories, @Nullable Version target, Path scratch)
            throws CommandException, IOException {
        var findings = new Findings(target);
        var locks = new ArrayList<Closeable>();
        try {
            for (var directory : directories) {
                locks.add(directory.lock());
            }
            DirectoryChecks.run(directories, scratch, findings);
        } finally {
            for (var lock : locks) {
                lock.close();
            }
        }
        return findings.sorted();
    }

    /// Returns the name under which findings report the member of a stopped directory. It reads all its files.
    public static String memberName(DataDirectory directory) throws IOException {
        return StoppedMember.read(directory, null).name();
    }

    /// Returns whether a stopped directory is known to have never had a key or a user.
    public static boolean holdsNoKeys(DataDirectory directory) {
        try {
            var backend = BackendContents.read(directory.backend(), directory.index());
            if (backend.revision() > 1 || backend.authRevision() > 1) {
                return false;
            }
            if (!Wal.exists(Disk.real(), directory.wal())) {
                return true;
            }
            var member = StoppedMember.read(directory, null);
            return !member.hasV2Keys() && !member.hasV2Auth();
        } catch (IOException _) {
            return false;
        }
    }

    /// Returns the cluster version in the files of a stopped member, if they can be read.
    public static Optional<Version> clusterVersion(DataDirectory directory) {
        try {
            return Optional.ofNullable(StoppedMember.read(directory, null).clusterVersion());
        } catch (IOException _) {
            return Optional.empty();
        }
    }
}
