package dev.cetera.scan;

/// Thrown through a read that a [ScanMeter] has aborted, or whose reader was evicted. The store is unaffected.
public final class ScanAbortedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public ScanAbortedException(String reason) {
        super(reason, null, false, false);
    }
}
