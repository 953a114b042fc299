package dev.cetera.recovery;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.cetera.disk.Disk;
import dev.cetera.disk.MemberOwner;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/// The files in a member's directory through which an operator requests a recovery. Write access to that directory is
/// therefore the only credential. Immutable.
///
/// The command writes `recovery-request`, and the member writes all other files.
public record RecoveryFiles(Path memberDir) {
    public static final String REQUEST = "recovery-request";

    /// Exists from the member's decision until the recovery is durable.
    public static final String ACCEPTED = "recovery";

    /// Written before [#ACCEPTED] is deleted: a JSON object whose [#FAILURE] is empty if the plan was carried out.
    public static final String RESULT = "recovery-result";

    /// Exists while a member that has lost its data has yet to catch up.
    public static final String LOST_LOG = "lost-log";

    /// Exists while a member counts as diverged from the majority.
    public static final String DIVERGED = "diverged";

    /// A JSON object of a member that began its cluster alone. Its [#REFUSAL] is not empty if that is a second
    /// cluster.
    public static final String SOLE_START = "sole-start";

    public static final String REFUSAL = "refusal";
    public static final String FAILURE = "failure";

    /// A snapshot of a volume cannot be told from the original, so a request also expires.
    public static final Duration REQUEST_VALIDITY = Duration.ofHours(1);

    private static final String RESPONSE = "recovery-response";
    private static final String SETTINGS = "recovery-settings";
    private static final String FILE_IDENTITY = "fileIdentity";

    /// A request to the member.
    ///
    /// @param time when it was made, which also identifies it
    /// @param execute false to get only the plan
    /// @param isDefaultBump whether the operator has left the bump to the plan
    public record Request(Instant time, boolean execute, long revisionBump, boolean isDefaultBump) {
        public Request(Instant time, boolean execute, long revisionBump) {
            this(time, execute, revisionBump, false);
        }
    }

    /// The texts of a [RecoveryPlan].
    public record Response(String plan, String refusal) {}

    /// What a plan needs of a member's flags while it is stopped. The paths are absolute. Each value may be empty.
    ///
    /// @param peerUrls those that it advertised at its last start
    public record Settings(
            String walDir, String clusterCa, String peerCertificate, String peerKey, List<String> peerUrls) {
        public static final Settings NONE = new Settings("", "", "", "");

        public Settings {
            peerUrls = List.copyOf(peerUrls);
        }

        public Settings(String walDir, String clusterCa, String peerCertificate, String peerKey) {
            this(walDir, clusterCa, peerCertificate, peerKey, List.of());
        }

        public Settings withPeerUrls(List<String> urls) {
            return new Settings(walDir, clusterCa, peerCertificate, peerKey, urls);
        }
    }

    public void writeRequest(Request request) throws IOException {
        write(
                REQUEST,
                Map.of(
                        "time",
                        request.time,
                        "execute",
                        request.execute,
                        "revisionBump",
                        request.revisionBump,
                        "isDefaultBump",
                        request.isDefaultBump));
    }

    /// Returns the request, or null if there is none.
    ///
    /// @throws IOException if it is malformed, has expired, or was copied
    public @Nullable Request readRequest(Instant now) throws IOException {
        var values = read(REQUEST);
        if (values.isEmpty()) {
            return null;
        }
        if (!identity(memberDir.resolve(REQUEST)).equals(values.getProperty(FILE_IDENTITY))) {
            throw new IOException("it was copied from another directory");
        }
        try {
            var time = Instant.parse(values.getProperty("time", ""));
            if (Duration.between(time, now).abs().compareTo(REQUEST_VALIDITY) > 0) {
                throw new IOException("it was made at " + time + ", and has expired");
            }
            return new Request(
                    time,
                    Boolean.parseBoolean(values.getProperty("execute")),
                    Long.parseLong(values.getProperty("revisionBump", "")),
                    Boolean.parseBoolean(values.getProperty("isDefaultBump")));
        } catch (DateTimeException | NumberFormatException e) {
            throw new IOException("it is malformed", e);
        }
    }

    public void deleteRequest() throws IOException {
        if (Files.deleteIfExists(memberDir.resolve(REQUEST))) {
            syncDirectory();
        }
    }

    public void writeResponse(Request request, Response response) throws IOException {
        write(RESPONSE, Map.of("time", request.time, "plan", response.plan, "refusal", response.refusal));
    }

    /// Returns and deletes the response to a request, or returns null if there is none yet.
    public @Nullable Response takeResponse(Request request) throws IOException {
        var values = read(RESPONSE);
        if (!request.time.toString().equals(values.getProperty("time"))) {
            return null;
        }
        Files.deleteIfExists(memberDir.resolve(RESPONSE));
        return new Response(values.getProperty("plan", ""), values.getProperty("refusal", ""));
    }

    public boolean isInProgress() {
        return Files.exists(memberDir.resolve(ACCEPTED));
    }

    /// Returns why the last accepted plan was not carried out, or an empty string if all its effects are durable.
    public String readFailure() throws IOException {
        var file = memberDir.resolve(RESULT);
        return parseFailure(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
    }

    /// Like [#readFailure], for the contents of [#RESULT].
    public static String parseFailure(byte[] contents) {
        try {
            if (JsonParser.parseString(new String(contents, StandardCharsets.UTF_8)) instanceof JsonObject result
                    && result.get(FAILURE) instanceof JsonPrimitive failure) {
                return failure.getAsString();
            }
        } catch (JsonParseException _) {
            // Reported below.
        }
        return "the member has recorded no result; see its log";
    }

    public Settings readSettings() throws IOException {
        var values = read(SETTINGS);
        var peerUrls = values.getProperty("peerUrls", "");
        return new Settings(
                values.getProperty("walDir", ""),
                values.getProperty("clusterCa", ""),
                values.getProperty("peerCertificate", ""),
                values.getProperty("peerKey", ""),
                peerUrls.isEmpty() ? List.of() : List.of(peerUrls.split(",", -1)));
    }

    /// Stores the settings if they have changed.
    public void writeSettings(Settings settings) throws IOException {
        if (!settings.equals(readSettings())) {
            write(
                    SETTINGS,
                    Map.of(
                            "walDir",
                            settings.walDir,
                            "clusterCa",
                            settings.clusterCa,
                            "peerCertificate",
                            settings.peerCertificate,
                            "peerKey",
                            settings.peerKey,
                            "peerUrls",
                            String.join(",", settings.peerUrls)));
        }
    }

    /// Returns no values if the file is missing or malformed.
    private Properties read(String name) throws IOException {
        var values = new Properties();
        if (Files.exists(memberDir.resolve(name))) {
            try (var in = Files.newInputStream(memberDir.resolve(name))) {
                values.load(in);
            } catch (NoSuchFileException | IllegalArgumentException _) {
                values.clear();
            }
        }
        return values;
    }

    /// Replaces a file atomically and durably.
    private void write(String name, Map<String, Object> contents) throws IOException {
        var temporary = Files.createTempFile(memberDir, name, ".tmp");
        try {
            var values = new Properties();
            contents.forEach((key, value) -> values.setProperty(key, value.toString()));
            values.setProperty(FILE_IDENTITY, identity(temporary));
            var created = Files.getLastModifiedTime(temporary);
            try (var channel = FileChannel.open(temporary, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
                values.store(Channels.newOutputStream(channel), null);
                var attributes =
                        Files.getFileAttributeView(temporary, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
                if (name.equals(REQUEST) && attributes != null) {
                    // A file system without creation times reports this time instead.
                    attributes.setTimes(created, null, null);
                    // The operator may be another user than the member.
                    attributes.setPermissions(PosixFilePermissions.fromString("rw-r--r--"));
                }
                MemberOwner.of(memberDir).assignTo(temporary);
                channel.force(true);
            }
            Files.move(temporary, memberDir.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
        syncDirectory();
    }

    /// Returns what a rename or a new mount keeps, and a copy does not: the inode and the creation time.
    private static String identity(Path file) throws IOException {
        boolean hasInodes = file.getFileSystem().supportedFileAttributeViews().contains("unix");
        return (hasInodes ? Files.getAttribute(file, "unix:ino") : "") + "/"
                + Files.readAttributes(file, BasicFileAttributes.class)
                        .creationTime()
                        .toMillis();
    }

    private void syncDirectory() throws IOException {
        Disk.real().syncDirectory(memberDir);
    }
}
