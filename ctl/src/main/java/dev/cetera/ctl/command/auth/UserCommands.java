package dev.cetera.ctl.command.auth;

import dev.cetera.api.authpb.UserAddOptions;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.AuthPrinter;
import dev.cetera.ctl.print.Printable;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.RawText;
import java.io.IOException;
import java.util.List;

/// The `user` commands, which manage users, their passwords and their roles.
public final class UserCommands {
    public static final Command<Session> USER = Command.group(
            "user <subcommand>",
            "Manages users and their roles",
            List.of(),
            List.of(
                    Command.of(
                            "add <user name or user:password> [options]",
                            "Creates a user",
                            UserCommands::add,
                            Flag.text(
                                    "new-user-password",
                                    "",
                                    "the new user's password; the argument is then only the name"),
                            Flag.bool(
                                    "no-password",
                                    false,
                                    "create a user who authenticates only with a client certificate"),
                            Flag.bool(
                                    "interactive",
                                    true,
                                    "prompt for the password; if false, read it from standard input")),
                    Command.of("delete <user name>", "Removes a user", UserCommands::delete),
                    Command.of(
                            "get <user name> [options]",
                            "Shows a user's roles",
                            UserCommands::get,
                            Flag.bool("detail", false, "also show the permissions of each role")),
                    Command.of("list", "Prints the name of every user", UserCommands::list),
                    Command.of(
                            "passwd <user name> [options]",
                            "Sets a new password for a user",
                            UserCommands::changePassword,
                            Flag.bool(
                                    "interactive",
                                    true,
                                    "prompt for the password; if false, read it from standard input")),
                    Command.of("grant-role <user name> <role name>", "Assigns a role to a user", UserCommands::grant),
                    Command.of(
                            "revoke-role <user name> <role name>",
                            "Removes a role from a user",
                            UserCommands::revoke)));

    private UserCommands() {}

    private static void add(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "user add command requires user name as its argument.");
        session.require(
                RawText.isValidUtf8(session.args().getFirst() + session.flags().rawText("new-user-password")),
                "the user's name or password is not UTF-8; convert it");
        var name = session.arg(0);
        var request = AuthUserAddRequest.newBuilder().setName(name);
        var passwordFlag = session.flags().text("new-user-password");
        int colon = name.indexOf(':');
        if (session.flags().isTrue("no-password")) {
            session.require(passwordFlag.isEmpty(), "--no-password would ignore --new-user-password; give only one");
            // etcd 3.3 ignores the option, and would accept the empty password. Later releases ignore the password.
            request.setPassword(NewPassword.unknown())
                    .setOptions(UserAddOptions.newBuilder().setNoPassword(true));
        } else if (!passwordFlag.isEmpty()) {
            request.setPassword(passwordFlag);
        } else if (colon < 0) {
            request.setPassword(NewPassword.ofNewUser(session, name));
        } else {
            session.require(colon != 0, "empty user name is not allowed.");
            session.require(colon < name.length() - 1, NewPassword.EMPTY_FOR_NEW_USER);
            request.setName(name.substring(0, colon)).setPassword(name.substring(colon + 1));
        }
        var response = session.awaitOnce(AuthGrpc.getUserAddMethod(), request.build());
        session.print(Printable.ofHeader(response, response.getHeader(), "User " + request.getName() + " created"));
    }

    private static void delete(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "user delete command requires user name as its argument.");
        var name = session.arg(0);
        var request = AuthUserDeleteRequest.newBuilder().setName(name).build();
        var response = session.awaitOnce(AuthGrpc.getUserDeleteMethod(), request);
        session.print(Printable.ofHeader(response, response.getHeader(), "User " + name + " deleted"));
    }

    private static void get(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "user get command requires user name as its argument.");
        var name = session.arg(0);
        var request = AuthUserGetRequest.newBuilder().setName(name).build();
        var response = session.awaitIdempotent(AuthGrpc.getUserGetMethod(), request);
        if (!session.flags().isTrue("detail")) {
            session.print(AuthPrinter.user(name, response));
            return;
        }
        session.println("User: " + name);
        for (var role : response.getRolesList()) {
            session.println("");
            var roleRequest = AuthRoleGetRequest.newBuilder().setRole(role).build();
            session.print(AuthPrinter.role(role, session.awaitIdempotent(AuthGrpc.getRoleGetMethod(), roleRequest)));
        }
    }

    private static void list(Session session) throws CommandException, IOException {
        session.require(session.args().isEmpty(), "user list command requires no arguments.");
        session.print(AuthPrinter.users(
                session.awaitIdempotent(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())));
    }

    private static void changePassword(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "user passwd command requires user name as its argument.");
        var name = session.arg(0);
        var request = AuthUserChangePasswordRequest.newBuilder()
                .setName(name)
                .setPassword(NewPassword.ofExistingUser(session, name))
                .build();
        var response = session.awaitOnce(AuthGrpc.getUserChangePasswordMethod(), request);
        session.print(Printable.ofHeader(response, response.getHeader(), "Password updated"));
    }

    private static void grant(Session session) throws CommandException, IOException {
        session.require(
                session.args().size() == 2, "user grant command requires user name and role name as its argument.");
        var request = AuthUserGrantRoleRequest.newBuilder()
                .setUser(session.arg(0))
                .setRole(session.arg(1))
                .build();
        var response = session.awaitOnce(AuthGrpc.getUserGrantRoleMethod(), request);
        var text = "Role " + session.arg(1) + " is granted to user " + session.arg(0);
        session.print(Printable.ofHeader(response, response.getHeader(), text));
    }

    private static void revoke(Session session) throws CommandException, IOException {
        session.require(
                session.args().size() == 2, "user revoke-role requires user name and role name as its argument.");
        var request = AuthUserRevokeRoleRequest.newBuilder()
                .setName(session.arg(0))
                .setRole(session.arg(1))
                .build();
        var response = session.awaitOnce(AuthGrpc.getUserRevokeRoleMethod(), request);
        var text = "Role " + session.arg(1) + " is revoked from user " + session.arg(0);
        session.print(Printable.ofHeader(response, response.getHeader(), text));
    }
}
