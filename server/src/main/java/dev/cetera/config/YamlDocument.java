package dev.cetera.config;

import dev.cetera.config.FlagValues.BadLiteral;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/// Parses YAML, and thus JSON, into a tree of values. Plain scalars follow YAML 1.1, as in etcd: `yes` and `off` are
/// booleans, `0x10` and `010` are numbers, and `1e3`, whose exponent has no sign, is a string. Stateless.
final class YamlDocument {
    private static final Set<String> NULLS = Set.of("", "~", "null", "Null", "NULL");
    private static final Set<String> TRUE =
            Set.of("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON");
    private static final Set<String> FALSE =
            Set.of("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF");
    private static final Pattern FRACTION = Pattern.compile("[-+]?[0-9]*\\.?[0-9]+([eE][-+][0-9]+)?");
    private static final Pattern INTEGER_CANDIDATE = Pattern.compile("[-+]?[0-9][0-9a-fA-FxXoObB_]*");
    /// The magnitude from which Go formats a number with an exponent.
    private static final BigDecimal EXPONENT_THRESHOLD = new BigDecimal(BigInteger.TEN.pow(21));
    /// Bounds the recursion on hostile input.
    private static final int MAX_DEPTH = 20;

    private static final LoadSettings SETTINGS =
            LoadSettings.builder().setAllowDuplicateKeys(true).build();

    private YamlDocument() {}

    /// The file is malformed or has a value of the wrong type. The message is Go's.
    static final class BadFile extends Exception {
        private static final long serialVersionUID = 1;

        BadFile(String message) {
            super(message);
        }
    }

    /// One value of the tree.
    sealed interface Value {
        record Null() implements Value {}

        record Bool(boolean value) implements Value {}

        /// A number.
        ///
        /// @param text the number in base 10
        record Numeric(String text) implements Value {}

        record Text(String text) implements Value {}

        record Sequence(List<Value> items) implements Value {}

        record Mapping(Map<String, Value> fields) implements Value {}
    }

    /// Parses the first document in `text`.
    static Value parse(String text) throws BadFile {
        try {
            checkDepth(text);
            for (var document : new Compose(SETTINGS).composeAllFromString(text)) {
                return value(document, 0, new IdentityHashMap<>());
            }
            return new Value.Null();
        } catch (MarkedYamlEngineException e) {
            var location = e.getProblemMark().map(mark -> "line " + (mark.getLine() + 1) + ": ");
            throw new BadFile("error converting YAML to JSON: yaml: " + location.orElse("") + e.getProblem());
        } catch (YamlEngineException e) {
            throw new BadFile("error converting YAML to JSON: yaml: " + e.getMessage());
        } catch (NumberFormatException e) {
            // The library's scanner throws this, for example when the text ends inside an escape sequence.
            throw new BadFile("error converting YAML to JSON: yaml: invalid escape sequence");
        }
    }

    /// Passes on each scalar that is not null, with the keys that lead to it. That includes those which [#parse]
    /// discards: the earlier values of a repeated key, and the documents after the first.
    static void forEachScalar(String text, BiConsumer<List<String>, String> action) {
        var seen = Collections.<Node>newSetFromMap(new IdentityHashMap<>());
        try {
            for (var document : new Compose(SETTINGS).composeAllFromString(text)) {
                visit(document, List.of(), seen, action);
            }
        } catch (YamlEngineException _) {
            // A later document has an alias without its anchor, which etcd never reads.
        }
    }

    private static void visit(Node node, List<String> path, Set<Node> seen, BiConsumer<List<String>, String> action) {
        switch (node) {
            case ScalarNode scalar
            when !path.isEmpty() && !(scalar(scalar) instanceof Value.Null) -> action.accept(path, scalar.getValue());
            case SequenceNode sequence
            when seen.add(node) -> sequence.getValue().forEach(item -> visit(item, path, seen, action));
            case MappingNode mapping
            when seen.add(node) -> {
                for (var field : mapping.getValue()) {
                    // A template applies only where it is merged, and may be overridden there.
                    if (field.getKeyNode() instanceof ScalarNode key && !isTemplate(key, field.getValueNode())) {
                        var fieldPath = Stream.concat(path.stream(), Stream.of(key.getValue()));
                        visit(field.getValueNode(), fieldPath.toList(), seen, action);
                    }
                }
            }
            default -> {}
        }
    }

    private static boolean isTemplate(ScalarNode key, Node value) {
        return key.getValue().equals("<<")
                || (value.getAnchor().isPresent() && !key.getValue().matches("(?i)(client|peer).*"));
    }

    /// Checks the nesting depth before composing, because the YAML library recurses without a limit.
    private static void checkDepth(String text) throws BadFile {
        int depth = 0;
        for (var event : new Parse(SETTINGS).parseString(text)) {
            switch (event.getEventId()) {
                case MappingStart, SequenceStart -> checkDepth(++depth);
                case MappingEnd, SequenceEnd -> depth--;
                default -> {}
            }
        }
    }

    private static void checkDepth(int depth) throws BadFile {
        if (depth > MAX_DEPTH) {
            throw new BadFile("error converting YAML to JSON: yaml: nested more than " + MAX_DEPTH + " levels deep");
        }
    }

    /// Converts each node once, because a few nested aliases would otherwise expand exponentially.
    private static Value value(Node node, int depth, IdentityHashMap<Node, Value> converted) throws BadFile {
        var value = converted.get(node);
        if (value == null) {
            value = convert(node, depth, converted);
            converted.put(node, value);
        }
        return value;
    }

    private static Value convert(Node node, int depth, IdentityHashMap<Node, Value> converted) throws BadFile {
        checkDepth(depth); // ends a cycle of aliases
        return switch (node) {
            case ScalarNode scalar -> scalar(scalar);
            case SequenceNode sequence -> {
                var items = new ArrayList<Value>();
                for (var item : sequence.getValue()) {
                    items.add(value(item, depth + 1, converted));
                }
                yield new Value.Sequence(items);
            }
            case MappingNode mapping -> {
                var fields = new LinkedHashMap<String, Value>();
                for (var field : mapping.getValue()) {
                    if (!(field.getKeyNode() instanceof ScalarNode key)) {
                        throw new BadFile("error converting YAML to JSON: yaml: a key that is no word");
                    }
                    var value = value(field.getValueNode(), depth + 1, converted);
                    if (key.getValue().equals("<<") && key.getScalarStyle() == ScalarStyle.PLAIN) {
                        merge(value, fields);
                    } else {
                        fields.put(key.getValue(), value);
                    }
                }
                yield new Value.Mapping(fields);
            }
            default -> throw new BadFile("error converting YAML to JSON: yaml: an alias without its anchor");
        };
    }

    /// Applies the merge key `<<` to a mapping or a sequence of mappings, in which earlier mappings take
    /// precedence. As in etcd, merged fields override the keys before `<<`, and the keys after it override them.
    private static void merge(Value value, Map<String, Value> fields) throws BadFile {
        var mappings = value instanceof Value.Sequence(var items) ? items : List.of(value);
        for (var mapping : mappings.reversed()) {
            if (!(mapping instanceof Value.Mapping(var mergedFields))) {
                throw new BadFile("error converting YAML to JSON: yaml: map merge requires map or sequence of maps as "
                        + "the value");
            }
            fields.putAll(mergedFields);
        }
    }

    private static Value scalar(ScalarNode scalar) {
        var text = scalar.getValue();
        if (scalar.getScalarStyle() != ScalarStyle.PLAIN) {
            return new Value.Text(text);
        }
        if (NULLS.contains(text)) {
            return new Value.Null();
        }
        if (TRUE.contains(text) || FALSE.contains(text)) {
            return new Value.Bool(TRUE.contains(text));
        }
        if (INTEGER_CANDIDATE.matcher(text).matches()) {
            try {
                boolean negative = text.startsWith("-");
                long magnitude = FlagValues.parseUnsigned(text.replaceFirst("^[-+]", ""));
                return new Value.Numeric((negative ? "-" : "") + Long.toUnsignedString(magnitude));
            } catch (BadLiteral _) {
                return text.matches("[-+]?[0-9]+") ? parseFloat(text) : new Value.Text(text);
            }
        }
        return FRACTION.matcher(text).matches() ? parseFloat(text) : new Value.Text(text);
    }

    /// Parses a number that is not a 64-bit integer as a floating-point value.
    private static Value parseFloat(String text) {
        var number = new BigDecimal(Double.toString(Double.parseDouble(text)));
        boolean isIntegral =
                number.stripTrailingZeros().scale() <= 0 && number.abs().compareTo(EXPONENT_THRESHOLD) < 0;
        return new Value.Numeric(isIntegral ? number.toBigInteger().toString() : number.toString());
    }
}
