package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.BOOL;
import static dev.cetera.config.FlagSpec.Support.SERVED;
import static dev.cetera.config.FlagSpec.Support.SETTING;
import static dev.cetera.config.FlagSpec.flag;

import java.util.List;

/// The [ServerFlags] entries for listeners, connections and streams. Stateless.
final class NetworkFlags {
    private NetworkFlags() {}

    static List<FlagSpec> network() {
        return List.of(
                flag(
                        MemberSetting.LISTEN_CLIENT_HTTP_URLS,
                        "",
                        SETTING,
                        "Comma-separated URLs for HTTP client traffic; --listen-client-urls then serves only gRPC."),
                flag(MemberSetting.ENABLE_GRPC_GATEWAY, "true", SETTING, "Serve the JSON gateway."),
                flag(
                        MemberSetting.MAX_CONCURRENT_STREAMS,
                        "4294967295",
                        SETTING,
                        "Maximum number of concurrent streams on one client connection."),
                flag(
                        "socket-reuse-address",
                        BOOL,
                        "false",
                        SETTING,
                        "Has no effect: listeners always have SO_REUSEADDR."),
                flag(MemberSetting.SOCKET_REUSE_PORT, "false", SETTING, "Set SO_REUSEPORT on listeners."),
                flag(MemberSetting.RAFT_READ_TIMEOUT, "5s", SETTING, "Read timeout of peer connections; at least 5s."),
                flag(
                        MemberSetting.RAFT_WRITE_TIMEOUT,
                        "5s",
                        SETTING,
                        "Write timeout of peer connections; at least 5s."),
                flag(
                        MemberSetting.WATCH_PROGRESS_NOTIFY_INTERVAL,
                        "10m0s",
                        SERVED,
                        "Interval between progress notifications to idle watches."));
    }
}
