package dev.cetera.http.v2;

import dev.cetera.golang.GoJson;

/// A role of v2 auth. Immutable.
record Role(String name, Permissions permissions) {
    /// Built in, and never stored.
    static final Role ROOT = new Role("root", Permissions.ALL);

    /// The role of requests without credentials, as it is created when auth is enabled.
    static final Role GUEST = new Role("guest", Permissions.ALL);

    static Role of(JsonFields fields) {
        return new Role(fields.string("role"), Permissions.of(fields.object("permissions")));
    }

    String json() {
        return "{\"role\":" + GoJson.quote(name) + ",\"permissions\":" + permissions.json() + "}";
    }
}
