package dev.cetera.ctl.v2;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.v2.RoleCommands.Role;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The commands on `/v2/auth/users`. Stateless.
final class UserCommands {
    private static final String PATH = "/v2/auth/users";
    private static final String PROMPT = "New password: ";
    private static final Flag ROLES = Flag.list("roles", "", "comma-separated roles; may be repeated");

    static final Command<V2Session> GROUP = Command.group(
            "user",
            "list and change users",
            List.of(),
            List.of(
                    Command.of("add <user>[:<password>]", "create a user", UserCommands::add),
                    Command.of("get <user>", "print a user's roles", UserCommands::get),
                    Command.of("list", "list the users", UserCommands::list),
                    Command.of("remove <user>", "delete a user", UserCommands::remove),
                    Command.of("grant <user>", "give roles to a user", session -> changeRoles(session, "grant"), ROLES),
                    Command.of(
                            "revoke <user>",
                            "take roles from a user",
                            session -> changeRoles(session, "revoke"),
                            ROLES),
                    Command.of("passwd <user>", "change a user's password", UserCommands::changePassword)));

    record User(String user, @Nullable List<Role> roles) {}

    record Users(@Nullable List<User> users) {}

    private UserCommands() {}

    /// Returns the user name argument. Also connects, so that the prompt for the caller's password precedes any other.
    private static String name(V2Session session) throws IOException, InterruptedException {
        var name = session.arguments(1, "Please provide a username").getFirst();
        var _ = session.client();
        return name;
    }

    private static V2Request request(String method, String name) throws ExitException {
        return V2Request.of(method, V2Request.resource(PATH, name));
    }

    private static V2Response put(V2Session session, String name, String field, Object value)
            throws IOException, InterruptedException {
        return session.send(request("PUT", name).withJson(Map.of("user", name, field, value)));
    }

    private static void add(V2Session session) throws IOException, InterruptedException {
        var credentials = session.credentials(name(session), PROMPT);
        var _ = put(session, credentials.getFirst(), "password", credentials.getLast())
                .expect(200, 201);
        session.println("User " + credentials.getFirst() + " created");
    }

    private static void get(V2Session session) throws IOException, InterruptedException {
        var user = session.send(request("GET", name(session))).expect(200).json(User.class);
        var roles = V2Response.orEmpty(user.roles());
        session.println("User: " + user.user());
        // etcdctl prints one extra blank per role.
        session.println("Roles: " + " ".repeat(roles.size())
                + roles.stream().map(Role::role).collect(Collectors.joining(" ")));
    }

    private static void list(V2Session session) throws IOException, InterruptedException {
        session.requireNoArguments();
        var users = session.send(V2Request.of("GET", PATH)).expect(200).json(Users.class);
        V2Response.orEmpty(users.users()).forEach(user -> session.println(user.user()));
    }

    private static void remove(V2Session session) throws IOException, InterruptedException {
        var name = name(session);
        var _ = session.send(request("DELETE", name)).expect(200);
        session.println("User " + name + " removed");
    }

    private static void changeRoles(V2Session session, String change) throws IOException, InterruptedException {
        var roles = session.flags().list("roles");
        if (roles.isEmpty()) {
            throw new IOException("No roles specified; please use `--roles`");
        }
        var name = name(session);
        var _ = put(session, name, change, roles).expect(200);
        session.println("User " + name + " updated");
    }

    private static void changePassword(V2Session session) throws IOException, InterruptedException {
        var name = name(session);
        var _ = put(session, name, "password", session.password(PROMPT)).expect(200, 201);
        session.println("Password updated");
    }
}
