package dev.cetera.training;

import dev.cetera.config.Config;
import dev.cetera.crypto.NativeCrypto;
import dev.cetera.net.EventLoops;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.TlsPolicy;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;

/// Sends the members of the AOT training run a [Workload], so that the JVM records the profiles that later guide
/// compilation. The amount is fixed, so that a slow or busy machine records as much as any other. It runs in a separate
/// process, so that the client's code gets no such profiles.
///
/// With the profile of an idle member, the JVM compiles the wrong methods first and is slower than with no profile.
///
/// The load has bursts of every size, and kube-apiserver's requests one at a time. A method that C2 has compiled
/// in the training is compiled again soon after its first call. One that only C1 has compiled waits for about 50,000
/// calls, which a light load takes long to reach.
///
/// Immutable.
final class TrainingLoad {
    private static final int BURST_CYCLES = 5;

    /// Together with the next, enough for C2 to compile the code that runs once for each request of a light load.
    private static final int SINGLE_SEQUENTIAL_CYCLES = 6;

    private static final int CLUSTER_SEQUENTIAL_CYCLES = 3;
    private static final int HANDSHAKE_ROUNDS = 12;
    private static final int CONNECTIONS = 12;

    private final Path directory;
    private final EventLoops eventLoops;

    private record Endpoint(InetSocketAddress address, boolean secure) {
        static Endpoint of(String hostAndPort, boolean secure) {
            var url = URI.create("//" + hostAndPort);
            return new Endpoint(new InetSocketAddress(url.getHost(), url.getPort()), secure);
        }
    }

    private TrainingLoad(Path directory, EventLoops eventLoops) {
        this.directory = directory;
        this.eventLoops = eventLoops;
    }

    /// Runs the load.
    ///
    /// @param args the certificate directory, the addresses of a single member without and with mutual TLS,
    ///     and those of a cluster's members with mutual TLS
    static void main(String[] args) throws InterruptedException, ExecutionException {
        var _ = NativeCrypto.install(NativeCrypto.Scope.SIGNATURES_AND_DATA);
        var singleMember = List.of(Endpoint.of(args[1], false), Endpoint.of(args[2], true));
        var cluster = List.of(args).subList(3, args.length).stream()
                .map(address -> Endpoint.of(address, true))
                .toList();
        try (var eventLoops = EventLoops.create();
                var threads = Executors.newCachedThreadPool()) {
            var load = new TrainingLoad(Path.of(args[0]), eventLoops);
            var tasks = new ArrayList<Callable<Long>>();
            tasks.add(() -> load.send(singleMember, SINGLE_SEQUENTIAL_CYCLES));
            tasks.add(() -> load.send(cluster, CLUSTER_SEQUENTIAL_CYCLES));
            tasks.add(() -> load.handshake(List.of(singleMember.getLast(), cluster.getFirst())));
            for (var task : threads.invokeAll(tasks)) {
                var _ = task.get();
            }
        }
    }

    /// Returns the number of calls.
    private long send(List<Endpoint> endpoints, int sequentialCycles) throws IOException, InterruptedException {
        try (var workload = new Workload(eventLoops)) {
            var tls = tls(TrainingCertificates.EC);
            for (int i = 0; i < CONNECTIONS; i++) {
                var endpoint = endpoints.get(i % endpoints.size());
                workload.connect(endpoint.address(), endpoint.secure() ? tls : null);
            }
            for (int i = 0; i < Math.max(BURST_CYCLES, sequentialCycles); i++) {
                if (i < BURST_CYCLES) {
                    workload.cycle();
                }
                if (i < sequentialCycles) {
                    workload.sequentialCycle();
                }
            }
            return workload.calls();
        }
    }

    /// Opens connections, and returns their number.
    private long handshake(List<Endpoint> endpoints) throws IOException, InterruptedException {
        long calls = 0;
        for (int round = 0; round < HANDSHAKE_ROUNDS; round++) {
            try (var workload = new Workload(eventLoops)) {
                for (var endpoint : endpoints) {
                    for (var type : TrainingCertificates.values()) {
                        workload.connect(endpoint.address(), tls(type));
                    }
                }
                workload.get();
                calls += workload.calls();
            }
        }
        return calls;
    }

    /// Returns a new TLS context, so that its first handshake cannot resume a session.
    private SslContext tls(TrainingCertificates type) throws IOException {
        var files = new Config.Tls(
                type.certificate(directory).toString(),
                type.key(directory).toString(),
                "",
                TrainingCertificates.caFile(directory).toString(),
                "",
                false,
                false);
        return ClientTls.open(files, TlsPolicy.DEFAULT, AllowedNames.ANY, "").forGrpc();
    }
}
