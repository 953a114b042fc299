package dev.cetera.ctl.backup;

import dev.cetera.schema.Revision;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Groups the chains of a backup into histories. A chain that only follows missed revisions continues a history, and
/// its state supersedes the older ones. The first chain of an emptied, restored or different cluster supersedes
/// nothing, so the last restorable chain before it is *kept* until an operator releases it.
///
/// The start of a history follows from the two chains that meet there. [Retention] stores it as a [Marker] before it
/// deletes that evidence, so a verdict does not change when the new history overtakes the old one. Immutable.
public final class Histories {
    /// A jump of this many revisions is taken for a raised revision. It is half of what a recovery adds by default,
    /// because that may begin from an older state.
    private static final long RAISED_BY = Revision.DEFAULT_BUMP / 2;

    /// The last restorable chain of a history that has ended.
    ///
    /// @param snapshots those of all chains of its history, oldest first
    /// @param next the start of the next history
    public record Ended(Chain chain, List<BaseSnapshot> snapshots, Marker next) {}

    private final Catalog catalog;

    /// The start of each history but the first, oldest first.
    private final List<Marker> starts = new ArrayList<>();

    public Histories(Catalog catalog) {
        this.catalog = catalog;
        var chains = catalog.chains();
        for (int index = 1; index < chains.size(); index++) {
            var previous = chains.get(index - 1);
            var chain = chains.get(index);
            var stored = catalog.markers().stream()
                    .filter(marker -> marker.kind() != Marker.Kind.RELEASED
                            && marker.chain() > previous.number()
                            && marker.chain() <= chain.number())
                    .sorted(Comparator.comparingInt(Marker::chain))
                    .toList();
            starts.addAll(stored.isEmpty() ? startAt(chain, previous).stream().toList() : stored);
        }
    }

    /// The stored gap alone is not enough: it names one reason, and a damaged log or a compaction hides the others.
    private static Optional<Marker> startAt(Chain chain, Chain previous) {
        // Without a header, nothing shows that the history is the same.
        var gap = chain.header().map(SegmentHeader::gap).orElse(Gap.OTHER_HISTORY);
        boolean newId = gap == Gap.OTHER_CLUSTER
                || chain.header()
                        .flatMap(header -> previous.header().filter(old -> old.clusterId() != header.clusterId()))
                        .isPresent();
        long jump = chain.firstRevision() - previous.lastRevision();
        Marker.Kind kind;
        if (jump < 0 || gap == Gap.REVISION_DECREASED) {
            kind = Marker.Kind.LOWER;
        } else if (newId && jump >= RAISED_BY) {
            kind = Marker.Kind.RESTORED;
        } else if (newId || jump >= RAISED_BY || gap == Gap.OTHER_HISTORY) {
            kind = Marker.Kind.OTHER;
        } else {
            return Optional.empty();
        }
        return Optional.of(new Marker(chain.number(), chain.firstRevision(), kind));
    }

    List<Marker> starts() {
        return List.copyOf(starts);
    }

    /// Whether a chain belongs to the newest history.
    public boolean isCurrent(Chain chain) {
        return starts.isEmpty() || chain.number() >= starts.getLast().chain();
    }

    /// Returns the histories that have ended and can be restored, whether or not they are released.
    public List<Ended> ended() {
        var ended = new ArrayList<Ended>();
        int firstChain = 0;
        for (var next : starts) {
            var chains = restorable(firstChain, next.chain());
            if (!chains.isEmpty()) {
                var snapshots = chains.stream()
                        .flatMap(chain -> chain.snapshots().stream())
                        .toList();
                ended.add(new Ended(chains.getLast(), snapshots, next));
            }
            firstChain = next.chain();
        }
        return ended;
    }

    /// Returns the ended histories that are not released.
    public List<Ended> kept() {
        return ended().stream()
                .filter(history -> !catalog.markers().contains(Marker.releasing(history.chain)))
                .toList();
    }

    /// Returns why the newest chain may not be the state that an operator means by the latest: the revision has fallen
    /// since a kept chain, and no restore has been recorded after that.
    public Optional<String> doubtAboutLatest() {
        return lastFall().flatMap(fall -> {
            var choices = kept().stream()
                    .map(Ended::chain)
                    .filter(chain -> chain.number() < fall.chain())
                    .collect(Collectors.toCollection(ArrayList::new));
            if (choices.isEmpty()) {
                return Optional.empty();
            }
            int newestKept = choices.getLast().number();
            restorable(fall.chain(), Integer.MAX_VALUE).reversed().stream()
                    .findFirst()
                    .ifPresent(choices::add);
            return Optional.of("chain " + fall.chain() + " began at a lower revision (" + fall.revision()
                    + ") after chain " + newestKept + ", so the cluster may have lost its data; choose "
                    + choices.stream()
                            .map(chain -> "--chain " + chain.number() + " (" + chain.describeEnd() + ")")
                            .collect(Collectors.joining(" or "))
                    + ", or give up the old state with " + releaseCommand(newestKept));
        });
    }

    private Optional<Marker> lastFall() {
        return starts.reversed().stream()
                .filter(start -> start.kind() == Marker.Kind.LOWER
                        || (start.kind() == Marker.Kind.RESTORED
                                && !restorable(start.chain(), Integer.MAX_VALUE).isEmpty()))
                .findFirst()
                .filter(start -> start.kind() == Marker.Kind.LOWER);
    }

    /// Returns a message for each kept chain, and one for any [doubt][#doubtAboutLatest].
    public List<String> warnings() {
        var warnings = new ArrayList<String>();
        for (var history : kept()) {
            int number = history.chain.number();
            warnings.add("chain " + number + " (" + history.chain.describeEnd() + ") is kept, because chain "
                    + history.next.chain() + " began another history at revision " + history.next.revision() + "; "
                    + releaseCommand(number) + " lets it expire");
        }
        doubtAboutLatest().ifPresent(doubt -> warnings.add("--to-latest is refused: " + doubt));
        return warnings;
    }

    private static String releaseCommand(int chain) {
        return "'backup release --chain " + chain + "'";
    }

    /// Returns the chains with a snapshot, from number `first` up to but excluding `end`.
    private List<Chain> restorable(int first, int end) {
        return catalog.chains().stream()
                .filter(chain -> chain.number() >= first
                        && chain.number() < end
                        && !chain.snapshots().isEmpty())
                .toList();
    }
}
