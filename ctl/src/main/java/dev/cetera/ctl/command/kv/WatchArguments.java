package dev.cetera.ctl.command.kv;

import dev.cetera.client.KeyRange;
import dev.cetera.client.WatchOption;
import dev.cetera.ctl.line.CommandLine;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The parameters of one watch, taken from the command line, an interactive line and the environment.
///
/// @param exec the command to run for each event; empty for none
record WatchArguments(KeyRange keys, WatchOption option, List<String> exec) {
    private static final String KEY_VARIABLE = "ETCDCTL_WATCH_KEY";
    private static final String RANGE_END_VARIABLE = "ETCDCTL_WATCH_RANGE_END";
    private static final String BAD_ARGUMENT_COUNT = "bad number of arguments";

    /// Parses the parameters of a watch.
    ///
    /// @param rawArguments the unparsed arguments, used to locate `--`
    static WatchArguments of(CommandLine<Session> line, List<String> rawArguments, Map<String, String> environment)
            throws CommandException {
        var environmentKeys = keysFromEnvironment(environment);
        int separatorIndex = rawArguments.indexOf("--");
        if (separatorIndex >= 0 && separatorIndex == rawArguments.size() - 1) {
            throw CommandException.badArguments(BAD_ARGUMENT_COUNT + " (found separator --, but no commands)");
        }
        var arguments = line.args().subList(0, line.argsBeforeSeparator());
        if (!arguments.isEmpty() && !environmentKeys.isEmpty()) {
            throw CommandException.badArguments(BAD_ARGUMENT_COUNT + " (found conflicting environment key)");
        }
        var keys = environmentKeys.isEmpty() ? arguments : environmentKeys;
        if (keys.isEmpty()) {
            throw CommandException.badArguments(BAD_ARGUMENT_COUNT);
        }
        SurplusArguments.reject("watch", keys, 2);
        var exec = line.args().subList(line.argsBeforeSeparator(), line.args().size());
        return new WatchArguments(range(keys, line), option(line), List.copyOf(exec));
    }

    /// Returns the key and range end that are set in the environment, if any.
    static List<String> keysFromEnvironment(Map<String, String> environment) throws CommandException {
        var key = environment.getOrDefault(KEY_VARIABLE, "");
        var end = environment.getOrDefault(RANGE_END_VARIABLE, "");
        if (key.isEmpty() && !end.isEmpty()) {
            throw CommandException.badArguments(
                    KEY_VARIABLE + " is empty but got " + RANGE_END_VARIABLE + "=" + GoStrconv.quote(end));
        }
        var bounds = new ArrayList<String>();
        if (!key.isEmpty()) {
            bounds.add(key);
        }
        if (!end.isEmpty()) {
            bounds.add(end);
        }
        return bounds;
    }

    private static KeyRange range(List<String> arguments, CommandLine<Session> line) throws CommandException {
        boolean prefix = line.flags().isTrue("prefix");
        var key = Session.key(arguments.getFirst());
        if (arguments.size() > 1) {
            if (prefix) {
                throw CommandException.badArguments("`range_end` and `--prefix` are mutually exclusive");
            }
            return KeyRange.between(key, Session.key(arguments.get(1)));
        }
        return prefix ? KeyRange.prefix(key) : KeyRange.of(key);
    }

    private static WatchOption option(CommandLine<Session> line) {
        var option = WatchOption.DEFAULTS.requiringLeader();
        long revision = line.flags().number("rev");
        if (revision > 0) {
            option = option.withStartRevision(revision);
        }
        if (line.flags().isTrue("progress-notify")) {
            option = option.withProgress();
        }
        return line.flags().isTrue("prev-kv") ? option.withPrevious() : option;
    }
}
