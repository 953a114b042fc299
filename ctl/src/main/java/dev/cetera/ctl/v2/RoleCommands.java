package dev.cetera.ctl.v2;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The commands on `/v2/auth/roles`. Stateless.
final class RoleCommands {
    private static final String PATH = "/v2/auth/roles";

    static final Command<V2Session> GROUP = Command.group(
            "role",
            "list and change roles",
            List.of(),
            List.of(
                    Command.of("add <role>", "create a role", RoleCommands::add),
                    Command.of("get <role>", "print a role's permissions", RoleCommands::get),
                    Command.of("list", "list the roles", RoleCommands::list),
                    Command.of("remove <role>", "delete a role", RoleCommands::remove),
                    permissionCommand("grant", "give a permission to a role"),
                    permissionCommand("revoke", "take a permission from a role")));

    record Paths(@Nullable List<String> read, @Nullable List<String> write) {}

    record Permissions(@Nullable Paths kv) {}

    record Role(String role, @Nullable Permissions permissions) {
        List<String> paths(Function<Paths, @Nullable List<String>> kind) {
            return Optional.ofNullable(permissions)
                    .map(Permissions::kv)
                    .map(kind)
                    .orElse(List.of());
        }
    }

    record Roles(@Nullable List<Role> roles) {}

    private RoleCommands() {}

    private static Command<V2Session> permissionCommand(String change, String summary) {
        return Command.of(
                change + " <role>",
                summary,
                session -> changePermission(session, change),
                Flag.text("path", "", "a key, or a prefix followed by *"),
                Flag.bool("read", false, "the permission to read"),
                Flag.bool("write", false, "the permission to write"),
                Flag.bool("readwrite", false, "both permissions").withShorthand("rw"));
    }

    private static String name(V2Session session) throws IOException {
        return session.arguments(1, "Please provide a role name").getFirst();
    }

    private static V2Request request(String method, String name) throws ExitException {
        return V2Request.of(method, V2Request.resource(PATH, name));
    }

    private static Role read(V2Session session, String name) throws IOException, InterruptedException {
        return session.send(request("GET", name)).expect(200).json(Role.class);
    }

    private static void add(V2Session session) throws IOException, InterruptedException {
        var name = name(session);
        if (session.send(request("GET", name)).status() == 200) {
            throw new IOException("Role " + name + " already exists");
        }
        var _ = session.send(request("PUT", name).withJson(Map.of("role", name)))
                .expect(200, 201);
        session.println("Role " + name + " created");
    }

    private static void get(V2Session session) throws IOException, InterruptedException {
        var role = read(session, name(session));
        session.println("Role: " + role.role());
        session.println("KV Read:");
        role.paths(Paths::read).forEach(path -> session.println("\t" + path));
        session.println("KV Write:");
        role.paths(Paths::write).forEach(path -> session.println("\t" + path));
    }

    private static void list(V2Session session) throws IOException, InterruptedException {
        session.requireNoArguments();
        var response = session.send(V2Request.of("GET", PATH));
        if (response.status() != 200) {
            throw response.unexpectedStatus(); // like etcdctl, omit the server's message
        }
        var roles = response.json(Roles.class);
        V2Response.orEmpty(roles.roles()).forEach(role -> session.println(role.role()));
    }

    private static void remove(V2Session session) throws IOException, InterruptedException {
        var name = name(session);
        var _ = session.send(request("DELETE", name)).expect(200);
        session.println("Role " + name + " removed");
    }

    private static void changePermission(V2Session session, String change) throws IOException, InterruptedException {
        var permissions = new Permissions(paths(session));
        var name = name(session);
        var oldRole = read(session, name);
        var request = request("PUT", name).withJson(Map.of("role", name, change, permissions));
        var newRole = session.send(request).expect(200).json(Role.class);
        var unchanged = "Role unchanged; already " + (change.equals("grant") ? "granted" : "revoked");
        session.println((newRole.equals(oldRole) ? unchanged : "") + "Role " + name + " updated");
    }

    private static Paths paths(V2Session session) throws IOException {
        var flags = session.flags();
        var path = flags.text("path");
        if (path.isEmpty()) {
            throw new IOException("No path specified; please use `--path`");
        }
        if (!V2Request.canonical(path).equals(path)) {
            throw new IOException("Not canonical path; please use `--path=" + V2Request.canonical(path) + "`");
        }
        if (Stream.of("read", "write", "readwrite").filter(flags::isTrue).count() != 1) {
            throw new IOException("Please specify exactly one of --read, --write or --readwrite");
        }
        return new Paths(flags.isTrue("write") ? null : List.of(path), flags.isTrue("read") ? null : List.of(path));
    }
}
