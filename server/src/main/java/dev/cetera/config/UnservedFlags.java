package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.UINT;
import static dev.cetera.config.FlagSpec.Support.REFUSED;
import static dev.cetera.config.FlagSpec.Support.SERVED;
import static dev.cetera.config.FlagSpec.choice;
import static dev.cetera.config.FlagSpec.flag;

import java.util.List;

/// The rows of [ServerFlags] for the v2 proxy, which this version does not have. Stateless.
final class UnservedFlags {
    private UnservedFlags() {}

    static List<FlagSpec> proxy() {
        return List.of(
                choice("proxy", "off", REFUSED, "Mode of the v2 proxy", "off", "readonly", "on"),
                flag(
                        "proxy-failure-wait",
                        UINT,
                        "5000",
                        SERVED,
                        "Time before a failed endpoint is retried, in milliseconds."),
                flag(
                        "proxy-refresh-interval",
                        UINT,
                        "30000",
                        SERVED,
                        "Interval between endpoint refreshes, in milliseconds."),
                flag("proxy-dial-timeout", UINT, "1000", SERVED, "Dial timeout, in milliseconds."),
                flag("proxy-write-timeout", UINT, "5000", SERVED, "Write timeout, in milliseconds."),
                flag("proxy-read-timeout", UINT, "0", SERVED, "Read timeout, in milliseconds."));
    }
}
