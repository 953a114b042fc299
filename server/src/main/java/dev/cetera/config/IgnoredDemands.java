package dev.cetera.config;

import dev.cetera.config.FlagReader.ConflictException;
import dev.cetera.golang.EditDistance;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Collects what reads like a demand for certificates, and refuses a start whose settings do not have it: a key that is
/// misplaced, misspelled or repeated, or a flag or variable that a configuration file replaces. Confined to one thread.
final class IgnoredDemands {
    private static final Set<String> TRUE = Set.of("1", "t", "true", "y", "yes", "on");
    /// A section that is meant for a listener's TLS. Others may belong to programs that share the file.
    private static final Pattern TLS_SECTION = Pattern.compile("(?i)transport|security|tls|ssl");

    private enum Kind {
        AUTH,
        CA,
        CLUSTER_CA,
        NAMES,
        CRL
    }

    /// @param name how a message names it
    /// @param reason why it has no effect
    private record Demand(TlsSide side, Kind kind, String name, String reason) {}

    private final List<Demand> demands = new ArrayList<>();

    /// Adds a scalar of a configuration file, whether it takes effect or not.
    ///
    /// @param path the keys that lead to it
    void addKey(String file, List<String> path, String value) {
        var sections = String.join(".", path.subList(0, path.size() - 1));
        if (sections.isEmpty() || TLS_SECTION.matcher(sections).find()) {
            var name = "the key " + GoStrconv.quote(String.join(".", path));
            add(sections, path.getLast(), value, name, "of a misplaced, misspelled or repeated key in " + file);
        }
    }

    /// Adds a flag or its variable, which a configuration file replaces.
    void addReplaced(String file, FlagSpec flag, String name, String value) {
        add("", flag.name(), value, name, file + " replaces all flags and variables");
    }

    /// Adds a variable that sets no flag. Only `client-cert-auth` counts: clients of etcd have variables for CA files.
    void addUnknownVariable(String variable, String value) {
        var word = normalize(variable.substring(FlagSpec.VARIABLE_PREFIX.length()));
        if (kind(word) == Kind.AUTH) {
            add("", word, value, GoStrconv.quote(variable), "no flag has that variable");
        }
    }

    private void add(String sections, String key, String value, String name, String reason) {
        var word = normalize(key);
        var kind = kind(word);
        if (kind != null && (kind == Kind.AUTH ? TRUE.contains(normalize(value)) : !value.isBlank())) {
            var side = word.startsWith("peer") || normalize(sections).contains("peer") ? TlsSide.PEER : TlsSide.CLIENT;
            demands.add(new Demand(side, kind, name, reason));
        }
    }

    private static String normalize(String text) {
        return text.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
    }

    private static @Nullable Kind kind(String key) {
        var word = key.replaceFirst("^(peer)?(client)?", "");
        if (word.startsWith("certauth") || resembles(key.replaceFirst("^peer", ""), "clientcertauth")) {
            return Kind.AUTH;
        }
        if (word.equals("cafile") || resembles(word, "trustedcafile")) {
            return Kind.CA;
        }
        if (word.matches("(cert)?allowed(cn|hostname)s?")) {
            return Kind.NAMES;
        }
        return word.equals("crlfile") ? Kind.CRL : word.equals("clusterca") ? Kind.CLUSTER_CA : null;
    }

    private static boolean resembles(String word, String name) {
        return Math.abs(word.length() - name.length()) <= 2 && EditDistance.between(word, name) <= 2;
    }

    /// Refuses the first demand that the settings lack, and names the others of its side and cause with it.
    ///
    /// @param spelling how the user writes the flag of a name
    void check(Settings settings, UnaryOperator<String> spelling) throws ConflictException {
        var unmet = demands.stream().filter(demand -> !isMet(demand, settings)).toList();
        if (unmet.isEmpty()) {
            return;
        }
        var first = unmet.getFirst();
        var alike = unmet.stream()
                .filter(demand ->
                        demand.side() == first.side() && demand.reason().equals(first.reason()))
                .toList();
        throw CertificateDemand.dropped(
                first.side(),
                CertificateDemand.list(
                        alike.stream().map(Demand::name).distinct().toList()),
                first.reason(),
                "set "
                        + CertificateDemand.list(alike.stream()
                                .map(demand -> remedy(demand, settings, spelling))
                                .distinct()
                                .toList())
                        + (new CertificateDemand(settings, first.side()).hasTlsListener()
                                ? ""
                                : ", and use https in the " + first.side().role + " URLs"));
    }

    private static boolean isMet(Demand demand, Settings settings) {
        var side = demand.side();
        var actual = new CertificateDemand(settings, side);
        return switch (demand.kind()) {
            case AUTH -> requiresCertificates(settings, side);
            // Without a TLS listener, a CA file serves only to dial.
            case CA -> actual.hasCa() || !actual.hasTlsListener();
            case CLUSTER_CA ->
                actual.has(MemberSetting.CLUSTER_CA)
                        || (requiresCertificates(settings, side) && requiresCertificates(settings, TlsSide.PEER));
            case NAMES -> actual.hasNames();
            case CRL -> actual.has(side.crlFile);
        };
    }

    /// A CA file counts, unless the settings name a release at which it requires nothing. Many published files have
    /// `peer-client-cert-auth` in the peers' section, which etcd ignores, and are safe for that reason.
    private static boolean requiresCertificates(Settings settings, TlsSide side) {
        var actual = new CertificateDemand(settings, side);
        var release = Objects.requireNonNull(Releases.byName(settings.get(MemberSetting.INITIAL_CLUSTER_RELEASE)));
        boolean caSuffices =
                !settings.isSet(MemberSetting.INITIAL_CLUSTER_RELEASE) || Feature.TRUSTED_CA_REQUIRES_CERTS.in(release);
        // Without a TLS listener for clients, their CA file serves only to dial.
        return actual.requiresCertificates(caSuffices)
                && (actual.has(side.clientCertAuth) || side == TlsSide.PEER || actual.hasTlsListener());
    }

    private static String remedy(Demand demand, Settings settings, UnaryOperator<String> spelling) {
        var side = demand.side();
        var actual = new CertificateDemand(settings, side);
        return switch (demand.kind()) {
            case AUTH -> spelling.apply(side.clientCertAuth.name());
            case CA -> spelling.apply(side.trustedCaFile.name());
            case CLUSTER_CA -> spelling.apply(MemberSetting.CLUSTER_CA.name());
            case NAMES ->
                spelling.apply(
                        normalize(demand.name()).contains("hostname")
                                ? side.allowedHostname.name()
                                : actual.allowedCn().name());
            case CRL -> spelling.apply(side.crlFile.name()) + " (etcd reads a CRL only from a flag or variable)";
        };
    }
}
