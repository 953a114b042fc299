package dev.cetera.golang;

import java.util.Locale;

/// Computes the edit distance between two words, as Go's command lines do to recognize a misspelled name.
public final class EditDistance {
    private EditDistance() {}

    /// Returns the case-insensitive Levenshtein distance.
    public static int between(String source, String target) {
        var a = source.toLowerCase(Locale.ROOT);
        var b = target.toLowerCase(Locale.ROOT);
        var previousRow = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            previousRow[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            var row = new int[b.length() + 1];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int substitutionCost = previousRow[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(substitutionCost, 1 + Math.min(previousRow[j], row[j - 1]));
            }
            previousRow = row;
        }
        return previousRow[b.length()];
    }
}
