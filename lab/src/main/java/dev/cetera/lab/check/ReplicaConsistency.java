package dev.cetera.lab.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.disk.Disk;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Checks that members that have applied the same entries hold the same data in every backend bucket.
///
/// Member-local data is excluded:
/// - in bucket `meta`, the consistent index, the term that later releases store with it, and the scheduled and finished
///   compactions;
/// - in bucket `key`, whatever a compaction has removed or will remove: everything at or below the compacted revision
///   except the newest change of each key that is live at that revision;
/// - in bucket `members`, the name of a member that has not published its attributes, which a member restored from a
///   snapshot never learns.
public final class ReplicaConsistency {
    private static final SortedMap<ByteString, ByteString> NO_ROWS =
            Collections.unmodifiableSortedMap(new TreeMap<>(ByteString.unsignedLexicographicalComparator()));

    /// The comparable contents of a member's backend.
    ///
    /// @param index the consistent index
    /// @param buckets the keys and values that must match; a long value is replaced by its size and checksum
    public record Digest(String member, long index, Map<Bucket, SortedMap<ByteString, ByteString>> buckets) {}

    private static final int MAX_INLINE_VALUE_BYTES = 64;

    private ReplicaConsistency() {}

    /// Returns the digest of a backend's committed state.
    public static Digest of(String member, Backend backend) throws IOException {
        try (var snapshot = backend.snapshot()) {
            return of(member, snapshot);
        }
    }

    /// Returns the digest of a database file that is not in use.
    public static Digest of(String member, Disk disk, Path file) throws IOException {
        try (var snapshot = Snapshot.of(disk, file)) {
            return of(member, snapshot);
        }
    }

    private static Digest of(String member, Snapshot snapshot) throws IOException {
        var scheduledCompaction = snapshot.get(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes());
        long compactRevision = scheduledCompaction == null ? -1 : Revision.mainOf(scheduledCompaction);
        var buckets = new EnumMap<Bucket, SortedMap<ByteString, ByteString>>(Bucket.class);
        for (var bucket : Bucket.values()) {
            if (snapshot.has(bucket)) {
                buckets.put(bucket, read(snapshot, bucket, compactRevision));
            }
        }
        return new Digest(member, snapshot.consistentIndex(), buckets);
    }

    private static SortedMap<ByteString, ByteString> read(Snapshot snapshot, Bucket bucket, long compactRevision)
            throws IOException {
        var rows = new TreeMap<ByteString, ByteString>(ByteString.unsignedLexicographicalComparator());
        var newestRows = new HashMap<ByteString, ByteString>();
        var cursor = snapshot.cursor(bucket);
        for (boolean hasEntry = cursor.first(); hasEntry; hasEntry = cursor.next()) {
            var key = cursor.key();
            var value = cursor.value();
            switch (bucket) {
                case META -> {
                    if (!isMemberLocal(key)) {
                        rows.put(ByteString.copyFrom(key), shortened(value));
                    }
                }
                case MEMBERS -> rows.put(ByteString.copyFrom(key), normalizedMember(value));
                case KEY -> {
                    var row = ByteString.copyFrom(key);
                    if (Revision.mainOf(key) <= compactRevision) {
                        var previousRow =
                                newestRows.put(KeyValue.parseFrom(value).getKey(), row);
                        if (previousRow != null) {
                            rows.remove(previousRow);
                        }
                    }
                    if (Revision.mainOf(key) > compactRevision || !Revision.isTombstone(key)) {
                        rows.put(row, shortened(value));
                    }
                }
                default -> rows.put(ByteString.copyFrom(key), shortened(value));
            }
        }
        return rows;
    }

    private static boolean isMemberLocal(byte[] metaKey) {
        return Arrays.equals(metaKey, "term".getBytes(UTF_8))
                || Arrays.stream(MetaKey.values()).anyMatch(localKey -> Arrays.equals(localKey.bytes(), metaKey));
    }

    private static ByteString normalizedMember(byte[] json) {
        try {
            var member = JsonParser.parseString(new String(json, UTF_8)).getAsJsonObject();
            if (!isPublished(member)) {
                member.remove("name");
            }
            return ByteString.copyFromUtf8(member.toString());
        } catch (JsonParseException | IllegalStateException e) {
            return ByteString.copyFrom(json); // corrupt JSON is compared as raw bytes
        }
    }

    private static boolean isPublished(JsonObject member) {
        var urls = member.get("clientURLs");
        return urls != null && urls.isJsonArray() && !urls.getAsJsonArray().isEmpty();
    }

    private static ByteString shortened(byte[] value) {
        if (value.length <= MAX_INLINE_VALUE_BYTES) {
            return ByteString.copyFrom(value);
        }
        var crc = new CRC32C();
        crc.update(value);
        return ByteString.copyFromUtf8(value.length + " bytes, CRC " + Long.toHexString(crc.getValue()));
    }

    // Comparison

    /// Compares all digests that have the same index.
    ///
    /// @return a description of the first difference, with its bucket and key
    public static Optional<String> difference(List<Digest> digests) {
        var firstByIndex = new HashMap<Long, Digest>();
        for (var digest : digests) {
            var first = firstByIndex.putIfAbsent(digest.index(), digest);
            if (first != null && !first.buckets().equals(digest.buckets())) {
                return Optional.of(difference(first, digest));
            }
        }
        return Optional.empty();
    }

    private static String difference(Digest first, Digest second) {
        for (var bucket : Bucket.values()) {
            var rows = first.buckets().getOrDefault(bucket, NO_ROWS);
            var otherRows = second.buckets().getOrDefault(bucket, NO_ROWS);
            var keys = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
            keys.addAll(rows.keySet());
            keys.addAll(otherRows.keySet());
            for (var key : keys) {
                var value = rows.get(key);
                var otherValue = otherRows.get(key);
                if (value == null || !value.equals(otherValue)) {
                    return "after entry " + first.index() + " bucket " + bucket + " differs in key " + text(bucket, key)
                            + ": " + first.member() + " has " + text(value) + ", " + second.member() + " has "
                            + text(otherValue);
                }
            }
        }
        return "after entry " + first.index() + " " + first.member() + " and " + second.member()
                + " do not have the same buckets";
    }

    private static String text(Bucket bucket, ByteString key) {
        if (bucket != Bucket.KEY) {
            return text(key);
        }
        var bytes = key.toByteArray();
        return Revision.mainOf(bytes) + "_" + Revision.subOf(bytes)
                + (Revision.isTombstone(bytes) ? " (deletion)" : "");
    }

    private static String text(@Nullable ByteString bytes) {
        return bytes == null ? "nothing" : "\"" + TextFormat.escapeBytes(bytes) + "\"";
    }
}
