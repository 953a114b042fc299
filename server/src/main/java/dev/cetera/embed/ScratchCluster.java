package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.Url;
import dev.cetera.loop.TimeSource;
import dev.cetera.net.EventLoops;
import dev.cetera.node.spi.CatchUpProgress;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.TlsPolicy;
import dev.cetera.version.Version;
import dev.cetera.wal.WalOptions;
import dev.cetera.warmup.Workload;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The temporary cluster of a [WarmUp]. Its members take no setting from the real member except its certificate. They
/// listen only on Unix sockets in their directory, so no other user and no other host can reach them.
///
/// The cluster has two members if the real one has peers. They elect a leader and transfer the leadership, so that the
/// paths of both roles and of an election have run. They avoid loopback ports, on which any local user could fill the
/// real member's heap.
///
/// Confined to the warm-up's thread.
final class ScratchCluster implements AutoCloseable {
    private static final int CONNECTIONS = 8;
    private static final Duration START_TIMEOUT = Duration.ofSeconds(10);

    /// The default would preallocate 128 MB for each member.
    private static final WalOptions WAL_OPTIONS = new WalOptions(2 << 20);

    /// The first member has a short timeout, so that it is elected at once. It then transfers its leadership to the
    /// second, which has a long one, so that it stays the leader on a busy machine.
    private static final List<Integer> ELECTION_MILLIS = List.of(100, 20_000);

    private static final int HEARTBEAT_MILLIS = 20;

    private final Path directory;
    private final ClusterSpec shape;
    private final List<Cetera> members = new ArrayList<>();
    private final EventLoops clientLoops;

    /// The properties of the real member that decide which code its requests run.
    ///
    /// @param replicated whether its cluster has other members
    /// @param plaintext whether it serves clients without TLS
    /// @param tls null without TLS; without certificate files, the members generate their own
    record ClusterSpec(Version release, boolean replicated, boolean plaintext, Config.@Nullable Tls tls) {}

    ScratchCluster(Path directory, ClusterSpec shape) {
        this.directory = directory;
        this.shape = shape;
        this.clientLoops = EventLoops.withSocketDirectory(directory);
    }

    /// Starts the members, and returns a workload that is connected to them until [#close].
    ///
    /// @param proceed polled between the steps, and may block; false ends the start early
    Workload start(BooleanSupplier proceed) throws IOException, InterruptedException {
        var workload = new Workload(clientLoops);
        var names = shape.replicated() ? List.of("a", "b") : List.of("a");
        for (var name : names) {
            members.add(Cetera.startScratch(
                    config(names, name),
                    directory,
                    (config, metrics, peerAccess, onFatal) -> DiskMember.start(
                            config,
                            metrics,
                            peerAccess,
                            onFatal,
                            new CatchUpProgress(TimeSource.system()),
                            WAL_OPTIONS)));
            if (!proceed.getAsBoolean()) {
                return workload;
            }
        }
        for (var member : members) {
            member.awaitServing(START_TIMEOUT.toMillis());
        }
        var skipVerifyTls = new Config.Tls("", "", "", "", "", false, true);
        var tls = shape.tls() == null
                ? null
                : ClientTls.open(skipVerifyTls, TlsPolicy.DEFAULT, AllowedNames.ANY, "")
                        .forGrpc();
        var urls = names.stream().flatMap(name -> clientUrls(name).stream()).toList();
        for (int i = 0; i < CONNECTIONS && proceed.getAsBoolean(); i++) {
            var url = urls.get(i % urls.size());
            workload.connect(clientLoops.unixAddress(url.address()), url.isSecure() ? tls : null);
        }
        if (shape.replicated() && proceed.getAsBoolean()) {
            workload.moveLeader(members.getLast().memberId());
        }
        return workload;
    }

    private Config config(List<String> names, String name) {
        var clientUrlList = clientUrls(name).stream().map(Url::toString).collect(Collectors.joining(","));
        var initialCluster = names.stream()
                .map(memberName -> memberName + "=" + peerUrl(memberName))
                .collect(Collectors.joining(","));
        var tls = Objects.requireNonNullElse(shape.tls(), Config.Tls.NONE);
        return Config.ofFlags(
                "--name=" + name,
                "--data-dir=" + directory.resolve(name),
                "--listen-client-urls=" + clientUrlList,
                "--advertise-client-urls=" + clientUrlList,
                "--listen-peer-urls=" + peerUrl(name),
                "--initial-advertise-peer-urls=" + peerUrl(name),
                "--initial-cluster=" + initialCluster,
                "--initial-cluster-release=" + shape.release().shortText(),
                "--heartbeat-interval=" + HEARTBEAT_MILLIS,
                "--election-timeout=" + ELECTION_MILLIS.get(names.indexOf(name)),
                "--pre-vote=true",
                "--cert-file=" + tls.certificate(),
                "--key-file=" + tls.key(),
                "--auto-tls=" + (shape.tls() != null && tls.isEmpty()),
                "--unsafe-no-fsync");
    }

    /// The address of a Unix socket is a file name, which must look like `host:port`.
    private static Url peerUrl(String name) {
        return new Url("unix", name, "1");
    }

    private List<Url> clientUrls(String name) {
        var urls = new ArrayList<Url>();
        if (shape.plaintext()) {
            urls.add(new Url("unix", name, "2"));
        }
        if (shape.tls() != null) {
            urls.add(new Url("unixs", name, "3"));
        }
        return urls;
    }

    @Override
    public void close() {
        clientLoops.close();
        members.forEach(Cetera::discard);
    }
}
