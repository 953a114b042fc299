package dev.cetera.lab.workload;

import io.grpc.Channel;

/// A connection to a member.
///
/// @param member the member's name as recorded in the history
public record Endpoint(String member, Channel channel) {}
