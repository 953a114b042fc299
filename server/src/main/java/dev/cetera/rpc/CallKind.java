package dev.cetera.rpc;

/// How long the calls of a method hold memory, which selects their budget in [dev.cetera.memory.ClientMemory].
public enum CallKind {
    /// One request, which completes within the request timeout.
    SHORT,
    /// One request, after which the call stays open indefinitely.
    LONG_LIVED,
    /// Any number of requests on a call that stays open indefinitely.
    STREAMING
}
