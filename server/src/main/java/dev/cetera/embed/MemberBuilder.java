package dev.cetera.embed;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.cetera.config.Config;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Configures an embedded member with Java types. Get one from [Cetera#builder].
///
/// Each method sets flags, and [#config] passes them to [Config#ofFlags]. Defaults, derived values and checks are
/// therefore those of the command line, except that the advertised URLs default to the listen URLs.
///
/// Confined to one thread.
public final class MemberBuilder {
    private final Map<String, String> flags = new LinkedHashMap<>();
    private final List<String> initialCluster = new ArrayList<>();

    /// The etcd release of a new cluster.
    public enum Release {
        V3_3("3.3"),
        V3_4("3.4"),
        V3_5("3.5"),
        V3_6("3.6"),
        V3_7("3.7"),
        /// The newest release that this build can present.
        LATEST("latest");

        private final String text;

        Release(String text) {
            this.text = text;
        }
    }

    MemberBuilder() {}

    /// Sets the name, which must be unique in the cluster.
    @CanIgnoreReturnValue
    public MemberBuilder name(String name) {
        return flag("name", checkName(name));
    }

    /// Sets the data directory. The default is `NAME.etcd` in the working directory.
    @CanIgnoreReturnValue
    public MemberBuilder dataDir(Path directory) {
        return flag("data-dir", directory.toAbsolutePath().toString());
    }

    /// Keeps the WAL outside the data directory.
    @CanIgnoreReturnValue
    public MemberBuilder walDir(Path directory) {
        return flag("wal-dir", directory.toAbsolutePath().toString());
    }

    /// Sets the URLs to listen on for clients. Port 0 selects a free port; see [Cetera#clientAddresses].
    @CanIgnoreReturnValue
    public MemberBuilder clientUrls(URI... urls) {
        return flag("listen-client-urls", join(urls));
    }

    /// Sets the client URLs in the member list, if they differ from those that the member listens on.
    @CanIgnoreReturnValue
    public MemberBuilder advertiseClientUrls(URI... urls) {
        return flag("advertise-client-urls", join(urls));
    }

    /// Sets the URLs to listen on for peers.
    @CanIgnoreReturnValue
    public MemberBuilder peerUrls(URI... urls) {
        return flag("listen-peer-urls", join(urls));
    }

    /// Sets the URLs at which peers reach this member, if they differ from those that it listens on.
    @CanIgnoreReturnValue
    public MemberBuilder advertisePeerUrls(URI... urls) {
        return flag("initial-advertise-peer-urls", join(urls));
    }

    /// Sets additional URLs that serve only metrics and health.
    @CanIgnoreReturnValue
    public MemberBuilder metricsUrls(URI... urls) {
        return flag("listen-metrics-urls", join(urls));
    }

    /// Adds a member to the initial cluster. Add all members, including this one, or none for a cluster of one.
    @CanIgnoreReturnValue
    public MemberBuilder initialMember(String name, URI peerUrl) {
        initialCluster.add(checkName(name) + "=" + peerUrl);
        return flag("initial-cluster", String.join(",", initialCluster));
    }

    /// Sets the token that distinguishes a new cluster from others with the same members.
    @CanIgnoreReturnValue
    public MemberBuilder clusterToken(String token) {
        return flag("initial-cluster-token", token);
    }

    /// Joins a running cluster, to which the member has been added, instead of bootstrapping a new one.
    @CanIgnoreReturnValue
    public MemberBuilder joinExisting() {
        return flag("initial-cluster-state", "existing");
    }

    /// Sets the release of a new cluster. The default is the latest. Data and an existing cluster keep their own.
    @CanIgnoreReturnValue
    public MemberBuilder release(Release release) {
        return flag("initial-cluster-release", release.text);
    }

    /// Sets the interval between a leader's heartbeats, to the millisecond.
    @CanIgnoreReturnValue
    public MemberBuilder heartbeatInterval(Duration interval) {
        return flag("heartbeat-interval", Long.toString(interval.toMillis()));
    }

    /// Sets the election timeout, to the millisecond: at least five heartbeat intervals.
    @CanIgnoreReturnValue
    public MemberBuilder electionTimeout(Duration timeout) {
        return flag("election-timeout", Long.toString(timeout.toMillis()));
    }

    /// Sets the backend size at which the member raises the NOSPACE alarm.
    @CanIgnoreReturnValue
    public MemberBuilder quotaBytes(long bytes) {
        return flag("quota-backend-bytes", Long.toString(bytes));
    }

    /// Sets the maximum size of a write request.
    @CanIgnoreReturnValue
    public MemberBuilder maxRequestBytes(int bytes) {
        return flag("max-request-bytes", Integer.toString(bytes));
    }

    /// Compacts automatically, keeping the history of a period.
    @CanIgnoreReturnValue
    public MemberBuilder retainHistory(Duration period) {
        return flag("auto-compaction-mode", "periodic").flag("auto-compaction-retention", period.toNanos() + "ns");
    }

    /// Compacts automatically, keeping a number of revisions.
    @CanIgnoreReturnValue
    public MemberBuilder retainRevisions(long count) {
        return flag("auto-compaction-mode", "revision").flag("auto-compaction-retention", Long.toString(count));
    }

    /// Sets the PEM files for `https` client URLs.
    @CanIgnoreReturnValue
    public MemberBuilder clientTls(Path certificate, Path key) {
        return flag("cert-file", certificate.toString()).flag("key-file", key.toString());
    }

    /// Requires clients of `https` URLs to present a certificate signed by a CA in a PEM file.
    @CanIgnoreReturnValue
    public MemberBuilder requireClientCertificates(Path trustedCa) {
        return flag("trusted-ca-file", trustedCa.toString()).flag("client-cert-auth", "true");
    }

    /// Sets the PEM files for mutual TLS on `https` peer URLs.
    @CanIgnoreReturnValue
    public MemberBuilder peerTls(Path certificate, Path key, Path trustedCa) {
        return flag("peer-cert-file", certificate.toString())
                .flag("peer-key-file", key.toString())
                .flag("peer-trusted-ca-file", trustedCa.toString())
                .flag("peer-client-cert-auth", "true");
    }

    /// Sets any flag, named without leading dashes, to a value in command-line syntax. The last value of a flag wins.
    @CanIgnoreReturnValue
    public MemberBuilder flag(String name, String value) {
        if (!name.matches("\\w[\\w-]*")) {
            throw new IllegalArgumentException("flag \"" + name + "\": expected a name without leading dashes");
        }
        flags.put(name, Objects.requireNonNull(value, name));
        return this;
    }

    /// Returns the configuration. The builder can be changed and used again.
    ///
    /// @throws IllegalArgumentException if the settings are invalid or contradict each other; the message names the
    ///     flag
    public Config config() {
        var allFlags = new LinkedHashMap<>(flags);
        allFlags.computeIfAbsent("advertise-client-urls", _ -> flags.get("listen-client-urls"));
        allFlags.computeIfAbsent("initial-advertise-peer-urls", _ -> flags.get("listen-peer-urls"));
        var peerUrls = allFlags.get("initial-advertise-peer-urls");
        if (peerUrls != null) {
            // Like etcd, the command line derives this only for a member that is not named "default".
            var namePrefix = allFlags.getOrDefault("name", "default") + "=";
            allFlags.putIfAbsent("initial-cluster", namePrefix + peerUrls.replace(",", "," + namePrefix));
        }
        return Config.ofFlags(allFlags.entrySet().stream()
                .map(flag -> "--" + flag.getKey() + "=" + flag.getValue())
                .toArray(String[]::new));
    }

    /// Starts a member with [#config], as [Cetera#start(Config, Consumer)] does.
    public Cetera start(Consumer<Throwable> onFatal) throws IOException {
        return Cetera.start(config(), onFatal);
    }

    /// Rejects an empty name and one that contains `,` or `=`, the separators in `--initial-cluster`.
    private static String checkName(String name) {
        if (name.isEmpty() || name.contains(",") || name.contains("=")) {
            throw new IllegalArgumentException("member name \"" + name + "\": expected text without ',' and '='");
        }
        return name;
    }

    private static String join(URI... urls) {
        if (urls.length == 0) {
            throw new IllegalArgumentException("expected at least one URL");
        }
        return Arrays.stream(urls).map(URI::toString).collect(Collectors.joining(","));
    }
}
