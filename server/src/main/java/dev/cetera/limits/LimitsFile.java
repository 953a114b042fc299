package dev.cetera.limits;

import com.google.protobuf.ByteString;
import dev.cetera.endpoint.Hosts;
import dev.cetera.golang.GoStrconv;
import dev.cetera.logs.Log;
import dev.cetera.text.TextFiles;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/// Reads the limits file. It works on YAML's events, which have line numbers and need no recursion. An instance is
/// confined to one call of [#parse].
public final class LimitsFile {
    private static final int MAX_FILE_BYTES = 1 << 20;
    private static final int MAX_LIMITS = 256;
    private static final List<String> SELECTORS = List.of("prefix", "user", "address");
    private static final List<String> LIMIT_FIELDS =
            Stream.of(Limit.Kind.values()).map(kind -> kind.field).toList();
    private static final Pattern COUNT = Pattern.compile("[0-9]{1,18}");
    private static final Pattern SIZE = Pattern.compile("([0-9]{1,18}(?:\\.[0-9]{1,9})?) ?(?:([kKMGT])(i?))?B?");
    private static final Pattern PASTED = Pattern.compile("^[\u2018-\u201f]|[\u00a0\u202f\u200b\u2060\ufeff]");

    private final Iterator<Event> events;
    private final List<Limit> limits = new ArrayList<>();

    private LimitsFile(String text) {
        this.events =
                new Parse(LoadSettings.builder().build()).parseString(text).iterator();
    }

    /// Reads and parses the file.
    ///
    /// @throws IOException with a message that names the file, and the line and reason if it is invalid
    public static List<Limit> load(Path path) throws IOException {
        return parse(path, read(path));
    }

    static String read(Path path) throws IOException {
        if (!Files.isRegularFile(path)) {
            throw invalid(path, Files.exists(path) ? "not a regular file" : "no such file");
        }
        try (var in = Files.newInputStream(path)) {
            var bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            if (bytes.length > MAX_FILE_BYTES) {
                throw invalid(path, "larger than 1 MiB");
            }
            return TextFiles.decode(bytes);
        } catch (CharacterCodingException _) {
            throw invalid(path, "it " + TextFiles.NOT_TEXT);
        } catch (AccessDeniedException _) {
            throw invalid(path, "permission denied");
        }
    }

    static List<Limit> parse(Path path, String text) throws IOException {
        try {
            return new LimitsFile(text).parseDocument();
        } catch (MarkedYamlEngineException e) {
            var line = e.getProblemMark().map(mark -> "line " + (mark.getLine() + 1) + ": ");
            throw invalid(path, line.orElse("") + Log.sanitize(e.getProblem()));
        } catch (YamlEngineException | NumberFormatException e) { // the latter for a truncated escape sequence
            throw invalid(path, Log.sanitize(String.valueOf(e.getMessage())));
        } catch (InvalidException e) {
            throw invalid(path, String.valueOf(e.getMessage()));
        }
    }

    private static IOException invalid(Path path, String reason) {
        return new IOException("--limits-file " + path + ": " + reason);
    }

    private static final class InvalidException extends Exception {
        private static final long serialVersionUID = 1;

        InvalidException(Event event, String reason) {
            super("line " + event.getStartMark().map(mark -> mark.getLine() + 1).orElse(1) + ": " + reason);
        }
    }

    /// An empty file is invalid, because an editor may have truncated it just before it writes the new contents.
    private List<Limit> parseDocument() throws InvalidException {
        var topLevelError = "expected 'limits:' and a list; 'limits: []' sets no limits";
        for (var id : List.of(Event.ID.StreamStart, Event.ID.DocumentStart, Event.ID.MappingStart)) {
            require(events.next(), id, topLevelError);
        }
        var key = events.next();
        if (!(key instanceof ScalarEvent scalar && scalar.getValue().equals("limits"))) {
            throw new InvalidException(key, topLevelError);
        }
        require(events.next(), Event.ID.SequenceStart, topLevelError);
        for (var item = events.next(); item.getEventId() != Event.ID.SequenceEnd; item = events.next()) {
            require(item, Event.ID.MappingStart, "expected an entry such as '- prefix: /a/'");
            addEntry(item, parseFields());
        }
        for (var id : List.of(Event.ID.MappingEnd, Event.ID.DocumentEnd, Event.ID.StreamEnd)) {
            require(events.next(), id, "expected nothing after the list of limits");
        }
        return List.copyOf(limits);
    }

    private static void require(Event event, Event.ID id, String reason) throws InvalidException {
        if (event.getEventId() != id) {
            throw new InvalidException(event, reason);
        }
    }

    private Map<String, ScalarEvent> parseFields() throws InvalidException {
        var fields = new LinkedHashMap<String, ScalarEvent>();
        for (var key = events.next(); key.getEventId() != Event.ID.MappingEnd; key = events.next()) {
            var name = key instanceof ScalarEvent scalar ? scalar.getValue() : "";
            if (!SELECTORS.contains(name) && !LIMIT_FIELDS.contains(name)) {
                throw new InvalidException(
                        key,
                        "unknown field " + quote(name) + ", expected one of " + String.join(", ", SELECTORS) + ", "
                                + String.join(", ", LIMIT_FIELDS));
            }
            if (!(events.next() instanceof ScalarEvent value)
                    || (value.getValue().isEmpty() && (value.isPlain() || !name.equals("prefix")))) {
                throw new InvalidException(key, name + " needs a single value");
            }
            if (fields.put(name, value) != null) {
                throw new InvalidException(key, name + " is given twice");
            }
        }
        return fields;
    }

    private void addEntry(Event entry, Map<String, ScalarEvent> fields) throws InvalidException {
        if (SELECTORS.stream().noneMatch(fields::containsKey)) {
            throw new InvalidException(entry, "the entry needs one of " + String.join(", ", SELECTORS));
        }
        if (LIMIT_FIELDS.stream().noneMatch(fields::containsKey)) {
            throw new InvalidException(entry, "the entry needs one of " + String.join(", ", LIMIT_FIELDS));
        }
        var scope = new Limit.Scope(
                ByteString.copyFromUtf8(name(fields.get("prefix"))),
                name(fields.get("user")),
                parseAddress(fields.get("address")));
        for (var kind : Limit.Kind.values()) {
            var value = fields.get(kind.field);
            if (value != null) {
                add(value, new Limit(scope, kind, parseMaximum(kind, value), value.getValue()));
            }
        }
    }

    private void add(Event event, Limit limit) throws InvalidException {
        var scope = limit.scope();
        if (limit.kind().isQuota()
                && !(scope.user().isEmpty() && scope.address().isEmpty())) {
            throw new InvalidException(
                    event, limit.kind().field + " applies only to a prefix, because keys have no owner");
        }
        if (limits.stream()
                .anyMatch(other -> other.kind() == limit.kind() && other.scope().equals(scope))) {
            throw new InvalidException(event, "an earlier entry already sets this " + limit.kind().field);
        }
        if (limits.size() == MAX_LIMITS) {
            throw new InvalidException(event, "more than " + MAX_LIMITS + " limits");
        }
        limits.add(limit);
    }

    /// Refuses what a web page or a word processor adds to a name, with which the entry would match nothing.
    private static String name(@Nullable ScalarEvent value) throws InvalidException {
        if (value == null) {
            return "";
        }
        if (!value.isDQuoted() && PASTED.matcher(value.getValue()).find()) {
            throw new InvalidException(
                    value,
                    "the name has a typographic quote, a no-break space or an invisible character; remove it, or"
                            + " put the name in straight double quotes to keep it");
        }
        return value.getValue();
    }

    private static String parseAddress(@Nullable ScalarEvent value) throws InvalidException {
        if (value == null) {
            return "";
        }
        var address = Hosts.parseAddress(value.getValue());
        if (address == null) {
            throw new InvalidException(value, "address is " + quote(value.getValue()) + ", expected an IP address");
        }
        return NetUtil.toAddressString(address);
    }

    private static long parseMaximum(Limit.Kind kind, ScalarEvent value) throws InvalidException {
        var text = value.getValue();
        var size = SIZE.matcher(text);
        if (COUNT.matcher(text).matches()) {
            return Long.parseLong(text);
        }
        // A fraction needs a unit, because 1.000 may mean a thousand.
        if (kind.countsBytes() && size.matches() && (size.group(2) != null || !text.contains("."))) {
            var unit = size.group(2) == null
                    ? BigDecimal.ONE
                    : BigDecimal.valueOf(size.group(3).isEmpty() ? 1000 : 1024)
                            .pow(1
                                    + "KMGT"
                                            .indexOf(Character.toUpperCase(
                                                    size.group(2).charAt(0))));
            return new BigDecimal(size.group(1))
                    .multiply(unit)
                    .min(BigDecimal.valueOf(Long.MAX_VALUE / 2))
                    .longValue();
        }
        throw new InvalidException(
                value,
                kind.field + " is " + quote(text) + ", expected "
                        + (kind.countsBytes() ? "a size such as 200MiB" : "a whole number"));
    }

    private static String quote(String text) {
        return GoStrconv.quote(Log.sanitize(text));
    }
}
