package dev.cetera.disk;

/// A file or directory of a [FakeDisk].
sealed interface FakeNode permits FakeContent, FakeDirectory {}
