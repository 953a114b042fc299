package dev.cetera.config;

import dev.cetera.config.FlagReader.ConflictException;
import dev.cetera.golang.GoCaBundles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// What a member's settings demand of the certificates of its clients, or of its peers.
///
/// etcd starts with some demands that it then drops. [#check] refuses those from the settings alone, so that the
/// verdict is the same before and after a change of the data directory or of the release. Immutable.
public final class CertificateDemand {
    private final Settings settings;
    private final TlsSide side;

    public CertificateDemand(Settings settings, TlsSide side) {
        this.settings = settings;
        this.side = side;
    }

    /// Returns whether this side's TLS listeners require a certificate. The listeners and every check ask here.
    ///
    /// A caller without a certificate would bypass a list of names or a CRL, so these make a trusted CA suffice at
    /// every release.
    ///
    /// @param caSuffices whether a trusted CA alone requires certificates, as it does from release 3.4 on
    public boolean requiresCertificates(boolean caSuffices) {
        return has(side.clientCertAuth)
                || has(side.caFile)
                || has(MemberSetting.CLUSTER_CA)
                || (has(side.trustedCaFile) && (caSuffices || hasNames() || has(side.crlFile)));
    }

    /// Returns whether only a trusted CA makes the listeners require certificates, which it does not at release
    /// 3.3.
    public boolean hasCaOnly() {
        return hasTlsListener() && requiresCertificates(true) && !requiresCertificates(false);
    }

    /// Returns the CA flags of the sides that [have nothing else][#hasCaOnly].
    public static List<String> caOnlyFlags(Settings settings) {
        return Stream.of(TlsSide.CLIENT, TlsSide.PEER)
                .filter(side -> new CertificateDemand(settings, side).hasCaOnly())
                .map(side -> "--" + side.trustedCaFile.name())
                .toList();
    }

    /// Returns a warning if a listener requires certificates that etcd 3.3 does not require with these settings.
    Optional<String> warning(UnaryOperator<String> spelling) {
        boolean isStricter = hasTlsListener()
                && has(side.trustedCaFile)
                && !has(side.clientCertAuth)
                && !has(side.caFile)
                && !has(side.allowedHostname)
                && (has(side.crlFile) || (side == TlsSide.PEER && hasNames()));
        var names = names(demands(), spelling);
        return isStricter
                ? Optional.of(
                        "with " + names + ", every " + side.role + " needs a certificate, unlike in etcd 3.3; set "
                                + spelling.apply(side.clientCertAuth.name()) + " to confirm that, or remove " + names)
                : Optional.empty();
    }

    boolean hasNames() {
        return has(allowedCn()) || has(side.allowedHostname);
    }

    boolean hasTlsListener() {
        return listenUrls().anyMatch(Url::isSecure);
    }

    boolean hasCa() {
        return has(side.trustedCaFile) || has(side.caFile) || has(MemberSetting.CLUSTER_CA);
    }

    /// Returns whether a setting is true or not empty.
    boolean has(Setting<?> setting) {
        return switch (settings.get(setting)) {
            case Boolean value -> value;
            case List<?> names ->
                names.stream().anyMatch(name -> !name.toString().isEmpty());
            case Object text -> !text.toString().isEmpty();
        };
    }

    Setting<List<String>> allowedCn() {
        return side == TlsSide.PEER ? MemberSetting.PEER_CERT_ALLOWED_CN : MemberSetting.CLIENT_CERT_ALLOWED_CN;
    }

    /// Refuses a demand that would be dropped. Each message has two remedies that etcd accepts too: the first
    /// completes the demand, and the second keeps the access that etcd gives.
    ///
    /// @param spelling how the user writes the flag of a name
    void check(UnaryOperator<String> spelling, Map<String, String> environment) throws ConflictException {
        var demands = demands();
        if (!hasTlsListener()) {
            // A rolling move to TLS gives each member the peer flags before its peer URL changes.
            if (side == TlsSide.CLIENT && !demands.isEmpty() && !isLocalProxy()) {
                var lacking = lacking(spelling);
                throw dropped(
                        names(demands, spelling),
                        "no client URL has TLS",
                        "use https in " + names(clientUrlSettings(), spelling)
                                + (lacking.isEmpty() ? "" : ", and set " + lacking));
            }
        } else if (generatesCertificate()) {
            var dropped = new ArrayList<>(demands);
            Stream.of(side.trustedCaFile, side.caFile).filter(this::has).forEach(dropped::add);
            if (!dropped.isEmpty()) {
                throw dropped(
                        names(dropped, spelling),
                        spelling.apply(side.autoTls.name()) + " verifies no certificate",
                        "set " + lacking(spelling));
            }
        } else if (!hasCa() && has(side.clientCertAuth)) {
            var caFlag = spelling.apply(side.trustedCaFile.name());
            throw new ConflictException(
                    spelling.apply(side.clientCertAuth.name()) + " has no CA file, so any CA that this host trusts"
                            + " could admit a " + side.role + ". To admit only those of your CA, set " + caFlag
                            + " to its certificate. To keep trusting the host's CAs, set " + caFlag
                            + " to their bundle" + bundle(environment),
                    null);
        } else if (!hasCa() && !demands.isEmpty()) {
            throw dropped(names(demands, spelling), "no CA file is set", "set " + lacking(spelling));
        }
    }

    private ConflictException dropped(String names, String reason, String completion) {
        return dropped(side, names, reason, completion);
    }

    static ConflictException dropped(TlsSide side, String names, String reason, String completion) {
        return new ConflictException(
                names + " would be ignored, because " + reason + ". To check the certificates of " + side.role
                        + "s, " + completion + ". To keep admitting " + side.role + "s without that check, remove "
                        + names,
                null);
    }

    /// Returns the settings that ask for certificates at every release and have no other purpose.
    private List<Setting<?>> demands() {
        return Stream.<Setting<?>>of(side.clientCertAuth, allowedCn(), side.allowedHostname, side.crlFile)
                .filter(this::has)
                .toList();
    }

    /// Names the files that a listener still needs to verify certificates.
    private String lacking(UnaryOperator<String> spelling) {
        return has(MemberSetting.CLUSTER_CA)
                ? ""
                : names(
                        Stream.<Setting<?>>of(side.certFile, side.keyFile, side.trustedCaFile)
                                .filter(file -> file.equals(side.trustedCaFile) ? !hasCa() : !has(file))
                                .toList(),
                        spelling);
    }

    /// As in etcd, certificate files take precedence. A cluster CA refuses the flag by itself.
    private boolean generatesCertificate() {
        return has(side.autoTls) && !has(side.certFile) && !has(side.keyFile) && !has(MemberSetting.CLUSTER_CA);
    }

    /// A v2 proxy for the programs of its own host often has the TLS flags of the members, to dial them.
    private boolean isLocalProxy() {
        return !settings.get(MemberSetting.PROXY).equals("off")
                && settings.get(MemberSetting.LISTEN_CLIENT_URLS).stream().allMatch(Url::isLocal);
    }

    private static List<Setting<?>> clientUrlSettings() {
        return List.of(MemberSetting.LISTEN_CLIENT_URLS, MemberSetting.ADVERTISE_CLIENT_URLS);
    }

    private Stream<Url> listenUrls() {
        return side == TlsSide.PEER
                ? settings.get(MemberSetting.LISTEN_PEER_URLS).stream()
                : Stream.of(
                                settings.get(MemberSetting.LISTEN_CLIENT_URLS),
                                settings.get(MemberSetting.LISTEN_CLIENT_HTTP_URLS),
                                Flags.parseUrls(settings.get(MemberSetting.LISTEN_METRICS_URLS)))
                        .flatMap(List::stream);
    }

    private static String bundle(Map<String, String> environment) {
        return GoCaBundles.candidates(environment).stream()
                .filter(file -> Files.isReadable(Path.of(file)))
                .findFirst()
                .map(file -> ", " + file)
                .orElse("");
    }

    static String names(List<Setting<?>> flags, UnaryOperator<String> spelling) {
        return list(flags.stream().map(Setting::name).map(spelling).toList());
    }

    /// Joins words as in `a, b and c`.
    static String list(List<String> words) {
        return words.size() < 2
                ? String.join("", words)
                : String.join(", ", words.subList(0, words.size() - 1)) + " and " + words.getLast();
    }
}
