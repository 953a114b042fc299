package dev.cetera.embed;

import dev.cetera.api.ceterapb.ClusterCaStatus;
import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.TlsSide;
import dev.cetera.config.Url;
import dev.cetera.endpoint.Ipv6Zones;
import dev.cetera.logs.Log;
import dev.cetera.tls.MemberCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.Stream;

/// Validates and applies `--cluster-ca`. A member without that flag does not load this class. Stateless.
final class ClusterCaSettings {
    private static final Log LOG = Log.of("embed");

    /// Certificates have a resolution of one second, and are used for half of their validity.
    private static final Duration MIN_VALIDITY = Duration.ofSeconds(4);

    private ClusterCaSettings() {}

    /// Loads the file.
    ///
    /// @throws IOException if it is unusable, or another flag contradicts it
    static MemberCertificates open(Config config) throws IOException {
        return open(config, Path.of(config.dataDir(), "member"));
    }

    /// Loads the file as [#open(Config)] does, but neither reads nor stores which CAs were dropped.
    static MemberCertificates openWithoutHistory(Config config) throws IOException {
        return open(config, Path.of("/dev/null"));
    }

    private static MemberCertificates open(Config config, Path memberDir) throws IOException {
        rejectCertificateFlags(config, config.security().clients(), TlsSide.CLIENT, "");
        rejectCertificateFlags(config, config.security().peers(), TlsSide.PEER, "peer-");
        reject("peer-cert-allowed-cn", !config.security().peerName().isEmpty());
        var settings = config.settings();
        var validity = settings.get(MemberSetting.CLUSTER_CA_CERT_VALIDITY);
        if (validity.compareTo(MIN_VALIDITY) < 0) {
            throw new IOException("--cluster-ca-cert-validity must be at least " + MIN_VALIDITY.toSeconds() + "s");
        }
        var urlHosts = Stream.concat(urls(config), config.addresses().listenMetrics().stream())
                .map(url -> Ipv6Zones.withoutZone(url.host()))
                .filter(host -> !host.isEmpty()
                        && !host.contains("/")
                        && !List.of("0.0.0.0", "::").contains(host));
        var hosts = Stream.concat(
                urlHosts, settings.get(MemberSetting.CLUSTER_CA_SAN).stream().map(String::strip));
        return new MemberCertificates(
                file(config),
                memberDir.resolve("dropped-cas"),
                config.name(),
                hosts.toList(),
                validity,
                InstantSource.system());
    }

    /// Logs the CAs in use, and warns of what they do not protect.
    static void log(Config config, MemberCertificates certificates) {
        var file = file(config);
        var ca = certificates.ca();
        LOG.info("issuing certificates with cluster CA " + ca.activeId() + " of " + file + ", which expires at "
                + ca.activeExpiry());
        urls(config)
                .filter(url -> !url.isSecure() && !url.isLocal())
                .distinct()
                .forEach(url -> LOG.warning(
                        "--cluster-ca does not protect " + url + ": it has no TLS and requires no certificate"));
        try {
            if (Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)) {
                LOG.warning("all users of this host can read the keys in " + file + "; change its mode to 0600");
            }
        } catch (IOException | UnsupportedOperationException _) {
            // The file system has no modes, or the next reload reports the error.
        }
    }

    static ClusterCaStatus status(MemberCertificates certificates) {
        var ca = certificates.ca();
        return ClusterCaStatus.newBuilder()
                .setActiveID(ca.activeId())
                .setRetiringID(ca.retiringId())
                .setExpiry(ca.firstExpiry().getEpochSecond())
                .setReloadError(certificates.reloadError())
                .build();
    }

    private static Path file(Config config) {
        return Path.of(config.settings().get(MemberSetting.CLUSTER_CA));
    }

    /// Returns the listen and advertise URLs for clients and peers.
    private static Stream<Url> urls(Config config) {
        var addresses = config.addresses();
        return Stream.of(
                        addresses.advertisePeer(),
                        addresses.advertiseClient(),
                        addresses.listenPeer(),
                        addresses.listenClient(),
                        config.settings().get(MemberSetting.LISTEN_CLIENT_HTTP_URLS))
                .flatMap(List::stream);
    }

    private static void rejectCertificateFlags(Config config, Config.Tls tls, TlsSide flags, String prefix)
            throws IOException {
        reject(prefix + "cert-file", !tls.certificate().isEmpty());
        reject(prefix + "key-file", !tls.key().isEmpty());
        reject(prefix + "ca-file", !tls.authority().isEmpty());
        reject(prefix + "trusted-ca-file", !tls.trust().isEmpty());
        reject(prefix + "auto-tls", tls.auto());
        reject(
                (prefix.isEmpty() ? "client-" : prefix) + "crl-file",
                !tls.revoked().isEmpty());
        for (var setting : List.of(flags.clientCertFile, flags.clientKeyFile)) {
            reject(setting.name(), !config.settings().get(setting).isEmpty());
        }
    }

    private static void reject(String flag, boolean isSet) throws IOException {
        if (isSet) {
            throw new IOException("--cluster-ca cannot be used with --" + flag
                    + ": it provides the certificates of the client and peer ports");
        }
    }
}
