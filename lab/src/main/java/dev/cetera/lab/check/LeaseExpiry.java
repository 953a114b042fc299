package dev.cetera.lab.check;

/// A lease expiry and the revision that it created.
record LeaseExpiry(long lease, long revision) {}
