package dev.cetera.lab.check;

/// A lease expiry and the revision that it created.
record LeaseEnd(long lease, long revision) {}
