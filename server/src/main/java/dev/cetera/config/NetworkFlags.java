package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.BOOL;
import static dev.cetera.config.FlagSpec.Kind.DURATION;
import static dev.cetera.config.FlagSpec.Kind.UINT;
import static dev.cetera.config.FlagSpec.Kind.URLS;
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
                        "listen-client-http-urls",
                        URLS,
                        "",
                        SETTING,
                        "Comma-separated URLs for HTTP client traffic; --listen-client-urls then serves only gRPC."),
                flag("enable-grpc-gateway", BOOL, "true", SETTING, "Serve the JSON gateway."),
                flag(
                        "max-concurrent-streams",
                        UINT,
                        "4294967295",
                        SETTING,
                        "Maximum number of concurrent streams on one client connection."),
                flag("socket-reuse-address", BOOL, "false", SETTING, "Set SO_REUSEADDR on listeners."),
                flag("socket-reuse-port", BOOL, "false", SETTING, "Set SO_REUSEPORT on listeners."),
                flag("raft-read-timeout", DURATION, "5s", SETTING, "Read timeout of peer connections; at least 5s."),
                flag("raft-write-timeout", DURATION, "5s", SETTING, "Write timeout of peer connections; at least 5s."),
                flag(
                        "watch-progress-notify-interval",
                        DURATION,
                        "10m0s",
                        SERVED,
                        "Interval between progress notifications to idle watches."));
    }
}
