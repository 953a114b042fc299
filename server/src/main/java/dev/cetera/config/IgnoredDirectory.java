package dev.cetera.config;

/// A data or WAL directory that is named by a flag, variable or key that has no effect. Immutable.
///
/// @param cause why the member does not use it
/// @param remedy how to use it, or to bootstrap a cluster nevertheless
public record IgnoredDirectory(String path, String cause, String remedy) {}
