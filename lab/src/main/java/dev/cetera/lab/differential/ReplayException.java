package dev.cetera.lab.differential;

/// Ends a replay that cannot continue.
@SuppressWarnings("serial") // never serialized
final class ReplayException extends RuntimeException {
    private final Side side;
    private final Finding finding;

    ReplayException(Side side, Finding.Kind kind, String subject, String details) {
        super(side + ": " + subject + ": " + details);
        this.side = side;
        this.finding = new Finding(kind, subject, details);
    }

    Side side() {
        return side;
    }

    Finding finding() {
        return finding;
    }
}
