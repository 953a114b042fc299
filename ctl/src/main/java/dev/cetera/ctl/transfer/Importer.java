package dev.cetera.ctl.transfer;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.ctl.backup.revert.LivePrefix;
import dev.cetera.ctl.backup.revert.Reverter;
import dev.cetera.ctl.backup.revert.Step;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.Progress;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Carries out an [ImportPlan], and finds out what became of it. Confined to one thread.
public final class Importer {
    /// A write to any key of the prefix fails the comparison of a large import, so an unchanged plan is sent again.
    private static final int ATTEMPTS = 4;

    /// Compares the file with the cluster again.
    public interface Planner {
        ImportPlan at(long revision) throws IOException;
    }

    /// What became of a plan.
    public sealed interface Outcome {}

    /// All changes are written.
    ///
    /// @param problem why the keys may still not be those of the file
    public record Written(long revision, Optional<String> problem) implements Outcome {}

    /// The keys are those of the file at a revision, through an attempt whose response was lost, or another client.
    public record Found(long revision) implements Outcome {}

    /// Nothing was written, and nothing will be.
    public record Refused(String cause) implements Outcome {}

    /// Nothing was written, because the cluster does not take so large a transaction.
    public record TooLarge(String cause) implements Outcome {}

    /// Nothing was written, because keys outside the plan were written during each attempt.
    public record Contended() implements Outcome {}

    /// The one transaction may or may not be applied.
    public record Unknown(String cause) implements Outcome {}

    /// Some batches may be written.
    public record Partial(String cause, long writtenKeys) implements Outcome {}

    private final LivePrefix cluster;
    private final ByteString prefix;
    private final ImportPlan plan;
    private final Planner planner;

    /// Whether an attempt has failed in a way that leaves open whether it is applied.
    private boolean isInDoubt;

    public Importer(LivePrefix cluster, ByteString prefix, ImportPlan plan, Planner planner) {
        this.cluster = cluster;
        this.prefix = prefix;
        this.plan = plan;
        this.planner = planner;
    }

    /// Writes the plan in one transaction.
    public Outcome writeAtomically() throws IOException {
        long plannedRevision = plan.revision();
        var cause = "";
        // Older etcd releases check neither permissions nor the quota in a nested transaction.
        var refusal = ImportTransaction.isNested(plan) ? trial(true) : Optional.<String>empty();
        if (refusal.isPresent()) {
            return new Refused(refusal.get());
        }
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            boolean isFinal = false;
            try {
                var response = cluster.commitOnce(ImportTransaction.of(plan, prefix, plannedRevision));
                if (response.getSucceeded()) {
                    long revision = response.getHeader().getRevision();
                    return verify(revision, ImportTransaction.isNested(plan) && revision - 1 > plannedRevision);
                }
                cause = "";
            } catch (RpcException e) {
                cause = String.valueOf(e.getMessage());
                if (!isInDoubt && LivePrefix.isTooLarge(e)) {
                    return new TooLarge(cause);
                }
                // etcd may apply the request that exceeds its quota, so the keys are read after a refusal too.
                isFinal = e.isDenied() || e.is(Refusal.NO_SPACE) || cause.startsWith(Refusal.LIMIT_EXCEEDED);
                isInDoubt |= !isFinal;
            }
            boolean mayBeApplied = isInDoubt || cause.equals(Refusal.NO_SPACE.text());
            try (var current = planner.at(cluster.revision())) {
                if (current.firstDifference().isEmpty()) {
                    return new Found(current.revision());
                }
                var written = plan.firstDifference(current);
                if (written.isPresent()) {
                    return mayBeApplied ? new Unknown(conflict(written.get())) : new Refused(conflict(written.get()));
                }
                plannedRevision = current.revision();
            } catch (RpcException e) {
                return mayBeApplied ? new Unknown(cause) : new Refused(String.valueOf(e.getMessage()));
            }
            if (isFinal) {
                break;
            }
        }
        if (isInDoubt) {
            return new Unknown(cause.isEmpty() ? "the cluster did not answer" : cause);
        }
        return cause.isEmpty() ? new Contended() : new Refused(cause);
    }

    /// Describes a concurrent write.
    public static String conflict(ByteString key) {
        return "another client wrote " + GoStrconv.quote(key);
    }

    /// Writes the plan in transactions that each compare their keys. Deletes come last, and only if all puts are done.
    ///
    /// @param wereStored whether the values come from this cluster, so that one fits into a put at least
    public Outcome writeInBatches(boolean wereStored, Progress progress) throws IOException {
        var refusal = trial(wereStored);
        if (refusal.isPresent()) {
            return new Refused(refusal.get());
        }
        var obstacles = new ArrayList<String>();
        var batches = new Reverter(cluster, (step, obstacle) -> note(obstacles, step, obstacle));
        try {
            for (boolean deletes : List.of(false, true)) {
                plan.changes().forEach(change -> {
                    if ((change.after() == null) == deletes && obstacles.isEmpty()) {
                        batches.add(change.toStep());
                        progress.add(1);
                    }
                });
                batches.flush();
            }
            return obstacles.isEmpty()
                    ? verify(cluster.revision(), false)
                    : new Partial(obstacles.getFirst(), batches.reverted());
        } catch (RpcException e) {
            return new Partial(String.valueOf(e.getMessage()), batches.reverted());
        }
    }

    /// Sends each batch with a comparison that fails, so that the cluster checks it, and returns its first objection.
    private Optional<String> trial(boolean ignoresSize) throws IOException {
        var obstacles = new ArrayList<String>();
        var trial = Reverter.trial(cluster, (step, obstacle) -> {
            if (!ignoresSize) {
                note(obstacles, step, obstacle);
            }
        });
        try {
            plan.changes().forEach(change -> trial.add(change.toStep()));
            trial.flush();
        } catch (RpcException e) {
            obstacles.add(String.valueOf(e.getMessage()));
        }
        return obstacles.stream().findFirst();
    }

    private static void note(List<String> obstacles, Step step, Reverter.Obstacle obstacle) {
        var key = step.past().getKey();
        if (obstacles.isEmpty()) {
            obstacles.add(
                    obstacle == Reverter.Obstacle.TOO_LARGE
                            ? GoStrconv.quote(key) + " exceeds the cluster's request limit"
                            : conflict(key));
        }
    }

    /// The comparisons miss writes to keys outside the plan, and that of a range also deletes.
    ///
    /// @param mayMissDeletes whether to read the keys also just before the revision
    private Written verify(long revision, boolean mayMissDeletes) {
        try (var remainder = planner.at(revision)) {
            if (mayMissDeletes && remainder.firstDifference().isEmpty()) {
                try (var replaced = planner.at(revision - 1)) {
                    return new Written(
                            revision,
                            plan.firstDifference(replaced)
                                    .map(key -> "another client deleted " + GoStrconv.quote(key) + " just before it"));
                }
            }
            return new Written(
                    revision,
                    remainder.firstDifference().map(key -> conflict(key) + ", so the keys differ from the file"));
        } catch (RpcException | IOException e) {
            return new Written(revision, Optional.of("the keys could not be read again: " + e.getMessage()));
        }
    }
}
