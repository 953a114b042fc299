package dev.cetera.lab.compare;

import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// A kind of cluster and the measurements that are taken on it.
enum Suite {
    COMPILED("3 members, TLS, steady state", 3, Links.MUTUAL_TLS, CompiledSuite::measure),
    LIGHT("1 member, 100 puts a second", 1, Links.PLAINTEXT, CompiledSuite::measureLightLoad),
    STEADY("3 members, TLS", 3, Links.MUTUAL_TLS, SteadySuite::measure),
    THREE("3 members", 3, Links.PLAINTEXT, KeyValueSuite::measure),
    SERIAL("3 members, 200,000 keys", 3, Links.PLAINTEXT, SerialSuite::measureSmallStore),
    SERIAL_LARGE("1 member, 3 million keys, heap of 512 MiB", 1, Links.PLAINTEXT, SerialSuite::measureLargeStore),
    DELAYED("3 members, 20 ms apart", 3, Links.DELAYED, DelayedSuite::measure),
    RESTARTS("3 members", 3, Links.PLAINTEXT, StartSuite::measureRestarts),
    ONE_RESTART("Restart of 1 of 3 members", 3, Links.PLAINTEXT, StartSuite::measureOneRestart),
    FIRST_TLS("3 members, TLS", 3, Links.MUTUAL_TLS, FirstMinuteSuite::measureLightLoad),
    FIRST_IDLE("1 member", 1, Links.PLAINTEXT, FirstMinuteSuite::measureIdle),
    LEASES("3 members, TLS, half a core each", 3, Links.MUTUAL_TLS, LeaseSuite::measure),
    APISERVER("kube-apiserver, TLS", 1, Links.MUTUAL_TLS, ApiServerSuite::measure),
    HEALTH_TLS("Command line, TLS", 1, Links.MUTUAL_TLS, CommandLineSuite::measure),
    BULK("200,000 keys", 1, Links.PLAINTEXT, BulkSuite::measure),
    MAINTENANCE("200,000 keys written twice, TLS", 1, Links.MUTUAL_TLS, MaintenanceSuite::measure),
    RECIPES("Recipes", 3, Links.PLAINTEXT, null);

    enum Links {
        PLAINTEXT,
        MUTUAL_TLS,
        /// Plaintext, with a round trip of 20 ms between any two members, and to clients.
        DELAYED
    }

    interface Measurement {
        void measure(Run run) throws IOException, InterruptedException;
    }

    final String title;
    final int members;
    final Links links;

    /// Null for [#RECIPES], whose rounds share their clusters. See [RecipesSuite].
    @SuppressWarnings("ImmutableEnumChecker") // references to static methods
    final @Nullable Measurement measurement;

    Suite(String title, int members, Links links, @Nullable Measurement measurement) {
        this.title = title;
        this.members = members;
        this.links = links;
        this.measurement = measurement;
    }

    /// Returns whether all servers run at once. That suits a long load which leaves the cores mostly idle: a change in
    /// the machine's speed then affects them alike.
    boolean runsServersTogether() {
        return this == APISERVER || this == LIGHT;
    }

    /// Returns whether the cluster starts with another program than the measured one.
    boolean isUpgrade() {
        return this == LEASES || this == ONE_RESTART;
    }

    /// Returns all suites except the one that needs root.
    static List<Suite> all() {
        return List.copyOf(EnumSet.complementOf(EnumSet.of(LEASES)));
    }

    /// Returns the name used on the command line.
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
