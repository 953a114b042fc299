package dev.cetera.ctl.doctor;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.ca.Port;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.ctl.rpc.ClusterCaTls;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.Hosts;
import dev.cetera.endpoint.Ipv6Zones;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.golang.GoStrconv;
import dev.cetera.recovery.PeerState;
import dev.cetera.recovery.PortProbe;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.recovery.RecoveryPlan;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NetworkInterface;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import javax.net.ssl.SSLContext;

/// Plans a recovery for a member that is stopped, from its files and from the other members' peer ports. The member
/// plans again when it starts. Stateless.
public final class StoppedSurvivor {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_REPORT_BYTES = 1 << 20;

    private StoppedSurvivor() {}

    public static RecoveryPlan plan(DataDirectory directory, RecoveryFiles.Settings settings, long revisionBump)
            throws CommandException, IOException, InterruptedException {
        var damage = directory.autopilotState().get("damage");
        if (damage != null && !damage.getAsString().isEmpty()) {
            throw new CommandException(
                    ExitCode.ERROR,
                    "this member has found its data unusable: " + GoStrconv.quote(damage.getAsString())
                            + "; use another survivor or a backup");
        }
        StoppedMember survivor;
        try (var _ = directory.lock()) {
            survivor = StoppedMember.read(directory, null);
        }
        var members = survivor.configuration().v2Store().members();
        var others = PeerState.peersOf(survivor.id(), members);
        var peers = new HashMap<Long, PeerState>();
        var http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(peerTls(settings))
                .build();
        try {
            var responses = ClusterClient.inParallel(others, member -> query(http, member))
                    .iterator();
            others.forEach(member -> peers.put(member.id(), responses.next()));
        } finally {
            http.shutdownNow();
        }
        var self = running(survivor.id())
                .setName(survivor.name())
                .setClusterID(survivor.clusterId())
                .setCommitIndex(survivor.log().commitIndex())
                .setLastTerm(survivor.log().recoverableTerm())
                .setLastIndex(survivor.log().recoverableIndex())
                .setDiverged(directory.hasDiverged());
        return new RecoveryPlan(survivor.logStatus().addTo(self).build(), members, peers, revisionBump);
    }

    /// Returns whether the member was last started with other peer URLs than its listed ones, or none of those
    /// leads to this host. The second covers a member that has not started since its move, and a directory of etcd.
    public static boolean hasMoved(RecoveryPlan plan, RecoveryFiles.Settings settings) {
        return PeerUrls.hasMoved(plan.listedUrls(), settings.peerUrls())
                || plan.listedUrls().stream().noneMatch(StoppedSurvivor::isOnThisHost);
    }

    private static boolean isOnThisHost(String url) {
        try {
            var endpoint = EndpointAddress.parse(url);
            if (endpoint.isSocketFile()) {
                return true;
            }
            for (var address : Hosts.addresses(endpoint.host())) {
                if (address.isLoopbackAddress()
                        || address.isAnyLocalAddress()
                        || NetworkInterface.getByInetAddress(address) != null) {
                    return true;
                }
            }
            return false;
        } catch (IOException | IllegalArgumentException _) {
            return false;
        }
    }

    /// Servers are not verified: nothing secret is sent, and a response can only prevent the recovery.
    private static SSLContext peerTls(RecoveryFiles.Settings settings) {
        var checks = TlsContexts.Checks.NONE;
        try {
            return settings.clusterCa().isEmpty()
                    ? TlsContexts.context(
                            null, Path.of(settings.peerCertificate()), Path.of(settings.peerKey()), checks)
                    : ClusterCaTls.context(Path.of(settings.clusterCa()), Port.PEER, checks);
        } catch (IllegalArgumentException _) {
            return TlsContexts.context(null, null, null, checks); // the plan names the members that reject this
        }
    }

    private static PeerState query(HttpClient http, Member member) throws InterruptedException {
        var errors = new ArrayList<String>();
        for (var url : member.peerUrls()) {
            try {
                var request = HttpRequest.newBuilder(Ipv6Zones.toUri(url + "/members/report"))
                        .timeout(TIMEOUT)
                        .build();
                var response = http.send(
                        request,
                        HttpResponse.BodyHandlers.limiting(HttpResponse.BodyHandlers.ofByteArray(), MAX_REPORT_BYTES));
                // etcd has no such route.
                return PeerState.of(
                        response.statusCode() == 200
                                ? MemberReport.parseFrom(response.body())
                                : running(member.id()).build());
            } catch (ConnectException _) {
                errors.add(url + ": cannot connect"); // the exception has no message
            } catch (IOException | IllegalArgumentException e) {
                errors.add(url + ": " + e.getMessage());
            }
        }
        return PeerState.probe(member, String.join("; ", errors), PortProbe::isListening)
                .join();
    }

    private static MemberReport.Builder running(long id) {
        return MemberReport.newBuilder().setState(MemberReport.State.RUNNING).setID(id);
    }
}
