package dev.cetera.ctl.past;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.past.SpaceReport.Usage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;

/// Computes a [SpaceReport]. It sorts the sizes of all versions by key, so that the sums of a key or prefix are final
/// when the next one begins. The result is exact, and the heap holds only the rows to report. Confined to one thread.
public final class SpaceCounter {
    /// The stored size of a deletion, which takes the space of its key.
    private static final int DELETION = -1;

    private final KeyPrefix rule;
    private final Sums total;
    private final Leaders prefixes;
    private final Leaders keys;

    /// The prefixes of the current key that have been counted, shortest first. Later keys may have them again.
    private final List<Sums> openPrefixes = new ArrayList<>();

    private Sums current = new Sums(new byte[0]);
    private long prefixCount;

    private SpaceCounter(byte[] prefix, int depth, int rows) {
        this.rule = new KeyPrefix(prefix.length, depth);
        this.total = new Sums(prefix);
        this.prefixes = new Leaders(rows, sums -> sums.liveBytes + sums.historyBytes);
        this.keys = new Leaders(rows, sums -> sums.historyBytes);
    }

    /// Examines the keys with a prefix.
    ///
    /// @param depth the number of segments after `prefix` by which keys are grouped
    /// @param rows the number of prefixes and of keys to report
    /// @param scratch a directory for a temporary file, of the size of the keys of all versions
    public static SpaceReport count(StoredHistory history, ByteString prefix, int depth, int rows, Path scratch)
            throws IOException {
        var counter = new SpaceCounter(prefix.toByteArray(), depth, rows);
        try (var sorter = new KeySorter(scratch)) {
            var size = ByteBuffer.allocate(Integer.BYTES);
            history.forEachChange((_, isDeletion, record) -> {
                var key = record.key();
                if (counter.total.isPrefixOf(key)) {
                    size.putInt(0, isDeletion ? DELETION : (int) record.contentBytes());
                    sorter.add(key, size.array());
                }
            });
            sorter.forEach(
                    (key, payload) -> counter.add(key, size.put(0, payload).getInt(0)));
        }
        counter.endKey();
        counter.closePrefixesOutside(new byte[0]);
        return new SpaceReport(
                history.revision(),
                history.compactRevision(),
                history.fileBytes(),
                counter.total.toUsage(),
                counter.prefixCount,
                counter.prefixes.toList(),
                counter.keys.toList());
    }

    /// Adds the next version, which turns the previous one of its key into history.
    private void add(byte[] key, int bytes) {
        if (!Arrays.equals(key, current.name)) {
            endKey();
            current = new Sums(key);
        }
        boolean isDeletion = bytes == DELETION;
        current.historyVersions += current.liveKeys + (isDeletion ? 1 : 0);
        current.historyBytes += current.liveBytes + (isDeletion ? key.length : 0);
        current.liveKeys = isDeletion ? 0 : 1;
        current.liveBytes = isDeletion ? 0 : bytes;
    }

    private void endKey() {
        if (current.name.length > 0) {
            total.add(current);
            keys.offer(current);
            closePrefixesOutside(current.name);
            prefixOf(current.name).add(current);
        }
    }

    private void closePrefixesOutside(byte[] key) {
        while (!openPrefixes.isEmpty() && !openPrefixes.getLast().isPrefixOf(key)) {
            prefixes.offer(openPrefixes.removeLast());
            prefixCount++;
        }
    }

    private Sums prefixOf(byte[] key) {
        int length = rule.lengthIn(key);
        int index = 0;
        while (index < openPrefixes.size() && openPrefixes.get(index).name.length < length) {
            index++;
        }
        if (index == openPrefixes.size() || openPrefixes.get(index).name.length > length) {
            openPrefixes.add(index, new Sums(Arrays.copyOf(key, length)));
        }
        return openPrefixes.get(index);
    }

    /// A [Usage] while it is counted.
    private static final class Sums {
        private final byte[] name;
        private long liveKeys;
        private long liveBytes;
        private long historyVersions;
        private long historyBytes;

        Sums(byte[] name) {
            this.name = name;
        }

        boolean isPrefixOf(byte[] key) {
            return key.length >= name.length && Arrays.equals(name, 0, name.length, key, 0, name.length);
        }

        void add(Sums other) {
            liveKeys += other.liveKeys;
            liveBytes += other.liveBytes;
            historyVersions += other.historyVersions;
            historyBytes += other.historyBytes;
        }

        Usage toUsage() {
            return new Usage(ByteString.copyFrom(name), liveKeys, liveBytes, historyVersions, historyBytes);
        }
    }

    /// The sums with the highest positive weights, highest first. Among equal ones, the first to be offered wins.
    private static final class Leaders {
        private final int capacity;
        private final ToLongFunction<Sums> weight;
        private final List<Sums> leaders = new ArrayList<>();

        Leaders(int capacity, ToLongFunction<Sums> weight) {
            this.capacity = capacity;
            this.weight = weight;
        }

        void offer(Sums sums) {
            long value = weight.applyAsLong(sums);
            int index = leaders.size();
            while (index > 0 && weight.applyAsLong(leaders.get(index - 1)) < value) {
                index--;
            }
            if (value > 0 && index < capacity) {
                leaders.add(index, sums);
                if (leaders.size() > capacity) {
                    leaders.removeLast();
                }
            }
        }

        List<Usage> toList() {
            return leaders.stream().map(Sums::toUsage).toList();
        }
    }
}
