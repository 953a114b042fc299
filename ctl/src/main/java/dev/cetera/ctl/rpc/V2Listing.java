package dev.cetera.ctl.rpc;

import java.util.Optional;

/// What a member's listing of the top-level v2 keys shows. The request is a local read, so it adds no v2 entry to the
/// WAL. It does not list keys whose names begin with `_`.
public enum V2Listing {
    /// The member did not respond.
    NO_RESPONSE,
    /// The member does not serve the v2 API.
    NOT_SERVED,
    /// v2 auth is enabled, and hides the keys from a caller without a user.
    DENIED,
    EMPTY,
    HAS_KEYS;

    private static final int OK = 200;
    private static final int UNAUTHORIZED = 401;

    /// Marks the 401 that Cetera returns while only v3 auth is enabled, which does not imply that v2 users exist.
    private static final String CLOSED_BY_V3_AUTH = "v3 auth is enabled";

    /// Asks a member.
    public static V2Listing of(MemberHttp http, String endpoint) throws InterruptedException {
        var response = http.get(endpoint, "/v2/keys/");
        return switch (response.status()) {
            case 0 -> NO_RESPONSE;
            // The listing may be truncated, so it is not parsed.
            case OK -> response.body().contains("\"nodes\":[{") ? HAS_KEYS : EMPTY;
            case UNAUTHORIZED -> response.body().contains(CLOSED_BY_V3_AUTH) ? NOT_SERVED : DENIED;
            default -> NOT_SERVED;
        };
    }

    public boolean isServed() {
        return this != NO_RESPONSE && this != NOT_SERVED;
    }

    /// Returns the warning for a backup of the member's v3 data, if the member has more.
    public Optional<String> backupWarning() {
        if (this != HAS_KEYS && this != DENIED) {
            return Optional.empty();
        }
        return Optional.of("the member has v2 " + (this == HAS_KEYS ? "keys" : "users, and may have v2 keys")
                + ", which this backup omits; save them with 'ETCDCTL_API=2 ceteractl backup'");
    }
}
