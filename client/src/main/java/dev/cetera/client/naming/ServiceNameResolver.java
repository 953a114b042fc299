package dev.cetera.client.naming;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyView;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Resolves one service for one channel from a [KeyView] of its addresses. While there is no view, gRPC retries
/// resolution with backoff. Guarded by `lock`.
final class ServiceNameResolver extends NameResolver {
    private static final System.Logger LOG = System.getLogger("dev.cetera.client");

    private final Client client;
    private final String service;
    private final Executor blockingExecutor;
    private final ReentrantLock lock = new ReentrantLock();
    private final ReentrantLock publishLock = new ReentrantLock();

    @GuardedBy("lock")
    private @Nullable Listener2 listener;

    @GuardedBy("lock")
    private @Nullable KeyView view;

    @GuardedBy("lock")
    private boolean opening;

    /// Whether a refresh of the host addresses is scheduled and has not started.
    @GuardedBy("lock")
    private boolean refreshPending;

    @GuardedBy("lock")
    private boolean shutDown;

    /// Creates a resolver that has not started.
    ///
    /// @param blockingExecutor runs the blocking calls to members and to DNS
    ServiceNameResolver(Client client, String service, Executor blockingExecutor) {
        this.client = client;
        this.service = service;
        this.blockingExecutor = blockingExecutor;
    }

    @Override
    public String getServiceAuthority() {
        return service;
    }

    @Override
    public void start(Listener2 channel) {
        lock.lock();
        try {
            listener = channel;
        } finally {
            lock.unlock();
        }
        refresh();
    }

    /// Resolves again. gRPC also calls this when a connection fails, since a host's address may have changed.
    @Override
    public void refresh() {
        boolean known;
        lock.lock();
        try {
            known = view != null;
            if (shutDown || opening || (known && refreshPending)) {
                return;
            }
            refreshPending = known;
            opening = !known;
        } finally {
            lock.unlock();
        }
        blockingExecutor.execute(known ? this::publish : this::open);
    }

    private void open() {
        @Nullable KeyView opened = null;
        @Nullable EtcdException failed = null;
        try {
            opened = client.view(KeyRange.prefix(Naming.prefix(service)));
        } catch (EtcdException e) {
            failed = e;
        }
        boolean unwanted;
        lock.lock();
        try {
            opening = false;
            unwanted = shutDown;
            view = unwanted ? null : opened;
        } finally {
            lock.unlock();
        }
        if (opened != null && unwanted) {
            opened.close();
        } else if (opened != null) {
            opened.onChange(changes -> publish());
            var unused = opened.ended().thenAcceptAsync(this::ended, blockingExecutor);
            publish();
        } else if (failed != null) {
            failed(failed);
        }
    }

    /// Reports the end of the view. Serialized with address updates, because gRPC would not retry if an older list
    /// followed the error.
    private void ended(EtcdException cause) {
        publishLock.lock();
        try {
            clearView();
            failed(cause);
        } finally {
            publishLock.unlock();
        }
    }

    private void clearView() {
        lock.lock();
        try {
            view = null;
        } finally {
            lock.unlock();
        }
    }

    private void failed(EtcdException cause) {
        var target = activeListener();
        if (target != null) {
            target.onError(Status.UNAVAILABLE.withDescription("etcd:///" + service + ": " + cause.text()));
        }
    }

    private @Nullable Listener2 activeListener() {
        lock.lock();
        try {
            return shutDown ? null : listener;
        } finally {
            lock.unlock();
        }
    }

    /// Publishes the current addresses. Updates are serialized, so that an older list never follows a newer one.
    /// The slow DNS lookups run outside `lock`, which the channel needs.
    private void publish() {
        publishLock.lock();
        try {
            var from = beginRefresh();
            var found = from == null ? null : addresses(from);
            var target = activeListener();
            if (found != null && target != null) {
                target.onResult(result(found));
            }
        } finally {
            publishLock.unlock();
        }
    }

    private @Nullable KeyView beginRefresh() {
        lock.lock();
        try {
            refreshPending = false;
            return view;
        } finally {
            lock.unlock();
        }
    }

    private List<EquivalentAddressGroup> addresses(KeyView from) {
        int before = Naming.prefix(service).length();
        var all = new ArrayList<EquivalentAddressGroup>();
        for (var each : from.all()) {
            var text = each.key().without(before).string();
            int colon = text.lastIndexOf(':');
            try {
                var host = text.substring(0, colon).replaceAll("^\\[|\\]$", "");
                int port = Integer.parseInt(text.substring(colon + 1));
                all.add(new EquivalentAddressGroup(new InetSocketAddress(host, port)));
            } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "ignoring an address of service " + service + " that is not host:port: " + text);
            }
        }
        return all;
    }

    @Override
    public void shutdown() {
        lock.lock();
        try {
            shutDown = true;
            if (view != null) {
                view.close();
            }
        } finally {
            lock.unlock();
        }
    }

    @SuppressWarnings("deprecation") // the replacement is missing from the oldest supported grpc-java
    private static ResolutionResult result(List<EquivalentAddressGroup> addresses) {
        return ResolutionResult.newBuilder().setAddresses(addresses).build();
    }
}
