package dev.cetera.ctl.command.kv;

import dev.cetera.client.KeyRange;
import dev.cetera.client.WatchOption;
import dev.cetera.ctl.line.CommandLine;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The parameters of one watch, taken from the command line, an interactive line and the environment.
///
/// @param exec the command to run for each event; empty for none
record WatchArguments(KeyRange keys, WatchOption option, List<String> exec) {
    private static final String KEY = "ETCDCTL_WATCH_KEY";
    private static final String RANGE_END = "ETCDCTL_WATCH_RANGE_END";
    private static final String BAD_NUMBER = "bad number of arguments";

    /// Parses the parameters of a watch.
    ///
    /// @param raw the unparsed arguments, used to locate `--`
    static WatchArguments of(CommandLine<Session> line, List<String> raw, Map<String, String> environment)
            throws CommandException {
        var preset = preset(environment);
        int dashes = raw.indexOf("--");
        if (dashes >= 0 && dashes == raw.size() - 1) {
            throw CommandException.badArguments(BAD_NUMBER + " (found separator --, but no commands)");
        }
        var words = line.words().subList(0, line.beforeDashes());
        if (!words.isEmpty() && !preset.isEmpty()) {
            throw CommandException.badArguments(BAD_NUMBER + " (found conflicting environment key)");
        }
        var keys = preset.isEmpty() ? words : preset;
        if (keys.isEmpty()) {
            throw CommandException.badArguments(BAD_NUMBER);
        }
        var exec = line.words().subList(line.beforeDashes(), line.words().size());
        return new WatchArguments(range(keys, line), option(line), List.copyOf(exec));
    }

    /// Returns the key and range end that are set in the environment, if any.
    static List<String> preset(Map<String, String> environment) throws CommandException {
        var key = environment.getOrDefault(KEY, "");
        var end = environment.getOrDefault(RANGE_END, "");
        if (key.isEmpty() && !end.isEmpty()) {
            throw CommandException.badArguments(KEY + " is empty but got " + RANGE_END + "=" + GoStrconv.quote(end));
        }
        var all = new ArrayList<String>();
        if (!key.isEmpty()) {
            all.add(key);
        }
        if (!end.isEmpty()) {
            all.add(end);
        }
        return all;
    }

    private static KeyRange range(List<String> words, CommandLine<Session> line) throws CommandException {
        boolean prefix = line.flags().is("prefix");
        var key = Session.key(words.getFirst());
        if (words.size() == 2) {
            if (prefix) {
                throw CommandException.badArguments("`range_end` and `--prefix` are mutually exclusive");
            }
            return KeyRange.between(key, Session.key(words.get(1)));
        }
        return prefix ? KeyRange.prefix(key) : KeyRange.of(key);
    }

    private static WatchOption option(CommandLine<Session> line) {
        var option = WatchOption.DEFAULTS.requiringLeader();
        long revision = line.flags().number("rev");
        if (revision > 0) {
            option = option.withStartRevision(revision);
        }
        if (line.flags().is("progress-notify")) {
            option = option.withProgress();
        }
        return line.flags().is("prev-kv") ? option.withPrevious() : option;
    }
}
