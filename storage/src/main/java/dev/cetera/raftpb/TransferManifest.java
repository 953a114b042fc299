package dev.cetera.raftpb;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Describes a resumable transfer between Cetera members: a database, followed by the files of its key index, as one
/// sequence of bytes. Immutable.
///
/// ```
/// term "-" index "-" id ("," size)+        hexadecimal numbers
/// ```
///
/// @param term the term of the snapshot message
/// @param index the index of the snapshot
/// @param id a random number, which tells this image of the sender's backend from any other at that index
/// @param sizes the size of each part in bytes; the database is first
public record TransferManifest(long term, long index, long id, List<Long> sizes) {
    /// Sizes have at most 56 bits, so that their sum cannot overflow.
    private static final Pattern PATTERN =
            Pattern.compile("[0-9a-f]{1,16}-[0-9a-f]{1,16}-[0-9a-f]{1,16}(,[1-9a-f][0-9a-f]{0,13}){1,64}");

    public TransferManifest {
        sizes = List.copyOf(sizes);
    }

    /// Returns null if the text is malformed.
    public static @Nullable TransferManifest parse(String text) {
        if (!PATTERN.matcher(text).matches()) {
            return null;
        }
        var numbers = Arrays.stream(text.split("[-,]", -1))
                .map(hex -> Long.parseUnsignedLong(hex, 16))
                .toList();
        return new TransferManifest(numbers.get(0), numbers.get(1), numbers.get(2), numbers.subList(3, numbers.size()));
    }

    public String text() {
        return "%x-%x-%x,".formatted(term, index, id)
                + sizes.stream().map(Long::toHexString).collect(Collectors.joining(","));
    }

    /// Returns the size of all parts.
    public long totalBytes() {
        return partOffset(sizes.size());
    }

    /// Returns the offset at which a part begins.
    public long partOffset(int part) {
        return sizes.subList(0, part).stream().mapToLong(Long::longValue).sum();
    }
}
