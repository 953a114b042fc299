package dev.cetera.tls;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Runs the blocking name lookups of [PeerAddressVerifier]. A lookup that finds nothing returns an empty list.
///
/// Callers with the same query share it while it is in flight, and no result is kept after that. Each kind of query
/// has its own threads, so that those of one kind that hang do not delay another kind. Thread-safe.
final class NameLookups {
    /// More than the names in the certificates of a cluster. Further queries wait for a thread.
    static final int MAX_FORWARD_THREADS = 128;

    /// More than the addresses of a cluster.
    private static final int MAX_REVERSE_THREADS = 16;

    private static final NameLookups SYSTEM = new NameLookups(
            NameLookups::resolve,
            HostsFile::names,
            address -> List.of(address.getCanonicalHostName()),
            address -> HostsFile.replacesDns() ? List.of() : ReverseDns.ptrRecords(address));

    private final Queries<String, InetAddress> addresses;
    private final Queries<InetAddress, String> hostsFileNames;
    private final Queries<InetAddress, String> canonicalName;
    private final Queries<InetAddress, String> ptrNames;

    NameLookups(
            Function<String, List<InetAddress>> addresses,
            Function<InetAddress, List<String>> hostsFileNames,
            Function<InetAddress, List<String>> canonicalName,
            Function<InetAddress, List<String>> ptrNames) {
        this.addresses = new Queries<>(addresses, MAX_FORWARD_THREADS);
        this.hostsFileNames = new Queries<>(hostsFileNames, 1);
        this.canonicalName = new Queries<>(canonicalName, MAX_REVERSE_THREADS);
        this.ptrNames = new Queries<>(ptrNames, MAX_REVERSE_THREADS);
    }

    /// Returns the lookups of the system's resolver, which all listeners of the process share.
    static NameLookups system() {
        return SYSTEM;
    }

    private static List<InetAddress> resolve(String name) {
        try {
            return List.of(InetAddress.getAllByName(name));
        } catch (UnknownHostException _) {
            return List.of();
        }
    }

    CompletableFuture<List<InetAddress>> addresses(String name) {
        return addresses.run(name);
    }

    CompletableFuture<List<String>> hostsFileNames(InetAddress address) {
        return hostsFileNames.run(address);
    }

    /// Looks up the one reverse name that the system's resolver returns, if it resolves back to the address.
    CompletableFuture<List<String>> canonicalName(InetAddress address) {
        return canonicalName.run(address);
    }

    /// Looks up all reverse names in DNS, whether or not they resolve back to the address.
    CompletableFuture<List<String>> ptrNames(InetAddress address) {
        return ptrNames.run(address);
    }

    /// The queries of one kind.
    private static final class Queries<K, V> {
        private static final long IDLE_MILLIS = 10;

        private final Function<K, List<V>> lookup;
        private final Executor threads;
        private final Map<K, CompletableFuture<List<V>>> inFlight = new ConcurrentHashMap<>();

        Queries(Function<K, List<V>> lookup, int maxThreads) {
            this.lookup = lookup;
            var pool = new ThreadPoolExecutor(
                    maxThreads,
                    maxThreads,
                    IDLE_MILLIS,
                    TimeUnit.MILLISECONDS,
                    new LinkedBlockingQueue<>(),
                    Thread.ofPlatform().daemon().name("tls-names").factory());
            pool.allowCoreThreadTimeOut(true);
            this.threads = pool;
        }

        CompletableFuture<List<V>> run(K key) {
            return inFlight.computeIfAbsent(key, _ -> CompletableFuture.supplyAsync(() -> lookUp(key), threads));
        }

        private List<V> lookUp(K key) {
            try {
                return lookup.apply(key);
            } finally {
                // Waits until run() has stored the entry, because both lock the key's bin.
                var _ = inFlight.remove(key);
            }
        }
    }
}
