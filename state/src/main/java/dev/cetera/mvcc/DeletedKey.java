package dev.cetera.mvcc;

/// A key removed by a delete.
///
/// @param leased whether the key was attached to a lease
public record DeletedKey(byte[] key, boolean leased) {}
