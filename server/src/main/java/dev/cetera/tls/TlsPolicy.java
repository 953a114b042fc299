package dev.cetera.tls;

import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.List;

/// The TLS versions and cipher suites of all connections of a member. Immutable.
public final class TlsPolicy {
    private static final String TLS_12 = "TLSv1.2";
    private static final String TLS_13 = "TLSv1.3";

    /// Both versions with all secure suites.
    public static final TlsPolicy DEFAULT = new TlsPolicy(List.of(TLS_13, TLS_12), List.of());

    private final List<String> protocols;
    private final List<String> suites;

    private TlsPolicy(List<String> protocols, List<String> suites) {
        this.protocols = protocols;
        this.suites = suites;
    }

    /// Creates a policy from the flags. As in Go, a list without a suite of TLS 1.3 does not restrict
    /// that version.
    ///
    /// @param suites Go or IANA suite names; empty for all secure suites
    /// @param minVersion `TLS1.2`, `TLS1.3` or empty
    /// @param maxVersion `TLS1.2`, `TLS1.3` or empty
    /// @throws TlsException with etcd's message, if a name is unknown or the settings leave no version
    public static TlsPolicy of(List<String> suites, String minVersion, String maxVersion) throws TlsException {
        GoCiphers.check(suites);
        boolean allows12 = !isTls13(minVersion);
        boolean allows13 = isTls13(maxVersion) || maxVersion.isEmpty();
        if (!allows12 && !allows13) {
            throw new TlsException("min version (" + minVersion + ") is greater than max version (" + maxVersion + ")");
        }
        if (!allows12 && !suites.isEmpty()) {
            throw new TlsException("cipher suites cannot be configured when only TLS1.3 is enabled");
        }
        boolean hasTls13Suite = suites.stream().anyMatch(GoCiphers.TLS_13::contains);
        boolean uses12 = allows12 && (suites.isEmpty() || !GoCiphers.TLS_13.containsAll(suites));
        if (!uses12 && !allows13) {
            throw new TlsException("--cipher-suites names only suites of TLS1.3, which --tls-max-version excludes");
        }
        var enabledSuites = new ArrayList<>(suites);
        if (allows13 && !hasTls13Suite && !suites.isEmpty()) {
            enabledSuites.addAll(0, GoCiphers.TLS_13);
        }
        return new TlsPolicy(
                uses12 && allows13 ? DEFAULT.protocols : List.of(allows13 ? TLS_13 : TLS_12),
                List.copyOf(enabledSuites));
    }

    private static boolean isTls13(String version) throws TlsException {
        return switch (version) {
            case "", "TLS1.2" -> false;
            case "TLS1.3" -> true;
            default ->
                throw new TlsException(
                        "unexpected TLS version " + GoStrconv.quote(version) + " (must be one of: TLS1.2, TLS1.3)");
        };
    }

    /// Returns the JDK's names of the enabled protocol versions.
    List<String> protocols() {
        return protocols;
    }

    /// Returns the configured suites, or an empty list for all secure suites.
    List<String> suites() {
        return suites;
    }
}
