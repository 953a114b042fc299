package dev.cetera.ctl.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.ctl.backup.revert.LivePrefix;
import dev.cetera.ctl.backup.revert.Step;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The changes that turn the keys of a cluster, or of another file, into those of a [KeyFile]. A key with a lease is
/// never part of them. Confined to one thread.
public final class ImportPlan implements Closeable {
    /// Whether keys that the file lacks are deleted.
    public enum Extra {
        KEEP,
        PRUNE
    }

    private interface Keys {
        void forEach(LivePrefix.Visitor visitor) throws IOException;
    }

    private final KeyFile file;
    private final Extra extra;
    private final long revision;
    private final Changes changes;
    private final Map<Step.Action, Long> counts = new EnumMap<>(Step.Action.class);
    private long newBytes;
    private long oldBytes;
    private long leased;
    private long kept;
    private @Nullable ByteString leasedConflict;
    private @Nullable ByteString laterWrite;

    private ImportPlan(KeyFile file, Extra extra, long revision, Path scratch) {
        this.file = file;
        this.extra = extra;
        this.revision = revision;
        this.changes = new Changes(scratch);
    }

    /// Compares a file with a cluster at a revision.
    ///
    /// @param onKey runs for each key that is read
    public static ImportPlan of(
            LivePrefix cluster, long revision, KeyFile file, Extra extra, Path scratch, Runnable onKey)
            throws IOException {
        Keys live = visitor -> cluster.scan(revision, keyValue -> {
            onKey.run();
            visitor.accept(keyValue);
        });
        return new ImportPlan(file, extra, revision, scratch).merge(live, _ -> true);
    }

    /// Compares two files. A key that only one has is no difference if the other would have omitted it.
    public static ImportPlan between(KeyFile base, KeyFile file, Path scratch) throws IOException {
        return new ImportPlan(file, Extra.PRUNE, 0, scratch).merge(base::forEachKey, base::wouldInclude);
    }

    private ImportPlan merge(Keys base, Predicate<ByteString> isKnownAbsent) throws IOException {
        Changes.Visitor create = entry -> {
            if (entry.after() == null) {
                return;
            }
            if (isKnownAbsent.test(entry.key())) {
                add(new Change(entry.key(), null, entry.after(), 0), entry);
            } else {
                kept++;
            }
        };
        try {
            var entries = file.entries().cursor();
            base.forEach(existing -> compare(existing, entries.seek(existing.getKey(), create)));
            var _ = entries.seek(null, create);
            return this;
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private void compare(KeyValue existing, @Nullable Change entry) throws IOException {
        var key = existing.getKey();
        var wanted = entry == null ? null : entry.after();
        if (existing.getLease() != 0) {
            leased++;
            if (entry != null && !existing.getValue().equals(wanted) && leasedConflict == null) {
                leasedConflict = key;
            }
        } else if (entry == null && (extra == Extra.KEEP || !file.wouldInclude(key))) {
            kept++;
        } else if (!existing.getValue().equals(wanted)) {
            add(new Change(key, existing.getValue(), wanted, existing.getModRevision()), entry);
        }
    }

    private void add(Change change, @Nullable Change entry) throws IOException {
        var imported = entry == null ? null : entry.before();
        if (imported != null && laterWrite == null && !UndoFile.isState(imported, change.before())) {
            laterWrite = change.key();
        }
        changes.add(change);
        counts.merge(change.action(), 1L, Long::sum);
        newBytes += change.key().size()
                + (change.after() == null ? 0 : change.after().size());
        oldBytes += change.key().size()
                + (change.before() == null ? 0 : change.before().size());
    }

    /// Returns the revision at which the cluster was read.
    public long revision() {
        return revision;
    }

    public Changes changes() {
        return changes;
    }

    public long count(Step.Action action) {
        return counts.getOrDefault(action, 0L);
    }

    public long size() {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    /// Returns the size of the changed keys with their new values.
    public long newBytes() {
        return newBytes;
    }

    /// Returns the size of the changed keys with their old values.
    public long oldBytes() {
        return oldBytes;
    }

    /// Returns the number of keys that are left alone because they have a lease.
    public long leased() {
        return leased;
    }

    /// Returns the number of other keys that only one side has, and that are left alone.
    public long kept() {
        return kept;
    }

    /// Returns the first key with a lease to which the file gives another state.
    public Optional<ByteString> leasedConflict() {
        return Optional.ofNullable(leasedConflict);
    }

    /// Returns the first key that an undo file would change although it is not as the import has left it.
    public Optional<ByteString> laterWrite() {
        return Optional.ofNullable(laterWrite);
    }

    /// Returns the first key that lacks the state that the file gives it.
    public Optional<ByteString> firstDifference() throws IOException {
        var keys = new ArrayList<ByteString>(leasedConflict().stream().toList());
        changes.forEach(change -> addFirst(keys, change.key()));
        return keys.stream().findFirst();
    }

    /// Returns the first key that the other plan treats differently, or found at another revision.
    public Optional<ByteString> firstDifference(ImportPlan other) throws IOException {
        var keys = new ArrayList<ByteString>(other.leasedConflict().stream().toList());
        Changes.Visitor onlyInOther = change -> addFirst(keys, change.key());
        var others = other.changes.cursor();
        changes.forEach(change -> {
            if (!Objects.equals(change, others.seek(change.key(), onlyInOther))) {
                addFirst(keys, change.key());
            }
        });
        var _ = others.seek(null, onlyInOther);
        return keys.stream().findFirst();
    }

    /// Returns the first key of this plan that was put after a revision.
    public Optional<ByteString> firstPutAfter(long since) throws IOException {
        var keys = new ArrayList<ByteString>();
        changes.forEach(change -> {
            if (change.modRevision() > since) {
                addFirst(keys, change.key());
            }
        });
        return keys.stream().findFirst();
    }

    /// Returns the first key that this plan creates and that existed at a revision. It reads the cluster at that
    /// revision only if the plan creates a key.
    public Optional<ByteString> firstDeletedAfter(long since, LivePrefix cluster) throws IOException {
        var keys = new ArrayList<ByteString>();
        if (count(Step.Action.CREATE) > 0 && since < revision) {
            var planned = changes.cursor();
            cluster.scan(since, past -> {
                var change = planned.seek(past.getKey(), _ -> {});
                if (change != null && change.before() == null) {
                    addFirst(keys, change.key());
                }
            });
        }
        return keys.stream().findFirst();
    }

    private static void addFirst(List<ByteString> keys, ByteString key) {
        if (keys.isEmpty()) {
            keys.add(key);
        }
    }

    @Override
    public void close() throws IOException {
        changes.close();
    }
}
