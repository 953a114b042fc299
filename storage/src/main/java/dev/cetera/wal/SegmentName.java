package dev.cetera.wal;

import dev.cetera.disk.Disk;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The name of a segment file: its sequence number and the raft index of its first new entry.
record SegmentName(long sequence, long index) {
    static final String NOT_FOUND = "wal: file not found";

    /// The directory at the root of every new ext4 volume.
    static final String LOST_AND_FOUND = "lost+found";

    private static final Pattern PATTERN = Pattern.compile("([0-9a-f]{16})-([0-9a-f]{16})\\.wal");

    @Override
    public String toString() {
        return "%016x-%016x.wal".formatted(sequence, index);
    }

    static @Nullable SegmentName parse(String name) {
        var match = PATTERN.matcher(name);
        if (!match.matches()) {
            return null;
        }
        return new SegmentName(Long.parseUnsignedLong(match.group(1), 16), Long.parseUnsignedLong(match.group(2), 16));
    }

    /// Returns all segments in a directory, oldest first. Fails if there are none.
    static List<SegmentName> list(Disk disk, Path dir, RepairLogger log) throws IOException {
        var segments = new ArrayList<SegmentName>();
        for (var name : disk.list(dir)) {
            var segment = parse(name);
            if (segment != null) {
                segments.add(segment);
            } else if (!name.endsWith(".tmp") && !name.equals(LOST_AND_FOUND)) {
                log.log(Level.WARNING, "ignored file " + name + " in wal");
            }
        }
        if (segments.isEmpty()) {
            throw new IOException(NOT_FOUND);
        }
        return segments;
    }

    /// Returns the segments needed to read the entries after `index`, starting with the last one whose index is at
    /// most `index`. Their sequence numbers must be consecutive, except that any number may follow 0, as in etcd.
    static List<SegmentName> neededFrom(long index, List<SegmentName> segments) throws IOException {
        int first = segments.size() - 1;
        while (first >= 0 && Long.compareUnsigned(segments.get(first).index, index) > 0) {
            first--;
        }
        if (first < 0) {
            throw new IOException(NOT_FOUND);
        }
        for (int i = first + 1; i < segments.size(); i++) {
            long previous = segments.get(i - 1).sequence;
            if (previous != 0 && segments.get(i).sequence != previous + 1) {
                throw new IOException(NOT_FOUND);
            }
        }
        return segments.subList(first, segments.size());
    }
}
