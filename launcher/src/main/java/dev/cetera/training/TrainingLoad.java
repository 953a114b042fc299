package dev.cetera.training;

import dev.cetera.config.Config;
import dev.cetera.net.EventLoops;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.TlsPolicy;
import dev.cetera.warmup.Workload;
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
import java.util.concurrent.TimeUnit;

/// Sends the members of the AOT training run a [Workload] for a few seconds, so that the JVM records the profiles that
/// later guide compilation. It runs in a separate process, so that the client's code gets no such profiles.
///
/// Immutable.
final class TrainingLoad {
    private static final long DURATION_NANOS = TimeUnit.SECONDS.toNanos(8);
    private static final int CONNECTIONS = 12;

    private final Path directory;
    private final EventLoops eventLoops;
    private final long endNanos = System.nanoTime() + DURATION_NANOS;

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
        var singleMember = List.of(Endpoint.of(args[1], false), Endpoint.of(args[2], true));
        var cluster = List.of(args).subList(3, args.length).stream()
                .map(address -> Endpoint.of(address, true))
                .toList();
        try (var eventLoops = EventLoops.create();
                var threads = Executors.newCachedThreadPool()) {
            var load = new TrainingLoad(Path.of(args[0]), eventLoops);
            var tasks = new ArrayList<Callable<Long>>();
            tasks.add(() -> load.send(singleMember));
            tasks.add(() -> load.send(cluster));
            tasks.add(() -> load.handshake(List.of(singleMember.getLast(), cluster.getFirst())));
            for (var task : threads.invokeAll(tasks)) {
                var _ = task.get();
            }
        }
    }

    private boolean hasTimeLeft() {
        return System.nanoTime() - endNanos < 0;
    }

    /// Runs at least one whole cycle, so that a slow machine also records every kind of request.
    ///
    /// @return the number of calls
    private long send(List<Endpoint> endpoints) throws IOException, InterruptedException {
        try (var workload = new Workload(eventLoops)) {
            var tls = tls(TrainingCertificates.EC);
            for (int i = 0; i < CONNECTIONS; i++) {
                var endpoint = endpoints.get(i % endpoints.size());
                workload.connect(endpoint.address(), endpoint.secure() ? tls : null);
            }
            do {
                workload.cycle(() -> true);
            } while (hasTimeLeft());
            return workload.calls();
        }
    }

    /// Opens connections, and returns their number.
    private long handshake(List<Endpoint> endpoints) throws IOException, InterruptedException {
        long calls = 0;
        do {
            try (var workload = new Workload(eventLoops)) {
                for (var endpoint : endpoints) {
                    for (var type : TrainingCertificates.values()) {
                        workload.connect(endpoint.address(), tls(type));
                    }
                }
                workload.get();
                calls += workload.calls();
            }
        } while (hasTimeLeft());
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
