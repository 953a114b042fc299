package dev.cetera.ctl.command.auth;

import dev.cetera.api.etcdserverpb.AuthDisableRequest;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthStatusRequest;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.print.AuthPrinter;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.util.List;

/// The `auth` commands, which enable and disable authentication.
public final class AuthCommands {
    private static final String ROOT = "root";

    public static final Command<Session> AUTH = Command.group(
            "auth <enable or disable>",
            "Turns authentication on or off",
            List.of(),
            List.of(
                    Command.of("enable", "Turns authentication on; the user root must exist", AuthCommands::enable),
                    Command.of("disable", "Turns authentication off", AuthCommands::disable),
                    Command.of("status", "Shows whether authentication is on", AuthCommands::status)));

    private AuthCommands() {}

    private static void enable(Session session) throws CommandException, IOException {
        session.require(session.args().isEmpty(), "auth enable command does not accept any arguments.");
        try {
            var _ = session.callOnce(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
        } catch (CommandException e) {
            if (!"etcdserver: root user does not have root role".equals(e.getMessage())) {
                throw e;
            }
            var role = AuthRoleAddRequest.newBuilder().setName(ROOT).build();
            var grant = AuthUserGrantRoleRequest.newBuilder()
                    .setUser(ROOT)
                    .setRole(ROOT)
                    .build();
            var _ = session.callOnce(AuthGrpc.getRoleAddMethod(), role);
            var _ = session.callOnce(AuthGrpc.getUserGrantRoleMethod(), grant);
            var _ = session.callOnce(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
        }
        session.println("Authentication Enabled");
    }

    private static void status(Session session) throws CommandException, IOException {
        session.require(session.args().isEmpty(), "auth status command does not accept any arguments");
        session.print(AuthPrinter.status(
                session.callIdempotent(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance())));
    }

    private static void disable(Session session) throws CommandException, IOException {
        session.require(session.args().isEmpty(), "auth disable command does not accept any arguments.");
        var _ = session.callOnce(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
        session.println("Authentication Disabled");
    }
}
