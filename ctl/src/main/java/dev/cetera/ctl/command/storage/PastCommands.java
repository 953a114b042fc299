package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.session.Session;

/// The names and flags of the commands that look into the past. Their actions are in other classes, which load only
/// when they run.
public final class PastCommands {
    public static final Command<Session> HISTORY = Command.<Session>of(
                    "history <key> [--from <source>] [options]",
                    "Shows the versions of a key that are left, newest first",
                    session -> HistoryCommand.run(session),
                    PastSource.withCommandFlags(
                            Flag.bool("diff", false, "show what each version changed"),
                            Flag.bool("secrets", false, "show the value of a Kubernetes Secret"),
                            Flag.number("rev", 0, "begin at this revision; 0 for the newest"),
                            Flag.number("limit", 0, "the number of versions to show; 0 for all")))
            .withDescription("""
                    A cluster shows the versions since the key was last created. With --from, deletions and the
                    versions before them are shown too.
                    """);

    public static final Command<Session> SPACE = Command.<Session>of(
                    "space --from <source> [options]",
                    "Shows what fills a snapshot, with live keys and history apart",
                    session -> SpaceCommand.run(session),
                    PastSource.withCommandFlags(
                            Flag.text("prefix", "", "count only the keys that start with this"),
                            Flag.number("depth", 2, "the number of segments after --prefix by which keys are grouped"),
                            Flag.number("rev", 0, "count as of this revision; 0 for the newest"),
                            Flag.number("limit", 10, "the number of rows of each table, at most 1000")))
            .withDescription("""
                    Sizes are those of keys and values. History is what a compaction would remove: superseded versions
                    and deletions. For a cluster, run 'snapshot save' first.
                    """);

    private PastCommands() {}
}
