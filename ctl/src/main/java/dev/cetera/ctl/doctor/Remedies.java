package dev.cetera.ctl.doctor;

import dev.cetera.version.Version;

/// The remedies that several checks share. Stateless.
final class Remedies {
    static final String EXAMINE_DIRECTORY =
            "ceteractl cluster doctor --data-dir DIR  # on each member, while it is stopped";
    static final String USE_ROOT = "ceteractl cluster doctor --user root";

    private Remedies() {}

    static String examineDirectory(Version target) {
        return EXAMINE_DIRECTORY.replace("DIR", "DIR --target " + target.shortText());
    }

    static String remove(long memberId) {
        return "ceteractl member remove " + Long.toHexString(memberId);
    }

    static String replace(long memberId) {
        return remove(memberId) + "  # then add the member again, with an empty data directory";
    }

    /// Quotes a word for a POSIX shell where that is needed. Control characters are escaped, because a line break would
    /// start another command of the remedy.
    static String quote(String word) {
        return word.matches("[\\w@%+=:,./-]+")
                ? word
                : "'" + FindingsPrinter.escape(word).replace("'", "'\\''") + "'";
    }
}
