package dev.cetera.console;

/// A problem reported by the cluster doctor.
///
/// @param severity `UNSAFE`, `WARNING` or `INFO`
/// @param member the affected member; empty for the whole cluster
/// @param remedy shell commands that fix the problem; may be empty
public record Finding(String severity, String member, String message, String remedy) {}
