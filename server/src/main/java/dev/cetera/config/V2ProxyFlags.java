package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Support.SETTING;
import static dev.cetera.config.FlagSpec.choice;
import static dev.cetera.config.FlagSpec.flag;

import java.util.List;

/// The [ServerFlags] entries for the v2 proxy. Stateless.
final class V2ProxyFlags {
    private V2ProxyFlags() {}

    static List<FlagSpec> proxy() {
        return List.of(
                choice(MemberSetting.PROXY, "off", SETTING, "Mode of the v2 proxy", "off", "readonly", "on"),
                flag(
                        MemberSetting.PROXY_FAILURE_WAIT,
                        "5000",
                        SETTING,
                        "Time before a failed endpoint is retried, in milliseconds."),
                flag(
                        MemberSetting.PROXY_REFRESH_INTERVAL,
                        "30000",
                        SETTING,
                        "Interval between endpoint refreshes, in milliseconds."),
                flag(
                        MemberSetting.PROXY_DIAL_TIMEOUT,
                        "1000",
                        SETTING,
                        "Timeout for connecting to a member, in milliseconds; 0 for none."),
                flag(
                        MemberSetting.PROXY_WRITE_TIMEOUT,
                        "5000",
                        SETTING,
                        "Timeout for sending a request, in milliseconds; 0 for none."),
                flag(
                        MemberSetting.PROXY_READ_TIMEOUT,
                        "0",
                        SETTING,
                        "Longest silence of a member, also during a watch, in milliseconds; 0 for none."));
    }
}
