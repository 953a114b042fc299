package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.Gap;
import dev.cetera.ctl.backup.LogWriter;
import dev.cetera.ctl.backup.Position;
import dev.cetera.ctl.backup.RecordedHash;
import dev.cetera.ctl.backup.SegmentHeader;
import dev.cetera.ctl.backup.SegmentWriter;
import dev.cetera.ctl.backup.store.Encryption;
import dev.cetera.ctl.backup.store.FileStreams;
import dev.cetera.ctl.backup.store.TemporaryFile;
import java.io.Closeable;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/// Collects the log in a temporary segment, and seals what is committed into a log object in the [Spool]. A crash loses
/// the commits since the last seal, which the next recorder reads from the cluster again. Confined to one thread.
public final class ArchiveWriter implements LogWriter, Closeable {
    /// The least time between two objects, unless a chain ends, the connection fails or the size limit is reached.
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    /// A segment is sealed at the first commit that takes it to this size.
    private static final long SEGMENT_BYTES = 64 << 20;

    private final Spool spool;
    private final Encryption encryption;
    private final TemporaryFile scratch;
    private final LongSupplier nanoTime;
    private final SecureRandom random = new SecureRandom();
    private Envelope lastEnvelope;
    private @Nullable SegmentWriter segment;
    private @Nullable Gap gap;
    private int lastChain;
    private long highestRevision;
    private long sealedNanos;

    /// Whether an object should be sealed.
    private boolean dirty;

    /// Whether the last object says that this recorder is the active one.
    private boolean claimed;

    /// Creates a writer that continues after an object.
    ArchiveWriter(
            Spool spool, Encryption encryption, TemporaryFile scratch, LongSupplier nanoTime, Envelope lastEnvelope)
            throws IOException {
        this.spool = spool;
        this.encryption = encryption;
        this.scratch = scratch;
        this.nanoTime = nanoTime;
        this.lastEnvelope = lastEnvelope;
        this.lastChain = lastEnvelope.header().chain();
        this.highestRevision = lastEnvelope.header().end().highestRevision();
        this.sealedNanos = nanoTime.getAsLong() - INTERVAL.toNanos();
        this.claimed = spool.last().isPresent() && !lastEnvelope.released();
        if (lastEnvelope.damaged()) {
            gap = Gap.DAMAGED_LOG;
        } else if (lastEnvelope.sequence() == 0) {
            gap = Gap.NONE;
        } else {
            continueAfter(lastEnvelope.unmasked(encryption));
        }
    }

    @Override
    public @Nullable Gap gap() {
        return gap;
    }

    @Override
    public void endChain(Gap reason) throws IOException {
        flush();
        gap = reason;
        segment = null;
    }

    @Override
    public void startChain(long clusterId, Position start) throws IOException {
        var reason = Objects.requireNonNull(gap);
        continueAfter(new SegmentHeader(lastChain + 1, reason, clusterId, 0, 0, false, withHighestRevision(start)));
        lastChain++;
        gap = null;
        dirty = true;
    }

    @Override
    public SegmentHeader committed() {
        return segment().header();
    }

    @Override
    public void change(boolean delete, byte[] row) throws IOException {
        segment().change(delete, row);
    }

    @Override
    public void endRevision(long receivedMillis, long completeMillis) throws IOException {
        segment().endRevision(receivedMillis, completeMillis);
    }

    @Override
    public void lease(long id, long ttlSeconds) throws IOException {
        segment().lease(id, ttlSeconds);
    }

    @Override
    public void hash(RecordedHash hash) throws IOException {
        segment().hash(hash);
    }

    /// Has no effect, because every object is a segment.
    @Override
    public void rotateSoon() {}

    @Override
    public boolean hasUncommitted() {
        return segment().hasUncommitted();
    }

    /// A commit that only advances the complete time causes no object, so an idle cluster causes no uploads.
    @Override
    public void commit(Position position) throws IOException {
        dirty |= !claimed || hasUncommitted() || position.highestRevision() > highestRevision;
        segment().commit(withHighestRevision(position), false);
        sealIfDue(false);
    }

    @Override
    public void rollBack() throws IOException {
        segment().rollBack();
    }

    /// Seals an object if there is something to store and the interval has passed.
    ///
    /// @param heartbeat whether to seal an empty one too, which shows a standby that this recorder is working
    public void sealIfDue(boolean heartbeat) throws IOException {
        if (segment != null
                && (dirty || (heartbeat && spool.pendingBytes() == 0))
                && !hasUncommitted()
                && (nanoTime.getAsLong() - sealedNanos >= INTERVAL.toNanos()
                        || committed().length() >= SEGMENT_BYTES)) {
            seal(false);
        }
    }

    /// Seals all commits now. Uncommitted records are dropped.
    public void flush() throws IOException {
        if (segment != null && dirty) {
            seal(false);
        }
    }

    /// Seals a last object, which lets a standby take over at once. Uncommitted records are dropped.
    public void release() throws IOException {
        if (segment != null && claimed) {
            seal(true);
        }
    }

    private void seal(boolean released) throws IOException {
        var header = committed();
        long id = random.nextLong() | 1; // 0 stands for no object
        // The header comes from memory, so that a failed commit cannot spoil it.
        var body = encryption.encrypt(out -> {
            out.write(header.encode().array());
            FileStreams.input(scratch.file(), SegmentHeader.BYTES, header.length())
                    .transferTo(out);
        });
        var previous = lastEnvelope;
        lastEnvelope = spool.add(previous.nextName(), file -> {
            var checksum = new CRC32C();
            long end = FileStreams.write(
                    file, Envelope.BYTES, out -> body.writeTo(new CheckedOutputStream(out, checksum)));
            return new Envelope(
                    previous.sequence() + 1,
                    id,
                    previous.id(),
                    end - Envelope.BYTES,
                    (int) checksum.getValue(),
                    released,
                    Envelope.masked(header, id, encryption),
                    Envelope.maskCheck(id, encryption),
                    false);
        });
        dirty = false;
        claimed = !released;
        sealedNanos = nanoTime.getAsLong();
        continueAfter(header);
    }

    /// Starts an empty segment at the end of `previousHeader`.
    private void continueAfter(SegmentHeader previousHeader) throws IOException {
        segment = null;
        scratch.file().truncate(0);
        var end = previousHeader.end();
        var header = new SegmentHeader(
                previousHeader.chain(),
                previousHeader.gap(),
                previousHeader.clusterId(),
                end.revision(),
                SegmentHeader.BYTES,
                false,
                end);
        segment = new SegmentWriter(scratch.file(), header);
    }

    private Position withHighestRevision(Position position) {
        var raised = position.withHighestRevision(highestRevision);
        highestRevision = raised.highestRevision();
        return raised;
    }

    private SegmentWriter segment() {
        return Objects.requireNonNull(segment, "no chain is open");
    }

    @Override
    public void close() throws IOException {
        scratch.close();
    }
}
