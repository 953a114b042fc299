package dev.cetera.mvcc;

/// A key that a deletion removed.
///
/// @param leased whether it was put with a lease
public record DeletedKey(byte[] key, boolean leased) {}
