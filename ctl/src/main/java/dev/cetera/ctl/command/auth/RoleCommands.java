package dev.cetera.ctl.command.auth;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleListRequest;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.AuthPrinter;
import dev.cetera.ctl.print.Printable;
import dev.cetera.ctl.print.RangeEnds;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.golang.RawText;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/// The `role` commands, which manage roles and their permissions.
public final class RoleCommands {
    public static final Command<Session> ROLE = Command.group(
            "role <subcommand>",
            "Manages roles and their permissions",
            List.of(),
            List.of(
                    Command.of("add <role name>", "Creates a role with no permissions", RoleCommands::add),
                    Command.of("delete <role name>", "Removes a role", RoleCommands::delete),
                    Command.of("get <role name>", "Shows a role's permissions", RoleCommands::get),
                    Command.of("list", "Prints the name of every role", RoleCommands::list),
                    Command.of(
                            "grant-permission [options] <role name> <permission type> <key> [endkey]",
                            "Gives a role read, write or readwrite access to a key or range",
                            RoleCommands::grant,
                            Flag.bool("prefix", false, "cover all keys that start with <key>"),
                            Flag.bool("from-key", false, "cover all keys from <key> on, in byte order")),
                    Command.of(
                            "revoke-permission <role name> <key> [endkey]",
                            "Removes a role's permission on a key or range",
                            RoleCommands::revoke,
                            Flag.bool("prefix", false, "remove the permission on the prefix <key>"),
                            Flag.bool("from-key", false, "remove the permission on all keys from <key> on"))));

    private RoleCommands() {}

    private static void add(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "role add command requires role name as its argument.");
        session.require(RawText.isValidUtf8(session.args().getFirst()), "the role's name is not UTF-8; convert it");
        var name = session.arg(0);
        var request = AuthRoleAddRequest.newBuilder().setName(name).build();
        var response = session.awaitOnce(AuthGrpc.getRoleAddMethod(), request);
        session.print(Printable.ofHeader(response, response.getHeader(), "Role " + name + " created"));
    }

    private static void delete(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "role delete command requires role name as its argument.");
        var name = session.arg(0);
        var request = AuthRoleDeleteRequest.newBuilder().setRole(name).build();
        var response = session.awaitOnce(AuthGrpc.getRoleDeleteMethod(), request);
        session.print(Printable.ofHeader(response, response.getHeader(), "Role " + name + " deleted"));
    }

    private static void get(Session session) throws CommandException, IOException {
        session.require(session.args().size() == 1, "role get command requires role name as its argument.");
        var name = session.arg(0);
        var request = AuthRoleGetRequest.newBuilder().setRole(name).build();
        session.print(AuthPrinter.role(name, session.awaitIdempotent(AuthGrpc.getRoleGetMethod(), request)));
    }

    private static void list(Session session) throws CommandException, IOException {
        session.require(session.args().isEmpty(), "role list command requires no arguments.");
        session.print(AuthPrinter.roles(
                session.awaitIdempotent(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())));
    }

    private static void grant(Session session) throws CommandException, IOException {
        var arguments = session.args();
        session.require(
                arguments.size() >= 3,
                "role grant command requires role name, permission type, and key [endkey] as its argument.");
        SurplusArguments.reject(session.line(), 4);
        var type = parsePermissionType(arguments.get(1));
        var range = PermissionRange.of(session, arguments.subList(2, arguments.size()));
        var request = AuthRoleGrantPermissionRequest.newBuilder()
                .setName(session.arg(0))
                .setPerm(Permission.newBuilder()
                        .setPermType(type)
                        .setKey(range.key())
                        .setRangeEnd(range.end()))
                .build();
        var response = session.awaitOnce(AuthGrpc.getRoleGrantPermissionMethod(), request);
        EarlierGrantCheck.run(session, request);
        session.print(Printable.ofHeader(response, response.getHeader(), "Role " + session.arg(0) + " updated"));
    }

    private static Permission.Type parsePermissionType(String name) throws CommandException {
        return switch (name.toUpperCase(Locale.ROOT)) {
            case "READ" -> Permission.Type.READ;
            case "WRITE" -> Permission.Type.WRITE;
            case "READWRITE" -> Permission.Type.READWRITE;
            default -> throw CommandException.badArguments("invalid permission type: " + name);
        };
    }

    private static void revoke(Session session) throws CommandException, IOException {
        var arguments = session.args();
        session.require(
                arguments.size() >= 2,
                "role revoke-permission command requires role name and key [endkey] as its argument.");
        SurplusArguments.reject(session.line(), 3);
        var range = PermissionRange.of(session, arguments.subList(1, arguments.size()));
        var request = AuthRoleRevokePermissionRequest.newBuilder()
                .setRole(session.arg(0))
                .setKey(range.key())
                .setRangeEnd(range.end())
                .build();
        var response = session.awaitOnce(AuthGrpc.getRoleRevokePermissionMethod(), request);
        var key = session.arg(1);
        var description = range.end().isEmpty()
                ? "key " + key
                : range.end().equals(RangeEnds.NO_END)
                        ? "range [" + key + ", <open ended>"
                        : "range [" + key + ", " + range.end().toStringUtf8() + ")";
        var text = "Permission of " + description + " is revoked from role " + session.arg(0);
        session.print(Printable.ofHeader(response, response.getHeader(), text));
    }

    /// The key range of a permission.
    private record PermissionRange(ByteString key, ByteString end) {
        static PermissionRange of(Session session, List<String> arguments) throws CommandException {
            boolean prefix = session.flags().isTrue("prefix");
            boolean fromKey = session.flags().isTrue("from-key");
            var key = Session.bytes(arguments.getFirst());
            if (key.isEmpty()) {
                session.require(
                        arguments.size() == 1 || arguments.get(1).isEmpty(),
                        "the endkey argument would be ignored after an empty key; give the first key of the range");
                rejectConflictingFlags(prefix && fromKey);
                return new PermissionRange(RangeEnds.NO_END, prefix || fromKey ? RangeEnds.NO_END : ByteString.EMPTY);
            }
            if (arguments.size() > 1) {
                if (prefix || fromKey) {
                    var flag = prefix ? "--prefix" : "--from-key";
                    throw CommandException.badArguments("unexpected endkey argument with " + flag + " flag");
                }
                return new PermissionRange(key, Session.bytes(arguments.get(1)));
            }
            rejectConflictingFlags(prefix && fromKey);
            return new PermissionRange(
                    key, prefix ? RangeEnds.prefixEnd(key) : fromKey ? RangeEnds.NO_END : ByteString.EMPTY);
        }

        private static void rejectConflictingFlags(boolean conflict) throws CommandException {
            if (conflict) {
                throw CommandException.badArguments("--from-key and --prefix flags are mutually exclusive");
            }
        }
    }
}
