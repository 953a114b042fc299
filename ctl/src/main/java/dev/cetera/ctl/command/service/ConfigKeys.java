package dev.cetera.ctl.command.service;

import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/// The keys of a member's configuration file, in lower case, and as `section.key` inside a TLS section. Stateless.
final class ConfigKeys {
    private static final String SECTION = "-transport-security";
    private static final Pattern ALLOWED = Pattern.compile("(client|peer)-cert-(allowed-.*)");
    private static final Pattern TLS = Pattern.compile("(peer-)?((?:trusted-)?ca-file|cert-file|client-cert-auth)");

    private ConfigKeys() {}

    /// Returns the keys with which Cetera sets a flag. etcd may know only the first.
    static List<String> of(String flag) {
        var allowed = ALLOWED.matcher(flag);
        if (allowed.matches()) {
            return List.of(allowed.group(1) + SECTION + "." + allowed.group(2), flag);
        }
        var tls = TLS.matcher(flag);
        return List.of(
                tls.matches() ? (tls.group(1) == null ? "client" : "peer") + SECTION + "." + tls.group(2) : flag);
    }

    /// Returns the value of each key. A list is joined with commas, and null is empty.
    static Map<String, String> read(String yaml) throws IOException {
        var values = new HashMap<String, String>();
        try {
            var documents = new Compose(LoadSettings.builder().build())
                    .composeAllFromString(yaml)
                    .iterator();
            if (documents.hasNext()) {
                collect(documents.next(), "", values, Collections.newSetFromMap(new IdentityHashMap<>()));
            }
        } catch (YamlEngineException e) {
            throw new IOException("the configuration file is not valid YAML", e); // the cause quotes the file
        }
        return values;
    }

    /// @param ancestors ends a cycle of aliases
    private static void collect(Node node, String prefix, Map<String, String> values, Set<Node> ancestors) {
        if (!ancestors.add(node)) {
            return;
        }
        if (node instanceof SequenceNode merged) {
            merged.getValue().reversed().forEach(item -> collect(item, prefix, values, ancestors));
        } else if (node instanceof MappingNode mapping) {
            for (var field : mapping.getValue()) {
                var key = text(field.getKeyNode()).toLowerCase(Locale.ROOT);
                if (key.equals("<<") || key.endsWith(SECTION)) {
                    collect(field.getValueNode(), key.equals("<<") ? prefix : prefix + key + ".", values, ancestors);
                } else if (field.getValueNode() instanceof SequenceNode list) {
                    values.put(
                            prefix + key,
                            list.getValue().stream().map(ConfigKeys::text).collect(Collectors.joining(",")));
                } else {
                    values.put(prefix + key, text(field.getValueNode()));
                }
            }
        }
        ancestors.remove(node);
    }

    private static String text(Node node) {
        return node instanceof ScalarNode scalar
                        && !(scalar.isPlain() && scalar.getValue().matches("~|null|Null|NULL"))
                ? scalar.getValue()
                : "";
    }
}
