package dev.cetera.ctl.v2;

import dev.cetera.ctl.line.Command;
import java.io.IOException;
import java.util.List;

/// The commands that turn v2 authentication on and off. Stateless.
final class AuthCommands {
    static final Command<V2Session> GROUP = Command.group(
            "auth",
            "turn authentication on or off",
            List.of(),
            List.of(
                    Command.of("enable", "turn authentication on", session -> setAuthState(session, "PUT", "Enabled")),
                    Command.of(
                            "disable",
                            "turn authentication off",
                            session -> setAuthState(session, "DELETE", "Disabled"))));

    private AuthCommands() {}

    private static void setAuthState(V2Session session, String method, String state)
            throws IOException, InterruptedException {
        session.requireNoArguments();
        var _ = session.send(V2Request.of(method, "/v2/auth/enable")).expect(200, 201);
        session.println("Authentication " + state);
    }
}
