package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.AuthChange;
import dev.cetera.ctl.backup.BaseSnapshot;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.Marker;
import dev.cetera.ctl.backup.Retention;
import dev.cetera.ctl.backup.store.Encryption;
import dev.cetera.ctl.backup.store.FileStreams;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.backup.store.StoreException;
import dev.cetera.ctl.backup.store.TemporaryFile;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// A recorder's access to an archive: the store, the local spool and the encryption.
///
/// Three threads may use it at once: one that has the [writer][#writer], one that [uploads][#uploadNext], and one for
/// snapshots and retention. [#resume], [#discardSpool] and [#close] need it to be otherwise unused.
public final class Archive implements Closeable {
    /// When a snapshot was added, and the auth fingerprint that it was added with. The fingerprint differs from that
    /// one if the recipients have changed since.
    public record SnapshotInfo(Instant time, long authFingerprint) {}

    private final Disk disk;
    private final ObjectStore store;
    private final Encryption encryption;
    private final Path spoolRoot;
    private final Spool spool;
    private final Uploader uploader;

    /// The snapshots that were old enough when retention last ran.
    private List<SnapshotName> retainedSnapshots = List.of();

    /// The markers before retention last ran.
    private List<Marker> knownMarkers = List.of();

    private Archive(Disk disk, ObjectStore store, Encryption encryption, Path spoolRoot, Spool spool) {
        this.disk = disk;
        this.store = store;
        this.encryption = encryption;
        this.spoolRoot = spoolRoot;
        this.spool = spool;
        this.uploader = new Uploader(store, spool, encryption.isEnabled());
    }

    /// Opens a spool for the store below `spoolRoot`, without accessing the store yet.
    public static Archive open(ObjectStore store, Encryption encryption, Disk disk, Path spoolRoot) throws IOException {
        var spool = Spool.open(disk, spoolRoot, SpoolName.of(store, encryption.isEnabled()));
        return new Archive(disk, store, encryption, spoolRoot, spool);
    }

    public String location() {
        return store.location();
    }

    public Path spoolDirectory() {
        return spool.directory();
    }

    /// Checks the store, and returns the end of the log if this recorder wrote it. If the store is down, the spool is
    /// trusted until the first upload.
    public Optional<Envelope> resume(Consumer<String> warnings) throws IOException {
        try {
            reconcile(warnings);
            if (adoptSpools(warnings)) {
                reconcile(warnings);
            }
        } catch (StoreException e) {
            if (!e.isTemporary() || spool.last().isEmpty()) {
                throw e;
            }
            warnings.accept(e.getMessage() + "; continuing in the spool");
        }
        return spool.last();
    }

    private void reconcile(Consumer<String> warnings) throws IOException {
        try {
            uploader.reconcile();
        } catch (SupersededException e) {
            discardSpool(e, warnings);
        }
    }

    /// Takes over what was spooled for this store under another endpoint, and returns whether there was any. Only the
    /// random ID of an object proves that the store is the same, so other spools stay as they are.
    private boolean adoptSpools(Consumer<String> warnings) throws IOException {
        var name = SpoolName.of(store, encryption.isEnabled());
        boolean adopted = false;
        for (var directory :
                disk.list(spoolRoot).stream().filter(name::isOfOtherEndpoint).toList()) {
            var end = spool.last().isPresent() ? spool.last().get() : lastEnvelope(Envelope.NONE);
            try (var other = end.id() == 0 ? null : Spool.tryOpen(disk, spoolRoot.resolve(directory))) {
                if (other != null && other.continues(end)) {
                    spool.takeOver(other);
                    warnings.accept("moved the log of " + other.directory() + " to " + spool.directory()
                            + ", because it continues that in " + location());
                    adopted = true;
                }
            }
        }
        return adopted;
    }

    /// Returns the envelope of the store's last log object.
    ///
    /// @param knownLast an earlier result or [Envelope#NONE], which shortens the listing
    public Envelope lastEnvelope(Envelope knownLast) throws IOException {
        var name = lastName(knownLast);
        return name.isEmpty() ? Envelope.NONE : Envelope.read(store, name.get());
    }

    /// As [#lastEnvelope], but also reads that object, and marks the result as damaged if the body is.
    public Envelope checkedLastEnvelope(Envelope knownLast) throws IOException {
        var name = lastName(knownLast);
        var last = name.isEmpty() ? Envelope.NONE : Envelope.read(store, name.get());
        if (name.isEmpty() || last.damaged()) {
            return last;
        }
        try (var object = store.read(name.get().text())) {
            return last.matchesBody(object) ? last : last.asDamaged();
        }
    }

    private Optional<LogName> lastName(Envelope knownLast) throws IOException {
        var names = LogName.list(store, knownLast.sequence());
        if (names.isEmpty() && knownLast.sequence() > 0) {
            names = LogName.list(store, 0);
        }
        return names.reversed().stream().findFirst();
    }

    /// Returns a writer that continues after the result of [#resume] or, with an empty spool, of
    /// [#checkedLastEnvelope].
    public ArchiveWriter writer(Envelope last, LongSupplier nanoTime) throws IOException {
        var scratch = temporaryFile();
        try {
            return new ArchiveWriter(spool, encryption, scratch, nanoTime, last);
        } catch (IOException e) {
            scratch.close();
            throw e;
        }
    }

    public TemporaryFile temporaryFile() throws IOException {
        return new TemporaryFile(disk, spool.directory());
    }

    /// Uploads the next log object. Returns false if there is none.
    ///
    /// @throws SupersededException if the spool must be [discarded][#discardSpool]
    public boolean uploadNext() throws IOException {
        return uploader.uploadNext();
    }

    /// Empties the spool, and reports that with its cause.
    public void discardSpool(SupersededException cause, Consumer<String> warnings) throws IOException {
        warnings.accept(cause.getMessage()
                + spool.last()
                        .map(last -> "; discarding the spool " + spool.directory() + ", which ends at revision "
                                + last.header().end().revision() + " of chain "
                                + last.header().chain())
                        .orElse(""));
        uploader.discard();
    }

    /// Returns the last object of this recorder's log that is known to be in the store.
    public Envelope lastStored() {
        return spool.lastStored();
    }

    /// Returns the size of the objects that wait for their upload; 0 for none.
    public long pendingBytes() {
        return spool.pendingBytes();
    }

    /// Waits for at most `timeout` until a condition on [#lastStored] or [#pendingBytes] holds.
    public void await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        spool.await(condition, timeout);
    }

    /// Whether the store has this recorder's log up to a revision of a chain. Only then may that revision's snapshot
    /// be added: until then, another recorder may give the chain's number to another history.
    public boolean hasLog(int chain, long revision) {
        var header = spool.lastStored().header();
        return header.chain() == chain && header.end().revision() >= revision;
    }

    /// Uploads a verified snapshot, for which [#hasLog] must hold.
    public BaseSnapshot addSnapshot(int chain, long revision, Instant time, long authFingerprint, DiskFile file)
            throws IOException {
        if (!hasLog(chain, revision)) {
            throw new IllegalStateException("a snapshot of revision " + revision + " is ahead of the stored log");
        }
        var name =
                new SnapshotName(chain, revision, time, authFingerprint ^ recipientsDigest(), encryption.isEnabled());
        long size = file.size();
        store.put(name.text(), size, encryption.encrypt(FileStreams.input(file, 0, size)::transferTo));
        return name.snapshot();
    }

    public void add(AuthChange change) throws IOException {
        change.addTo(store);
    }

    public Optional<SnapshotInfo> newestSnapshot(int chain) throws IOException {
        return SnapshotName.list(store).reversed().stream()
                .filter(name -> name.chain() == chain)
                .findFirst()
                .map(name -> new SnapshotInfo(name.time(), name.fingerprint() ^ recipientsDigest()));
    }

    private long recipientsDigest() {
        return ByteBuffer.wrap(SnapshotFile.sha256().digest(encryption.recipientBytes()))
                .getLong();
    }

    /// Frees the space of the uploads that a crash has interrupted.
    public void removeUnfinished() throws IOException {
        store.removeUnfinished(SnapshotName.PREFIX);
    }

    /// Applies [Retention] and returns the number of deleted objects. A snapshot counts as intact, because it was
    /// verified before its upload and a recorder cannot decrypt it. The last two log objects always stay, since
    /// uploads are checked against them.
    public int expire(Instant cutoff) throws IOException {
        var candidates = oldSnapshots(cutoff);
        var markers = Marker.list(store);
        if (candidates.equals(retainedSnapshots) && markers.equals(knownMarkers)) {
            return 0; // spares the long listing of the log
        }
        var catalog = catalog();
        long newestSequence = catalog.chains().stream()
                .flatMap(chain -> chain.segments().stream())
                .mapToLong(segment -> sequence(segment.path()))
                .max()
                .orElse(0);
        var deleted = Retention.apply(
                store, catalog, cutoff, _ -> true, segment -> sequence(segment.path()) < newestSequence - 1);
        retainedSnapshots = candidates.stream()
                .filter(name -> !deleted.contains(name.text()))
                .toList();
        knownMarkers = markers;
        return deleted.size();
    }

    public Catalog catalog() throws IOException {
        return ArchiveCatalog.read(store);
    }

    private List<SnapshotName> oldSnapshots(Instant cutoff) throws IOException {
        return SnapshotName.list(store).stream()
                .filter(name -> !name.time().isAfter(cutoff))
                .toList();
    }

    private static long sequence(Path logObject) {
        return LogName.parse(logObject.toString()).orElseThrow().sequence();
    }

    @Override
    public void close() throws IOException {
        spool.close();
    }
}
