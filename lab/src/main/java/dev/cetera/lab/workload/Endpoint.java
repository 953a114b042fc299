package dev.cetera.lab.workload;

import io.grpc.Channel;

/// A way to a member.
///
/// @param member its name, as it is to stand in the history
public record Endpoint(String member, Channel channel) {}
