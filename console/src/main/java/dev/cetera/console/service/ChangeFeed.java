package dev.cetera.console.service;

import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.Watch;
import dev.cetera.client.WatchEvent;
import dev.cetera.client.WatchIterator;
import dev.cetera.client.WatchOption;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.value.ByteText;
import dev.cetera.console.value.DecodedValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Streams the changes under a prefix to one page, with the prefixes that change most.
///
/// Every event is counted, but an update carries only the latest ones, so a busy cluster cannot overload the page.
/// Nothing of a secret's value is sent. Confined to the thread of its request.
public final class ChangeFeed {
    private static final Duration UPDATE_INTERVAL = Duration.ofMillis(300);
    private static final int EVENTS_PER_UPDATE = 100;
    private static final int PREVIEW_BYTES = 160;
    private static final int MAX_WATCHES = 64;
    private static final int MAX_PREFIXES = 2000;
    private static final int REPORTED_PREFIXES = 12;
    /// The depth, below the watched prefix, of the folders by which changes are counted.
    private static final int PREFIX_DEPTH = 3;

    private final KV kv;
    private final Watch watch;
    private final BooleanSupplier connected;
    private final Key prefix;
    private final ArrayDeque<Change> latestChanges = new ArrayDeque<>();
    private final Map<Key, Long> counts = new HashMap<>();
    private long total;

    /// The type of a change.
    public enum Type {
        CREATE,
        UPDATE,
        DELETE
    }

    /// A watch event.
    ///
    /// @param number its position in the stream, starting at 1
    /// @param preview the Kubernetes kind or the start of the value; null for a secret
    public record Change(
            long number,
            Type type,
            String key,
            long revision,
            int size,
            @Nullable String preview) {}

    /// The number of changes under a prefix.
    public record Activity(String prefix, long changes) {}

    /// The latest changes since the previous update, and the counts since the stream began.
    ///
    /// @param hasQuorum whether the cluster serves linearizable reads in time
    public record Update(
            List<Change> changes, long total, List<Activity> busiest, boolean connected, boolean hasQuorum) {}

    public ChangeFeed(KV kv, Watch watch, BooleanSupplier connected, Key prefix) {
        this.kv = kv;
        this.watch = watch;
        this.connected = connected;
        this.prefix = prefix;
    }

    /// Sends updates until the sink or a watch fails. Every change in `scope` after the first update is counted.
    public void stream(KeyScope scope, Sink sink) throws IOException {
        var ranges = scope.require(prefix);
        if (ranges.size() > MAX_WATCHES) {
            throw new ConsoleException(
                    Reason.TOO_LARGE,
                    "the prefix covers more than " + MAX_WATCHES + " readable ranges; enter a longer prefix");
        }
        // A read fails within the timeout if the cluster is down; opening a watch would block indefinitely.
        long revision = new KeyTree(kv, scope).count(prefix, 0).revision();
        var quorum = new QuorumProbe(kv, ranges.getFirst());
        var watches = new ArrayList<WatchIterator>();
        try {
            for (var range : ranges) {
                watches.add(watch.begin(range, WatchOption.DEFAULTS.withStartRevision(revision + 1)));
            }
            while (true) {
                sink.send(takeUpdate(quorum.poll()));
                for (var events : watches) {
                    collect(events, UPDATE_INTERVAL.dividedBy(watches.size()));
                }
            }
        } finally {
            watches.forEach(WatchIterator::close);
        }
    }

    private void collect(WatchIterator events, Duration duration) {
        long deadlineNanos = System.nanoTime() + duration.toNanos();
        for (long remainingNanos = duration.toNanos();
                remainingNanos > 0;
                remainingNanos = deadlineNanos - System.nanoTime()) {
            events.poll(Duration.ofNanos(remainingNanos)).ifPresent(batch -> add(batch.events()));
        }
    }

    private void add(List<WatchEvent> events) {
        for (int i = 0; i < events.size(); i++) {
            total++;
            count(events.get(i).key());
            if (events.size() - i <= EVENTS_PER_UPDATE) {
                if (latestChanges.size() == EVENTS_PER_UPDATE) {
                    latestChanges.removeFirst();
                }
                latestChanges.add(toChange(events.get(i)));
            }
        }
    }

    private Change toChange(WatchEvent event) {
        var type = !event.isPut() ? Type.DELETE : event.isCreate() ? Type.CREATE : Type.UPDATE;
        var value = event.kv().value();
        String preview = null;
        if (!Values.isSecret(event.key())) {
            var previewBytes = new byte[Math.min(value.length(), PREVIEW_BYTES)];
            value.buffer().get(previewBytes);
            preview = DecodedValue.summary(previewBytes);
        }
        return new Change(total, type, ByteText.of(event.key()), event.revision(), value.length(), preview);
    }

    private void count(Key key) {
        var folder = prefix;
        for (int depth = 0; depth < PREFIX_DEPTH; depth++) {
            var subfolder = RangeCursor.truncateAfterSlash(key, folder.length());
            if (depth == 0 || RangeCursor.endsWithSlash(subfolder)) {
                folder = subfolder;
            }
        }
        counts.merge(folder, 1L, Long::sum);
        if (counts.size() > MAX_PREFIXES) {
            var retained = busiest(MAX_PREFIXES / 2).stream()
                    .map(entry -> Map.entry(entry.getKey(), entry.getValue()))
                    .toList();
            counts.clear();
            retained.forEach(entry -> counts.put(entry.getKey(), entry.getValue()));
        }
    }

    private List<Map.Entry<Key, Long>> busiest(int limit) {
        return counts.entrySet().stream()
                .sorted(Map.Entry.<Key, Long>comparingByValue().reversed().thenComparing(Map.Entry.comparingByKey()))
                .limit(limit)
                .toList();
    }

    private Update takeUpdate(boolean hasQuorum) {
        var changes = latestChanges.stream()
                .sorted(Comparator.comparingLong(Change::revision))
                .toList();
        latestChanges.clear();
        var busiest = busiest(REPORTED_PREFIXES).stream()
                .map(entry -> new Activity(ByteText.of(entry.getKey()), entry.getValue()))
                .toList();
        return new Update(changes, total, busiest, connected.getAsBoolean(), hasQuorum);
    }
}
