package dev.cetera.ctl.doctor;

import dev.cetera.version.Version;
import java.util.List;
import java.util.regex.Pattern;

/// The remedies that several checks share. Stateless.
final class Remedies {
    static final String EXAMINE_DIRECTORY =
            "ceteractl cluster doctor --data-dir DIR  # on each member, while it is stopped";
    static final String USE_ROOT = "ceteractl cluster doctor --user root";
    static final String ADD_TEMPLATE = "ceteractl member add NAME --peer-urls URLS";

    /// The remedy that replaces a member of the operator's choice.
    static final String REPLACE_TEMPLATE = replace("ceteractl member remove NAME", ADD_TEMPLATE);

    static final String REPLACE_BY_AUTOPILOT =
            "# Stop the member, move its data directory aside, and start it as before. Autopilot replaces it.";

    private static final Pattern NEEDS_QUORUM =
            Pattern.compile("(?m)^ceteractl (member (add|remove|promote)|compaction|alarm|downgrade|user|auth)\\b");

    private Remedies() {}

    static String examineDirectory(Version target) {
        return EXAMINE_DIRECTORY.replace("DIR", "DIR --target " + target.shortText());
    }

    static String remove(long memberId) {
        return "ceteractl member remove " + Long.toHexString(memberId);
    }

    static String promote(long memberId) {
        return "ceteractl member promote " + Long.toHexString(memberId) + "  # or remove it";
    }

    static String add(String name, List<String> peerUrls) {
        return "ceteractl member add " + quote(name) + " --peer-urls " + quote(String.join(",", peerUrls));
    }

    /// Returns the remedy that replaces a member.
    ///
    /// @param addCommand the result of [#add], or [#ADD_TEMPLATE]
    static String replace(long memberId, String addCommand) {
        return replace(remove(memberId), addCommand);
    }

    private static String replace(String removeCommand, String addCommand) {
        return removeCommand + "\n# Stop the member, and move its data directory aside.\n" + addCommand
                + "\n# Start it with the variables that `member add` prints.";
    }

    /// Adapts a finding's remedy to a cluster without a quorum, where nothing can be proposed.
    static Finding withoutQuorum(Finding finding) {
        var remedy = finding.remedy();
        if (finding.check().equals(Check.MEMBER_UNREACHABLE.id())
                || finding.check().equals(Check.MEMBER_NOT_STARTED.id())) {
            remedy = "# Start it, or add its address to --endpoints.";
        } else if (NEEDS_QUORUM.matcher(remedy).find()) {
            remedy = "# Restore the quorum first, then run the doctor again.";
        }
        return new Finding(finding.severity(), finding.check(), finding.member(), finding.message(), remedy);
    }

    /// Quotes a word for a POSIX shell where that is needed. Control characters are escaped, because a line break would
    /// start another command of the remedy.
    static String quote(String word) {
        return word.matches("[\\w@%+=:,./-]+")
                ? word
                : "'" + FindingsPrinter.escape(word).replace("'", "'\\''") + "'";
    }
}
