package dev.cetera.node;

import org.jspecify.annotations.Nullable;

/// The term that a member had after it received the request that it forwards. It had then voted in no later term.
public record ForwarderTerm(long memberId, long term) {
    /// For a request of a local client, or from a member that reports no term.
    public static final ForwarderTerm NONE = new ForwarderTerm(0, 0);

    /// The HTTP header that carries [#text]. etcd ignores it.
    public static final String HEADER = "X-Cetera-Forwarder-Term";

    /// Parses [#text]. Returns [#NONE] for anything else.
    public static ForwarderTerm parse(@Nullable String text) {
        var parts = String.valueOf(text).split("/", -1);
        try {
            return parts.length == 2
                    ? new ForwarderTerm(Long.parseUnsignedLong(parts[0], 16), Long.parseLong(parts[1]))
                    : NONE;
        } catch (NumberFormatException _) {
            return NONE;
        }
    }

    public String text() {
        return Long.toHexString(memberId) + "/" + term;
    }
}
