package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Support.SETTING;
import static dev.cetera.config.FlagSpec.flag;

import java.util.List;

/// The [ServerFlags] entries for the discovery options added after etcd 3.3. Stateless.
final class DiscoveryFlags {
    private DiscoveryFlags() {}

    static List<FlagSpec> discovery() {
        return List.of(
                flag(
                        MemberSetting.DISCOVERY_ENDPOINTS,
                        "",
                        SETTING,
                        "Comma-separated endpoints of the v3 discovery service."),
                flag(MemberSetting.DISCOVERY_TOKEN, "", SETTING, "Token of this cluster in the v3 discovery service."),
                flag(
                        MemberSetting.DISCOVERY_SRV_NAME,
                        "",
                        SETTING,
                        "Suffix of the SRV service name for --discovery-srv."),
                flag(MemberSetting.DISCOVERY_DIAL_TIMEOUT, "2s", SETTING, "Dial timeout of the discovery client."),
                flag(
                        MemberSetting.DISCOVERY_REQUEST_TIMEOUT,
                        "5s",
                        SETTING,
                        "Request timeout of the discovery client."),
                flag(MemberSetting.DISCOVERY_KEEPALIVE_TIME, "2s", SETTING, "Ping interval of the discovery client."),
                flag(MemberSetting.DISCOVERY_KEEPALIVE_TIMEOUT, "6s", SETTING, "Ping timeout of the discovery client."),
                flag(
                        MemberSetting.DISCOVERY_INSECURE_TRANSPORT,
                        "true",
                        SETTING,
                        "Connect to the discovery service without TLS."),
                flag(
                        MemberSetting.DISCOVERY_INSECURE_SKIP_TLS_VERIFY,
                        "false",
                        SETTING,
                        "Do not verify the discovery service's certificate."),
                flag(MemberSetting.DISCOVERY_CERT, "", SETTING, "Path to the certificate of the discovery client."),
                flag(MemberSetting.DISCOVERY_KEY, "", SETTING, "Path to the private key of the discovery client."),
                flag(
                        MemberSetting.DISCOVERY_CACERT,
                        "",
                        SETTING,
                        "Path to the CA certificates of the discovery service."),
                flag(MemberSetting.DISCOVERY_USER, "", SETTING, "User name for the discovery service."),
                flag(MemberSetting.DISCOVERY_PASSWORD, "", SETTING, "Password for the discovery service."));
    }
}
