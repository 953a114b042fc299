package dev.cetera.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Loads the page's static files from the class path. Paths under `/lib/NAME/` come from WebJars. Stateless.
final class Assets {
    /// Matches an asset path. No segment may start with a dot, which prevents directory traversal.
    private static final Pattern PATH =
            Pattern.compile("(?:/lib/(preact|uplot|d3-hierarchy))?((?:/\\w[\\w.-]{0,60}){1,5}\\.(html|m?js|css|svg))");

    private static final Pattern IMPORT_MAP = Pattern.compile("(?s)<script type=\"importmap\">(.*?)</script>");
    private static final Map<String, String> CONTENT_TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "mjs", "text/javascript; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "svg", "image/svg+xml");

    private Assets() {}

    /// A file and its media type.
    record Asset(String contentType, byte[] content) {}

    static @Nullable Asset find(String path) throws IOException {
        var matcher = PATH.matcher(path.equals("/") ? "/index.html" : path);
        if (!matcher.matches()) {
            return null;
        }
        var directory = matcher.group(1) == null ? "web" : webJar(matcher.group(1));
        try (var in = Assets.class.getResourceAsStream(directory + matcher.group(2))) {
            return in == null
                    ? null
                    : new Asset(Objects.requireNonNull(CONTENT_TYPES.get(matcher.group(3))), in.readAllBytes());
        }
    }

    private static String webJar(String name) throws IOException {
        var properties = new Properties();
        try (var in = Assets.class.getResourceAsStream("/META-INF/maven/org.webjars.npm/" + name + "/pom.properties")) {
            properties.load(Objects.requireNonNull(in, name));
        }
        return "/META-INF/resources/webjars/" + name + "/" + properties.getProperty("version");
    }

    /// Returns a Content-Security-Policy that allows only the console's files and import map, and forbids HTML from
    /// strings.
    static String contentSecurityPolicy() throws IOException {
        var page = new String(Objects.requireNonNull(find("/")).content(), UTF_8);
        var importMap = IMPORT_MAP.matcher(page).results().findFirst().orElseThrow();
        byte[] hash;
        try {
            hash = MessageDigest.getInstance("SHA-256")
                    .digest(importMap.group(1).getBytes(UTF_8));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
        return "default-src 'none'; script-src 'self' 'sha256-"
                + Base64.getEncoder().encodeToString(hash)
                + "'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none';"
                + " frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";
    }
}
