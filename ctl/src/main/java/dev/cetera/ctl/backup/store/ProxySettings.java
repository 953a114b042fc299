package dev.cetera.ctl.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.net.UnknownHostException;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Selects the HTTP proxy as the AWS CLI does: by the variable for the URL's scheme, unless `NO_PROXY` has the host or
/// one of its domains. Without such a variable, Java's system properties apply. Immutable.
final class ProxySettings extends ProxySelector {
    private static final int HTTP_PORT = 80;
    private static final int MAX_PORT = 65535;

    /// [URI] is stricter than the AWS CLI about logins and hosts. The login ends at the last `@`. An `@` in the
    /// path is refused, because the host would then be a part of the login, and messages name the host.
    private static final Pattern URL = Pattern.compile("(?:(?:http:)?//)?(?:(?<login>[^/?#]*)@)?"
            + "(?<host>[\\w.-]+|\\[[\\w:.%]+])(?::(?<port>\\d{1,5})|:(?!//))?(?:[/?#][^@]*)?");

    private record ProxyUrl(String host, int port, @Nullable String authorization) {
        /// The JDK's client fails on a name with `_`, so that is resolved here, for each request.
        InetSocketAddress address() {
            try {
                return InetSocketAddress.createUnresolved(
                        host.contains("_") ? InetAddress.getByName(host).getHostAddress() : host, port);
            } catch (UnknownHostException _) {
                // With that cause, the SDK would blame the store's name.
                throw new UncheckedIOException(new IOException("Unknown host: proxy " + host));
            }
        }
    }

    private final Map<String, String> environment;

    ProxySettings(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public List<Proxy> select(URI target) {
        if (variable(target.getScheme() + "_proxy").isEmpty()) {
            return ProxySelector.getDefault().select(target);
        }
        return List.of(proxyFor(target)
                .map(url -> new Proxy(Proxy.Type.HTTP, url.address()))
                .orElse(Proxy.NO_PROXY));
    }

    /// Returns the `Proxy-Authorization` of a request, if its proxy's URL has a user.
    Optional<String> authorization(URI target) {
        return proxyFor(target).map(ProxyUrl::authorization);
    }

    /// Returns the URL of the proxy that a variable names for a target.
    ///
    /// @throws IllegalArgumentException if it is invalid. The message omits the value, which may have a password.
    private Optional<ProxyUrl> proxyFor(URI target) {
        var name = target.getScheme() + "_proxy";
        var value = variable(name).filter(_ -> !isExempt(target));
        if (value.isEmpty()) {
            return Optional.empty();
        }
        var url = URL.matcher(value.get());
        if (url.matches()) {
            int port = url.group("port") == null ? HTTP_PORT : Integer.parseInt(url.group("port"));
            var login = url.group("login");
            if (port <= MAX_PORT) {
                return Optional.of(
                        new ProxyUrl(url.group("host"), port, login == null ? null : basicAuthorization(login)));
            }
        }
        throw new IllegalArgumentException(name.toUpperCase(Locale.ROOT)
                + ": expected a URL such as http://proxy.example.com:3128, with %2F, %3F and %23 for /, ? and # in a"
                + " password");
    }

    /// As in Python, `+` and a `%` without two hexadecimal digits stand for themselves.
    private static String basicAuthorization(String login) {
        var decoded =
                URLDecoder.decode(login.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(decoded.getBytes(UTF_8));
    }

    private boolean isExempt(URI target) {
        var host = "." + String.valueOf(target.getHost()).toLowerCase(Locale.ROOT);
        return Stream.of(
                        variable("no_proxy").orElse("").toLowerCase(Locale.ROOT).split("[,\\s]+", -1))
                .anyMatch(entry -> {
                    var suffix = "." + entry.replaceFirst("^\\*?\\.", "");
                    return entry.equals("*")
                            || host.endsWith(suffix)
                            || (host + ":" + target.getPort()).endsWith(suffix);
                });
    }

    /// The name in lower case comes first, even if its value is empty.
    private Optional<String> variable(String name) {
        var value = environment.getOrDefault(name, environment.getOrDefault(name.toUpperCase(Locale.ROOT), ""));
        return value.isBlank() ? Optional.empty() : Optional.of(value.strip());
    }

    @Override
    public void connectFailed(URI target, SocketAddress proxy, IOException failure) {}
}
