package dev.cetera.ctl.command;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.session.Session;
import dev.cetera.version.Releases;

/// The version of etcdctl that this one is like.
public final class VersionCommand {
    public static final String VERSION = Releases.DEFAULT.text();
    public static final String API_VERSION = Releases.DEFAULT.shortText();

    static final Command<Session> COMMAND =
            Command.of("version", "Prints the compatible etcdctl and API versions", session -> {
                session.say("etcdctl version: " + session.outputRelease().text());
                session.say("API version: " + session.outputRelease().shortText());
            });

    private VersionCommand() {}
}
