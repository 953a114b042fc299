package dev.cetera.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.console.service.ConsoleException.Reason;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/// Rejects requests from other web sites and from other users of the machine.
///
/// The Host check prevents DNS rebinding, and the Origin check prevents cross-site requests. The token is sent in a
/// header rather than a cookie, because browsers send a cookie to every port of a host. Immutable.
final class RequestGuard {
    /// Matches a loopback host with any port, because an SSH tunnel may use a different local port.
    private static final Pattern LOOPBACK_HOST = Pattern.compile("(127\\.0\\.0\\.1|localhost|\\[::1])(:\\d{1,5})?");

    private static final SecureRandom RANDOM = new SecureRandom();

    private final String token;

    RequestGuard() {
        var bytes = new byte[24];
        RANDOM.nextBytes(bytes);
        token = Base64.getUrlEncoder().encodeToString(bytes);
    }

    String token() {
        return token;
    }

    /// Checks the Host and Origin headers. Applies to every request.
    void checkOrigin(Headers headers) {
        var hosts = headers.get("Host");
        if (hosts == null
                || hosts.size() != 1
                || !LOOPBACK_HOST.matcher(hosts.getFirst()).matches()) {
            throw new ConsoleException(Reason.FORBIDDEN, "the Host header must name the loopback interface");
        }
        var origins = headers.get("Origin");
        if (origins != null && !origins.equals(List.of("http://" + hosts.getFirst()))) {
            throw new ConsoleException(Reason.FORBIDDEN, "requests from other origins are refused");
        }
    }

    /// Checks the bearer token. Applies to every request except those for static files.
    void checkToken(Headers headers) {
        var authorization = String.valueOf(headers.getFirst("Authorization"));
        if (!MessageDigest.isEqual(("Bearer " + token).getBytes(UTF_8), authorization.getBytes(UTF_8))) {
            throw new ConsoleException(Reason.BAD_TOKEN, "open the URL that ceteractl console printed");
        }
    }
}
