package dev.cetera.rpc;

import java.util.Map;

/// How long the calls of a method hold memory, which selects their budget in [dev.cetera.memory.ClientMemory].
public enum CallKind {
    /// One request, which completes within the request timeout.
    SHORT,
    /// One request, after which the call stays open indefinitely.
    LONG_LIVED,
    /// Any number of requests on a call that stays open indefinitely.
    STREAMING;

    private static final Map<String, CallKind> BY_METHOD = Map.of(
            "etcdserverpb.Watch/Watch", STREAMING,
            "etcdserverpb.Lease/LeaseKeepAlive", STREAMING,
            "grpc.reflection.v1.ServerReflection/ServerReflectionInfo", STREAMING,
            "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", STREAMING,
            "etcdserverpb.KV/RangeStream", LONG_LIVED,
            "etcdserverpb.Maintenance/Snapshot", LONG_LIVED,
            "grpc.health.v1.Health/Watch", LONG_LIVED,
            "v3lockpb.Lock/Lock", LONG_LIVED,
            "v3electionpb.Election/Campaign", LONG_LIVED,
            "v3electionpb.Election/Observe", LONG_LIVED);

    public static CallKind of(String fullMethodName) {
        return BY_METHOD.getOrDefault(fullMethodName, SHORT);
    }
}
