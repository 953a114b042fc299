package dev.cetera.console;

/// A problem that an examination of the cluster found.
///
/// @param severity `UNSAFE`, `WARNING` or `INFO`
/// @param member empty for the whole cluster
/// @param remedy shell commands; may be empty
public record Finding(String severity, String member, String message, String remedy) {}
