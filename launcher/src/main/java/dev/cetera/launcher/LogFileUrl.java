package dev.cetera.launcher;

import java.io.File;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/// Reads the `file:` URLs that etcd's logging library accepts in `--log-outputs`. With log rotation, etcd takes them
/// for paths. Stateless.
final class LogFileUrl {
    private static final Pattern FILE_URL = Pattern.compile(
            "(?i)file:(?://(?<authority>[^/?#]*))?(?<path>/[^?#]*)?(?:\\?(?<query>[^#]*))?(?:#(?<fragment>.*))?");

    private LogFileUrl() {}

    /// Returns the file that an output names. One that can be opened as a path is a path, even if it looks like a URL.
    ///
    /// @throws IOException if it is a URL that etcd refuses
    static String toFileName(String output) throws IOException {
        var url = FILE_URL.matcher(output);
        var directory = new File(output).getParentFile();
        if (!url.matches() || directory == null || directory.isDirectory()) {
            return output;
        }
        var authority = url.group("authority");
        if (authority != null && !authority.matches("(localhost)?:?")) {
            throw new IOException("file URLs must leave host empty or use localhost, without a user or a port");
        }
        for (var part : new String[] {"query", "fragment"}) {
            if (url.group(part) != null && !url.group(part).isEmpty()) {
                throw new IOException("a " + part + " is not allowed in a file URL");
            }
        }
        var path = url.group("path");
        if (path == null) {
            throw new IOException("the file URL has no path");
        }
        try {
            // Only forms encode a space as a plus sign.
            return URLDecoder.decode(path.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw new IOException("invalid URL escape", e);
        }
    }
}
