package dev.cetera.console.service;

import dev.cetera.client.Compare;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KV;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.console.service.ConsoleException.Reason;
import dev.cetera.console.value.ByteText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Writes the entries of an [ExportFile]. Confined to the thread of its request.
///
/// A file can exceed the cluster's limits for one transaction, so it is written in batches, each a compare-and-swap.
/// Every batch is first sent with a comparison that cannot succeed. The cluster thus checks the size and the
/// permissions of all entries before the first one is written.
public final class Importer {
    private static final long BATCH_BYTES = 1 << 20;
    private static final int LISTED_KEYS = 20;

    private final KV kv;
    private final ExportFile file;

    /// The effect that an import would have.
    ///
    /// @param differing the existing keys with another value. An existing secret always counts, so that the plan
    ///     discloses nothing about its value.
    /// @param revision the revision to pass to [#apply]
    public record Plan(
            String prefix, int created, int differing, int unchanged, List<String> differingKeys, long revision) {}

    /// The number of keys written so far.
    public record Progress(int written, int total, boolean done) {}

    /// What to do with existing keys that have another value.
    public enum Existing {
        KEEP,
        OVERWRITE
    }

    /// An entry of the file and the state of its key.
    ///
    /// @param modRevision 0 if the key does not exist
    /// @param readRevision the store's revision when the key was read
    private record Target(int index, ExportFile.Entry entry, long modRevision, boolean unchanged, long readRevision) {}

    public Importer(KV kv, ExportFile file) {
        this.kv = kv;
        this.file = file;
    }

    /// Compares the file with the store, and writes nothing. Sends [Progress] meanwhile, and stops when the sink fails.
    public Plan plan(Sink sink) throws IOException {
        var targets = readTargets(sink);
        int created = (int)
                targets.stream().filter(target -> target.modRevision() == 0).count();
        var differing = targets.stream()
                .filter(target -> target.modRevision() > 0 && !target.unchanged())
                .toList();
        return new Plan(
                ByteText.of(file.prefix()),
                created,
                differing.size(),
                targets.size() - created - differing.size(),
                differing.stream()
                        .limit(LISTED_KEYS)
                        .map(target -> ExportFile.quote(target.entry().key()))
                        .toList(),
                targets.stream().mapToLong(Target::readRevision).min().orElse(0));
    }

    /// Writes the file unless one of its keys was written after `revision`. Sends [Progress] before each request, and
    /// stops when the sink fails.
    public void apply(long revision, Existing existing, Sink sink) throws IOException {
        var targets = readTargets(sink);
        for (var target : targets) {
            if (target.modRevision() > revision) {
                throw new ConsoleException(
                        Reason.CONFLICT,
                        "another client wrote " + file.describe(target.index()) + "; nothing was written");
            }
        }
        var writes = targets.stream()
                .filter(target -> target.modRevision() == 0 || (existing == Existing.OVERWRITE && !target.unchanged()))
                .toList();
        var acceptedBatches = new ArrayList<List<Target>>();
        for (var batch : batches(writes)) {
            sink.send(new Progress(0, writes.size(), false));
            dryRun(batch, acceptedBatches);
        }
        int writtenKeys = 0;
        for (var batch : acceptedBatches) {
            sink.send(new Progress(writtenKeys, writes.size(), false));
            if (!kv.commit(transaction(batch, batch.getFirst().modRevision())).succeeded()) {
                throw new ConsoleException(Reason.CONFLICT, "another client changed a key during the import");
            }
            writtenKeys += batch.size();
        }
        sink.send(new Progress(writtenKeys, writes.size(), true));
    }

    private List<Target> readTargets(Sink sink) throws IOException {
        var entries = file.entries();
        var targets = new ArrayList<Target>();
        while (targets.size() < entries.size()) {
            sink.send(new Progress(0, 0, false));
            var gets = entries.subList(targets.size(), entries.size()).stream()
                    .limit(BatchReader.BATCH_OPS)
                    .map(entry -> Op.get(KeyRange.of(entry.key()), GetOption.DEFAULTS))
                    .toList();
            BatchReader.read(kv, gets, response -> targets.add(target(targets.size(), response)));
        }
        return targets;
    }

    private Target target(int index, GetResponse response) {
        var entry = file.entries().get(index);
        var stored = response.first();
        boolean unchanged =
                !Values.isSecret(entry.key()) && stored.map(KeyValue::value).equals(Optional.of(entry.value()));
        long modRevision = stored.map(KeyValue::modRevision).orElse(0L);
        return new Target(
                index, entry, modRevision, unchanged, response.header().revision());
    }

    private static List<List<Target>> batches(List<Target> writes) {
        var batches = new ArrayList<List<Target>>();
        long bytes = 0;
        for (var write : writes) {
            long size =
                    2L * write.entry().key().length() + write.entry().value().length();
            if (batches.isEmpty() || batches.getLast().size() == BatchReader.BATCH_OPS || bytes + size > BATCH_BYTES) {
                batches.add(new ArrayList<>());
                bytes = 0;
            }
            batches.getLast().add(write);
            bytes += size;
        }
        return batches;
    }

    /// Adds `batch` to `acceptedBatches`, in halves if the cluster refuses it as a whole.
    private void dryRun(List<Target> batch, List<List<Target>> acceptedBatches) {
        try {
            var _ = kv.commit(transaction(batch, -1));
            acceptedBatches.add(batch);
        } catch (EtcdException e) {
            if (e.mayPass()) {
                throw e;
            }
            if (batch.size() == 1) {
                throw new ConsoleException(
                        ConsoleException.reason(e),
                        file.describe(batch.getFirst().index()) + ": " + e.text() + "; nothing was written");
            }
            dryRun(batch.subList(0, batch.size() / 2), acceptedBatches);
            dryRun(batch.subList(batch.size() / 2, batch.size()), acceptedBatches);
        }
    }

    /// Builds the transaction of a batch, which expects its first key at `firstModRevision`.
    private static Txn transaction(List<Target> batch, long firstModRevision) {
        var compares = new ArrayList<Compare>();
        var puts = new ArrayList<Op>();
        for (var target : batch) {
            var key = target.entry().key();
            compares.add(Compare.modRevision(key).equalTo(puts.isEmpty() ? firstModRevision : target.modRevision()));
            puts.add(Op.put(key, target.entry().value(), KeyChanges.keepingLease(target.modRevision())));
        }
        return new Txn(compares, puts, List.of());
    }
}
