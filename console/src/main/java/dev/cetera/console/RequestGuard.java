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

/// Keeps other web sites and other users of the machine away from the cluster.
///
/// The Host check stops DNS rebinding and the Origin check cross-site requests. The token travels in a header and not
/// in a cookie, because browsers send a cookie to every port of a host. Immutable.
final class RequestGuard {
    /// With any port, because an SSH tunnel may have another one.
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

    /// Checks what every request must satisfy.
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

    /// Checks a request for anything but the page's own files.
    void checkToken(Headers headers) {
        var given = String.valueOf(headers.getFirst("Authorization"));
        if (!MessageDigest.isEqual(("Bearer " + token).getBytes(UTF_8), given.getBytes(UTF_8))) {
            throw new ConsoleException(Reason.BAD_TOKEN, "open the URL that ceteractl console printed");
        }
    }
}
