package dev.cetera.discovery;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.discovery.Registry.Listing;
import dev.cetera.discovery.Registry.Registration;
import dev.cetera.discovery.Registry.UnavailableException;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Agrees on the initial members through a discovery service: they are the first N to register, where N is the size
/// that the operator has stored.
///
/// Decisions are made from whole listings; a watch only signals when to list again. A stale listing is a prefix of the
/// current one, so all members reach the same result. Confined to one thread.
final class Rendezvous {
    private static final Log LOG = Log.of("discovery");
    private static final int MAX_BACKOFF_DOUBLINGS = 8;

    /// Waits before a retry.
    @FunctionalInterface
    interface Sleeper {
        void sleep(Duration duration) throws InterruptedException;
    }

    @FunctionalInterface
    private interface Call<T> {
        T run() throws IOException, InterruptedException;
    }

    private final Registry registry;
    private final Sleeper sleeper;
    private final Set<String> loggedIds = new HashSet<>();

    Rendezvous(Registry registry, Sleeper sleeper) {
        this.registry = registry;
        this.sleeper = sleeper;
    }

    /// Registers a member and returns the initial cluster once it is complete.
    ///
    /// @throws ClusterFullException if other members have filled the cluster
    String join(String name, Registration self) throws IOException, InterruptedException {
        int size = size();
        var initialMembers = firstRegistrations(size, list());
        if (containsMember(initialMembers, self) && !registry.allowsRepeatedRegistration()) {
            throw new IOException("member \"" + name + "\" has previously registered with discovery service token ("
                    + registry.address() + "). Check the data directory if that bootstrap succeeded,"
                    + " or use a new token if it failed");
        }
        if (!containsMember(initialMembers, self)) {
            if (initialMembers.size() == size) {
                throw new ClusterFullException();
            }
            var _ = withRetries("register member itself", () -> {
                registry.register(self);
                return true;
            });
        }
        var members = awaitMembers(size, self);
        if (!containsMember(members, self)) {
            throw new ClusterFullException();
        }
        return toInitialCluster(members);
    }

    /// Returns the initial cluster once it is complete, without registering.
    String observe() throws IOException, InterruptedException {
        return toInitialCluster(awaitMembers(size(), null));
    }

    private int size() throws IOException, InterruptedException {
        var text = withRetries("cluster status check", registry::size);
        if (!text.matches("\\+?0*[1-9][0-9]{0,8}")) {
            throw new IOException("discovery: size key is bad");
        }
        return Integer.parseInt(text);
    }

    private Listing list() throws IOException, InterruptedException {
        return withRetries("cluster status check", registry::list);
    }

    private List<Registration> awaitMembers(int size, @Nullable Registration self)
            throws IOException, InterruptedException {
        var members = withRetries("waiting for other nodes", () -> {
            while (true) {
                var listing = list();
                var registrations = firstRegistrations(size, listing);
                boolean changed = logNewMembers(registrations, self);
                if (registrations.size() == size) {
                    return registrations;
                }
                if (changed) {
                    LOG.notice("found " + registrations.size() + " peer(s), waiting for "
                            + (size - registrations.size()) + " more");
                }
                registry.awaitChange(listing.revision());
            }
        });
        LOG.notice("found " + size + " needed peer(s)");
        return members;
    }

    private boolean logNewMembers(List<Registration> registrations, @Nullable Registration self) {
        int loggedBefore = loggedIds.size();
        for (var member : registrations) {
            if (loggedIds.add(member.id())) {
                var label = self != null && self.id().equals(member.id()) ? "self" : "peer";
                LOG.notice("found " + label + " " + Log.sanitize(member.id()) + " in the cluster");
            }
        }
        return loggedIds.size() > loggedBefore;
    }

    private <T> T withRetries(String step, Call<T> call) throws IOException, InterruptedException {
        for (int doublings = 1; ; doublings = Math.min(doublings + 1, MAX_BACKOFF_DOUBLINGS)) {
            try {
                return call.run();
            } catch (UnavailableException e) {
                var backoff = Duration.ofSeconds(1L << doublings);
                LOG.error(String.valueOf(e.getMessage()));
                LOG.info(step + ": error connecting to " + registry.address() + ", retrying in "
                        + GoDuration.format(backoff));
                sleeper.sleep(backoff);
            }
        }
    }

    private static List<Registration> firstRegistrations(int size, Listing listing) {
        return listing.registrations().stream().limit(size).toList();
    }

    private static boolean containsMember(List<Registration> members, Registration self) {
        return members.stream().anyMatch(member -> member.id().equals(self.id()));
    }

    private static String toInitialCluster(List<Registration> members) throws IOException {
        var text = members.stream().map(Registration::urls).collect(Collectors.joining(","));
        try {
            if (InitialCluster.parse(text).names().size() != members.size()) {
                throw new IOException("discovery: found duplicate name in " + Log.sanitize(text));
            }
        } catch (BadClusterException e) {
            throw new IOException("discovery: invalid URL in " + Log.sanitize(text), e);
        }
        return text;
    }
}
