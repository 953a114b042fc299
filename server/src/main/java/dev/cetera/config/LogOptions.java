package dev.cetera.config;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import dev.cetera.golang.GoStrconv;
import java.io.StringReader;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// The validated logging flags of etcd 3.4 and later. Immutable.
///
/// @param level the lowest level that is logged
/// @param outputs distinct file paths and the output names defined below; empty for the default
/// @param rotation the rotation settings of the single file output, or null
public record LogOptions(
        Format format,
        Level level,
        List<String> outputs,
        @Nullable Rotation rotation) {
    public static final String STDERR = "stderr";
    public static final String STDOUT = "stdout";
    public static final String JOURNAL = "systemd/journal";
    private static final String DEFAULT = "default";
    private static final long DEFAULT_MEGABYTES = 100;

    /// The format that the flags select.
    public enum Format {
        /// The default of the presented release.
        BY_RELEASE,
        TEXT,
        JSON,
        CONSOLE
    }

    /// The values of `--log-level`; `FATAL` also stands for `panic`.
    public enum Level {
        DEBUG,
        INFO,
        WARN,
        ERROR,
        FATAL
    }

    /// The value of `--log-rotation-config-json`.
    ///
    /// @param maxMegabytes the size of a full file, in MiB
    /// @param maxAgeDays      how long old files are retained; 0 means no limit
    /// @param maxBackups   how many old files are retained; 0 means no limit
    /// @param localTime whether the names of old files have local time instead of UTC
    public record Rotation(long maxMegabytes, long maxAgeDays, long maxBackups, boolean localTime, boolean compress) {}

    /// Reads the flags.
    ///
    /// @throws IllegalArgumentException with etcd's message, if they are invalid
    public static LogOptions of(Settings settings) {
        var outputs = settings.get(MemberSetting.LOG_OUTPUTS).stream()
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .distinct()
                .toList();
        if (outputs.size() > 1 && outputs.contains(DEFAULT)) {
            throw new IllegalArgumentException("multi logoutput for \"default\" is not supported yet");
        }
        Rotation rotation = null;
        if (settings.get(MemberSetting.ENABLE_LOG_ROTATION)) {
            var builtInOutputs = List.of(DEFAULT, STDERR, STDOUT, JOURNAL);
            if (outputs.stream().filter(name -> !builtInOutputs.contains(name)).count() != 1) {
                throw new IllegalArgumentException(
                        "--log-outputs requires a single file path when --log-rotate-config-json is defined");
            }
            rotation = rotation(settings.get(MemberSetting.LOG_ROTATION_CONFIG_JSON));
        }
        return new LogOptions(
                format(settings),
                level(settings.get(MemberSetting.LOG_LEVEL)),
                outputs.contains(DEFAULT) ? List.of() : outputs,
                rotation);
    }

    private static Format format(Settings settings) {
        var name = settings.get(MemberSetting.LOG_FORMAT);
        var structuredFormat = switch (name) {
            case "json", "" -> Format.JSON;
            case "console" -> Format.CONSOLE;
            default ->
                throw new IllegalArgumentException("unknown log format: " + name + ", supported values json, console");
        };
        var logger = settings.get(MemberSetting.LOGGER);
        return switch (logger) {
            case "zap" -> structuredFormat;
            case "capnslog" -> Format.TEXT;
            case "" -> settings.isSet(MemberSetting.LOG_FORMAT) ? structuredFormat : Format.BY_RELEASE;
            default ->
                throw new IllegalArgumentException(
                        "unknown logger option " + GoStrconv.quote(logger) + ", expected zap or capnslog");
        };
    }

    private static Level level(String name) {
        return switch (name.toLowerCase(Locale.ROOT)) {
            case "debug" -> Level.DEBUG;
            case "info", "" -> Level.INFO;
            case "warn", "warning" -> Level.WARN;
            case "error" -> Level.ERROR;
            case "dpanic", "panic", "fatal" -> Level.FATAL;
            default ->
                throw new IllegalArgumentException("--log-level: unrecognized level: " + GoStrconv.quote(name)
                        + ", expected debug, info, warn, error, panic or fatal");
        };
    }

    private static Rotation rotation(String json) {
        var reader = new JsonReader(new StringReader(json));
        reader.setStrictness(Strictness.STRICT);
        JsonElement parsed;
        try {
            parsed = JsonParser.parseReader(reader);
        } catch (JsonParseException e) {
            throw new IllegalArgumentException(
                    "improperly formatted log rotation config: " + GoStrconv.quote(json) + " is not JSON", e);
        }
        if (!(parsed instanceof JsonObject object)) {
            throw new IllegalArgumentException("invalid log rotation config: expected a JSON object");
        }
        var fields = new JsonObject();
        object.asMap().forEach((key, value) -> {
            if (!value.isJsonNull()) {
                fields.add(key.toLowerCase(Locale.ROOT), value);
            }
        });
        long megabytes = numberField(fields, "maxsize");
        return new Rotation(
                megabytes == 0 ? DEFAULT_MEGABYTES : megabytes,
                numberField(fields, "maxage"),
                numberField(fields, "maxbackups"),
                boolField(fields, "localtime"),
                boolField(fields, "compress"));
    }

    private static long numberField(JsonObject fields, String key) {
        var value = fields.get(key);
        if (value != null && !value.toString().matches("[0-9]{1,9}")) {
            throw invalidField(key, value, "a whole number from 0 to 999999999");
        }
        return value == null ? 0 : value.getAsLong();
    }

    private static boolean boolField(JsonObject fields, String key) {
        var value = fields.get(key);
        if (value != null && !(value instanceof JsonPrimitive primitive && primitive.isBoolean())) {
            throw invalidField(key, value, "true or false");
        }
        return value != null && value.getAsBoolean();
    }

    private static IllegalArgumentException invalidField(String key, JsonElement value, String expected) {
        return new IllegalArgumentException(
                "invalid log rotation config: " + key + " is " + value + ", expected " + expected);
    }
}
