package dev.cetera.ctl.rpc;

import dev.cetera.golang.GoHumanize;

/// Judges whether history fills most of a backend. No member reports the size of its history, so this is inferred from
/// the pages in use that the live keys do not explain. Immutable.
///
/// @param liveBytes the size of the live keys and their values
public record HistoryShare(long liveKeys, long liveBytes, long bytesInUse) {
    /// In a smaller backend, history is worth a mention only if the backend is full.
    public static final long NOTABLE_BYTES = 16_000_000;

    /// The command that shows the history of a snapshot in `FILE`, after the one that saves it.
    public static final String COMMANDS = "ceteractl snapshot save FILE\nceteractl space --from FILE";

    /// A sentence that names [#COMMANDS].
    public static final String ADVICE = "A compaction erases the history. To see first which keys hold it: "
            + "ceteractl snapshot save FILE; ceteractl space --from FILE";

    /// The bytes of a row beside its key and value: its page element, its revision and its other fields.
    private static final int ROW_OVERHEAD_BYTES = 56;

    /// Live keys alone can leave half of their pages empty.
    private static final double MIN_RATIO = 2.5;

    public boolean dominates() {
        return (double) bytesInUse > MIN_RATIO * (double) (liveBytes + liveKeys * ROW_OVERHEAD_BYTES);
    }

    public String describe() {
        return "history probably dominates: live keys are only " + GoHumanize.bytes(liveBytes) + " of the "
                + GoHumanize.bytes(bytesInUse) + " in use";
    }
}
