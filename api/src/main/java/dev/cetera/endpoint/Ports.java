package dev.cetera.endpoint;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/// Reads the port of `host:port` as Go does. Stateless.
public final class Ports {
    private static final int MAX_PORT = 65_535;
    private static final Path SERVICES_FILE = Path.of("/etc/services");

    private Ports() {}

    /// Parses a decimal number or the name of a TCP service. An empty text is port 0.
    ///
    /// @throws IllegalArgumentException if the number is out of range or the name is unknown
    public static int parse(String text) {
        int port;
        try {
            port = text.isEmpty() ? 0 : Integer.parseInt(text);
        } catch (NumberFormatException e) {
            port = ofService(text.toLowerCase(Locale.ROOT));
        }
        if (port < 0 || port > MAX_PORT) {
            throw new IllegalArgumentException("invalid port \"" + text + "\"");
        }
        return port;
    }

    /// Returns -1 for an unknown name. Go knows these two also without the file.
    private static int ofService(String name) {
        for (List<String> fields : Hosts.readTable(SERVICES_FILE)) {
            if (fields.get(1).matches("\\d{1,5}/tcp") && fields.contains(name)) {
                return Integer.parseInt(fields.get(1).replace("/tcp", ""));
            }
        }
        return switch (name) {
            case "http" -> 80;
            case "https" -> 443;
            default -> -1;
        };
    }
}
