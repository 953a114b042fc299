package dev.cetera.ca;

import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// The CAs of a cluster: an active one for each [Port] and, during a rotation, its retiring predecessor. Immutable.
///
/// The retiring CA cross-signs the active one, and every certificate is presented with that cross-certificate. A host
/// that knows only the retiring CA therefore accepts it, so the hosts can take a rotation's steps in any order. The
/// retiring CA may be dropped once all hosts use the active one.
public final class ClusterCa {
    public static final Duration DEFAULT_VALIDITY = Duration.ofDays(3650);

    /// The limit of X.520 for a common name.
    private static final int MAX_NAME_LENGTH = 64;

    private static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "::1");

    /// During a rotation, each chain ends with the cross-certificate.
    final Map<Port, Identity> active;

    /// Empty unless a rotation is in progress.
    final Map<Port, X509Certificate> retiring;

    ClusterCa(Map<Port, Identity> active, Map<Port, X509Certificate> retiring) {
        this.active = Map.copyOf(active);
        this.retiring = Map.copyOf(retiring);
    }

    public static ClusterCa generate(Instant now, Duration validity) {
        var id = HexFormat.of().toHexDigits(new SecureRandom().nextInt());
        var active = new EnumMap<Port, Identity>(Port.class);
        for (var port : Port.values()) {
            active.put(
                    port, Certificates.createRootCa("Cetera " + port.label() + " CA " + id, now, now.plus(validity)));
        }
        return new ClusterCa(active, Map.of());
    }

    /// Starts a rotation. The keys of the retiring CAs are discarded.
    public ClusterCa rotate(Instant now, Duration validity) {
        if (isRotating()) {
            throw new IllegalStateException("a rotation is in progress");
        }
        var successors = new EnumMap<Port, Identity>(Port.class);
        var predecessors = new EnumMap<Port, X509Certificate>(Port.class);
        generate(now, validity).active.forEach((port, next) -> {
            var cross = Certificates.crossSign(active(port), next.certificate(), now);
            successors.put(port, new Identity(next.key(), List.of(next.certificate(), cross)));
            predecessors.put(port, active(port).certificate());
        });
        return new ClusterCa(successors, predecessors);
    }

    /// Ends a rotation.
    public ClusterCa dropRetiring() {
        var remaining = new EnumMap<Port, Identity>(Port.class);
        active.forEach((port, ca) -> remaining.put(port, new Identity(ca.key(), List.of(ca.certificate()))));
        return new ClusterCa(remaining, Map.of());
    }

    public boolean isRotating() {
        return !retiring.isEmpty();
    }

    /// Returns the ID that the subjects of the active CAs end with.
    public String activeId() {
        return id(Port.PEER, active(Port.PEER).certificate());
    }

    /// Returns the ID of the retiring CAs, or an empty string.
    public String retiringId() {
        var ca = retiring.get(Port.PEER);
        return ca == null ? "" : id(Port.PEER, ca);
    }

    /// Returns the ID in the subject of a CA, or an empty string if it is not a CA for that port.
    static String id(Port port, X509Certificate ca) {
        var subject = Subjects.CA.matcher(ca.getSubjectX500Principal().getName());
        return subject.matches() && subject.group(1).equals(port.label()) ? subject.group(2) : "";
    }

    /// Returns the CAs that a port trusts, the active one first.
    public List<X509Certificate> trusted(Port port) {
        return Stream.concat(Stream.of(active(port).certificate()), Stream.ofNullable(retiring.get(port)))
                .toList();
    }

    /// Returns when the active CAs expire.
    public Instant activeExpiry() {
        return firstExpiry(active.values().stream().map(Identity::certificate));
    }

    /// Returns when the first of the active and retiring CAs expires.
    public Instant firstExpiry() {
        return firstExpiry(Stream.of(Port.values()).flatMap(port -> trusted(port).stream()));
    }

    private static Instant firstExpiry(Stream<X509Certificate> cas) {
        return cas.map(ca -> ca.getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /// Issues a member's certificate, for these hosts and for loopback. It has no common name, so it is never a user.
    ///
    /// @throws IllegalArgumentException if a host is neither a DNS name nor an IP address
    public Identity issueMember(Port port, String name, List<String> hosts, Instant now, Instant notAfter) {
        var allHosts = Stream.concat(hosts.stream(), LOOPBACK.stream()).toList();
        return Certificates.issueLeaf(
                active(port), Certificates.subject(Subjects.MEMBER_UNIT + name, null), allHosts, now, notAfter);
    }

    /// Issues a client's certificate. It is not valid for a server.
    ///
    /// @throws IllegalArgumentException if the name is not a valid common name
    public Identity issueClient(String user, Instant now, Instant notAfter) {
        if (user.isEmpty() || user.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("the name must have 1 to " + MAX_NAME_LENGTH + " characters");
        }
        return Certificates.issueLeaf(active(Port.CLIENT), Certificates.subject(null, user), List.of(), now, notAfter);
    }

    /// Issues a client's certificate without a common name, which is therefore no user.
    ///
    /// @param hosts the hosts for which it is also valid as a server, such as those of a proxy
    /// @throws IllegalArgumentException if a host is neither a DNS name nor an IP address
    public Identity issueWithoutUser(String name, List<String> hosts, Instant now, Instant notAfter) {
        return Certificates.issueLeaf(
                active(Port.CLIENT), Certificates.subject("client " + name, null), hosts, now, notAfter);
    }

    /// Issues the certificate of a command that has the file, for use in memory. Its user is `root`.
    public Identity issueOperator(Port port, Instant now) {
        return Certificates.issueLeaf(
                active(port), Certificates.subject(Subjects.OPERATOR_UNIT, "root"), List.of(), now, activeExpiry());
    }

    Identity active(Port port) {
        return Objects.requireNonNull(active.get(port));
    }
}
