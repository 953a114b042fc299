package dev.cetera.ctl.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Selects the HTTP proxy as the AWS CLI does: by the variable for the URL's scheme, unless `NO_PROXY` has the host or
/// one of its domains. Without such a variable, Java's system properties apply. Immutable.
final class ProxySettings extends ProxySelector {
    private static final int HTTP_PORT = 80;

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
                .map(url -> new Proxy(
                        Proxy.Type.HTTP,
                        InetSocketAddress.createUnresolved(
                                url.getHost(), url.getPort() < 0 ? HTTP_PORT : url.getPort())))
                .orElse(Proxy.NO_PROXY));
    }

    /// Returns the `Proxy-Authorization` of a request, if its proxy's URL has a user.
    Optional<String> authorization(URI target) {
        return proxyFor(target)
                .map(URI::getUserInfo)
                .map(user -> "Basic " + Base64.getEncoder().encodeToString(user.getBytes(UTF_8)));
    }

    /// Returns the URL of the proxy that a variable names for a target.
    ///
    /// @throws IllegalArgumentException if it is invalid. The message omits the value, which may have a password.
    private Optional<URI> proxyFor(URI target) {
        var name = target.getScheme() + "_proxy";
        var value = variable(name).filter(_ -> !isExempt(target));
        if (value.isEmpty()) {
            return Optional.empty();
        }
        try {
            var url = new URI(value.get().contains("://") ? value.get() : "http://" + value.get());
            if ("http".equals(url.getScheme()) && url.getHost() != null) {
                return Optional.of(url);
            }
        } catch (URISyntaxException _) {
            // Reported below.
        }
        throw new IllegalArgumentException(
                name.toUpperCase(Locale.ROOT) + ": expected a URL such as http://proxy.example.com:3128");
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

    /// The name in lower case comes first.
    private Optional<String> variable(String name) {
        return Stream.of(name, name.toUpperCase(Locale.ROOT))
                .map(spelling -> environment.getOrDefault(spelling, "").strip())
                .filter(value -> !value.isEmpty())
                .findFirst();
    }

    @Override
    public void connectFailed(URI target, SocketAddress proxy, IOException failure) {}
}
