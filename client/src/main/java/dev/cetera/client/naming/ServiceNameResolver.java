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
    private boolean isOpeningView;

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
    public void start(Listener2 newListener) {
        lock.lock();
        try {
            listener = newListener;
        } finally {
            lock.unlock();
        }
        refresh();
    }

    /// Resolves again. gRPC also calls this when a connection fails, since a host's address may have changed.
    @Override
    public void refresh() {
        boolean hasView;
        lock.lock();
        try {
            hasView = view != null;
            if (shutDown || isOpeningView || (hasView && refreshPending)) {
                return;
            }
            refreshPending = hasView;
            isOpeningView = !hasView;
        } finally {
            lock.unlock();
        }
        blockingExecutor.execute(hasView ? this::publish : this::open);
    }

    private void open() {
        @Nullable KeyView newView = null;
        @Nullable EtcdException failure = null;
        try {
            newView = client.view(KeyRange.prefix(Naming.prefix(service)));
        } catch (EtcdException e) {
            failure = e;
        }
        boolean wasShutDown;
        lock.lock();
        try {
            isOpeningView = false;
            wasShutDown = shutDown;
            view = wasShutDown ? null : newView;
        } finally {
            lock.unlock();
        }
        if (newView != null && wasShutDown) {
            newView.close();
        } else if (newView != null) {
            newView.onChange(changes -> publish());
            var unused = newView.ended().thenAcceptAsync(this::onViewEnded, blockingExecutor);
            publish();
        } else if (failure != null) {
            reportError(failure);
        }
    }

    /// Reports the end of the view. Serialized with address updates, because gRPC would not retry if an older list
    /// followed the error.
    private void onViewEnded(EtcdException cause) {
        publishLock.lock();
        try {
            clearView();
            reportError(cause);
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

    private void reportError(EtcdException cause) {
        var currentListener = activeListener();
        if (currentListener != null) {
            currentListener.onError(Status.UNAVAILABLE.withDescription("etcd:///" + service + ": " + cause.text()));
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
            var currentView = beginRefresh();
            var addressGroups = currentView == null ? null : resolveAddresses(currentView);
            var currentListener = activeListener();
            if (addressGroups != null && currentListener != null) {
                currentListener.onResult(toResolutionResult(addressGroups));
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

    private List<EquivalentAddressGroup> resolveAddresses(KeyView currentView) {
        var prefix = Naming.prefix(service);
        var groups = new ArrayList<EquivalentAddressGroup>();
        for (var kv : currentView.all()) {
            var text = ServiceEndpoint.of(prefix, kv).address();
            int colon = text.lastIndexOf(':');
            try {
                var host = text.substring(0, colon).replaceAll("^\\[|\\]$", "");
                int port = Integer.parseInt(text.substring(colon + 1));
                groups.add(new EquivalentAddressGroup(new InetSocketAddress(host, port)));
            } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "ignoring an address of service " + service + " that is not host:port: " + text);
            }
        }
        return groups;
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
    private static ResolutionResult toResolutionResult(List<EquivalentAddressGroup> addresses) {
        return ResolutionResult.newBuilder().setAddresses(addresses).build();
    }
}
