package dev.cetera.lab.check;

import static dev.cetera.lab.check.HistoryBuilder.all;
import static dev.cetera.lab.check.HistoryBuilder.bytes;
import static dev.cetera.lab.check.HistoryBuilder.compact;
import static dev.cetera.lab.check.HistoryBuilder.delete;
import static dev.cetera.lab.check.HistoryBuilder.deleteAll;
import static dev.cetera.lab.check.HistoryBuilder.get;
import static dev.cetera.lab.check.HistoryBuilder.progress;
import static dev.cetera.lab.check.HistoryBuilder.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.cetera.api.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.lab.history.Watch;
import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WatchGuaranteesTest {
    /// Revisions 2 to 4 are puts, 5 deletes both keys.
    private final HistoryBuilder historyBuilder = new HistoryBuilder()
            .does(put("a", "1").build())
            .does(put("b", "2").build())
            .does(put("a", "3").build())
            .does(deleteAll())
            .settled();

    private void isRight() {
        assertThatCode(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.SLACK))
                .doesNotThrowAnyException();
    }

    private void breaks(String guarantee) {
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.SLACK))
                .satisfies(violation -> assertThat(violation.guarantee())
                        .as(violation.getMessage())
                        .isEqualTo(guarantee));
    }

    private WatchResponse.Builder created() {
        return historyBuilder.created();
    }

    private WatchResponse.Builder events(long... revisions) {
        return historyBuilder.events(revisions);
    }

    @Test
    void everythingInOrderIsRight() {
        historyBuilder.watch(all(1), created(), events(2), events(3, 4), events(5), progress(5));
        isRight();
    }

    @Test
    void anEventThatIsLeftOutIsNoticed() {
        historyBuilder.watch(all(0), progress(1).setCreated(true), events(2), events(4), events(5));
        breaks("WatchReliable");
    }

    @Test
    void aBeginningThatIsLeftOutIsNoticed() {
        historyBuilder.watch(all(2), created(), events(3, 4, 5));
        breaks("WatchResumable");
    }

    @Test
    void anEndThatIsLeftOutIsNoticedWhenAllHasSettled() {
        historyBuilder.watch(all(0), progress(1).setCreated(true), events(2), events(3), events(4));
        breaks("WatchReliable");
    }

    @Test
    void aBrokenStreamNeedNotHaveGotEverything() {
        historyBuilder.legs(
                historyBuilder.leg(all(2), Watch.End.BROKEN, created(), events(2)),
                historyBuilder.leg(all(3), Watch.End.HISTORY, created(), events(3), events(4, 5)));
        isRight();
    }

    @Test
    void whatTheClientKnewIsNotToldAgainOnTheNextStream() {
        historyBuilder.legs(
                historyBuilder.leg(all(2), Watch.End.BROKEN, created(), events(2), events(3)),
                historyBuilder.leg(all(4), Watch.End.HISTORY, created(), events(3), events(4, 5)));
        breaks("WatchUnique");
    }

    @Test
    void anEventThatComesTwiceIsNoticed() {
        historyBuilder.watch(all(2), created(), events(2), events(3), events(3), events(4, 5));
        breaks("WatchUnique");
    }

    @Test
    void eventsInTheWrongOrderAreNoticed() {
        historyBuilder.watch(all(2), created(), events(2), events(4), events(3), events(5));
        breaks("WatchOrdered");
    }

    @Test
    void subRevisionsInTheWrongOrderAreNoticed() {
        var swapped = new ArrayList<>(historyBuilder.state().eventsOf(5));
        Collections.reverse(swapped);
        historyBuilder.watch(all(2), created(), events(2, 3, 4), progress(5).addAllEvents(swapped));
        breaks("WatchOrdered");
    }

    @Test
    void aRevisionInTwoResponsesIsNoticed() {
        var both = historyBuilder.state().eventsOf(5);
        historyBuilder.watch(
                all(2),
                created(),
                events(2, 3, 4),
                progress(5).addEvents(both.get(0)),
                progress(5).addEvents(both.get(1)));
        breaks("WatchAtomic");
    }

    @Test
    void aRevisionInFragmentsIsRight() {
        var both = historyBuilder.state().eventsOf(5);
        historyBuilder.watch(
                all(2).setFragment(true),
                created(),
                events(2, 3, 4),
                progress(5).addEvents(both.get(0)).setFragment(true),
                progress(5).addEvents(both.get(1)));
        isRight();
    }

    @Test
    void fragmentsWithoutAnEndAreNoticed() {
        var both = historyBuilder.state().eventsOf(5);
        historyBuilder.watch(
                all(2).setFragment(true),
                created(),
                events(2, 3, 4),
                progress(5).addEvents(both.get(0)).setFragment(true),
                progress(5).addEvents(both.get(1)).setFragment(true),
                progress(5));
        breaks("WatchAtomic");
    }

    @Test
    void halfARevisionIsNoticed() {
        historyBuilder.watch(all(2), created(), events(2, 3, 4), progress(5).addEvents(historyBuilder.event(5)));
        breaks("WatchAtomic");
    }

    @Test
    void anEventOfAnotherKeyIsNoticed() {
        historyBuilder.watch(all(2).setKey(bytes("a")).clearRangeEnd(), created(), events(2), events(3));
        breaks("WatchFiltered");
    }

    @Test
    void anEventOfAKindThatIsFilteredOutIsNoticed() {
        historyBuilder.watch(all(2).addFilters(FilterType.NOPUT), created(), events(2), events(5));
        breaks("WatchFiltered");
    }

    @Test
    void anEventBelowTheStartIsNoticed() {
        historyBuilder.watch(all(4), created(), events(3), events(4, 5));
        breaks("WatchFiltered");
    }

    @Test
    void aWrongPreviousValueIsNoticed() {
        var event = historyBuilder.event(4).toBuilder();
        event.getPrevKvBuilder().setValue(bytes("2"));
        historyBuilder.watch(all(2), created(), events(2, 3), progress(4).addEvents(event), events(5));
        breaks("WatchExact");
    }

    @Test
    void anOlderPreviousValueIsNoticed() {
        historyBuilder.does(put("b", "4").build());
        historyBuilder.does(put("b", "5").build());
        historyBuilder.does(put("b", "6").build());
        var event = historyBuilder.event(8).toBuilder()
                .setPrevKv(historyBuilder.event(6).getKv());
        historyBuilder.watch(all(6), created(), events(6, 7), progress(8).addEvents(event));
        breaks("WatchExact");
    }

    @Test
    void aMissingPreviousValueIsNoticed() {
        historyBuilder.watch(
                all(4),
                created(),
                progress(4).addEvents(historyBuilder.event(4).toBuilder().clearPrevKv()),
                events(5));
        breaks("WatchExact");
    }

    @Test
    void aPreviousValueMayBeCompacted() {
        historyBuilder.does(compact(4));
        historyBuilder.watch(
                all(4),
                created(),
                progress(4).addEvents(historyBuilder.event(4).toBuilder().clearPrevKv()),
                events(5));
        isRight();
    }

    @Test
    void anEventThatNeverHappenedIsNoticed() {
        historyBuilder.does(put("c", "4").build());
        var invented = Event.newBuilder()
                .setKv(historyBuilder.event(6).getKv().toBuilder().setKey(bytes("d")));
        historyBuilder.watch(all(6), created(), progress(6).addEvents(invented));
        breaks("WatchExact");
    }

    @Test
    void progressAheadOfAnEventIsNoticed() {
        historyBuilder.watch(all(2), created(), events(2, 3), progress(4), events(4), events(5));
        breaks("WatchBookmarkable");
    }

    @Test
    void eventsUnderARevisionThatHasNotComeYetAreNoticed() {
        historyBuilder.watch(all(2), created(), progress(5).addEvents(historyBuilder.event(2)), events(3, 4, 5));
        breaks("WatchBookmarkable");
    }

    /// One of two deletes with unknown outcome was applied: the one outside the watched range.
    @Test
    void progressSaysWhichUnknownWriteItWasNot() {
        historyBuilder
                .does(put("a", "4").build())
                .does(put("b", "5").build())
                .loses(delete("a"))
                .doesUnseen(delete("b"))
                .does(get("c"))
                .watch(all(6).setKey(bytes("a")).clearRangeEnd(), Watch.End.BROKEN, created(), events(6), progress(8));
        isRight();
    }

    @Test
    void progressBeforeTheBeginningIsNoticed() {
        historyBuilder.watch(all(5), created(), progress(3), events(5));
        breaks("WatchBookmarkable");
    }

    @Test
    void progressAheadOfTheEndIsNoticed() {
        historyBuilder.watch(all(2), Watch.End.BROKEN, created(), events(2, 3), progress(5));
        breaks("WatchBookmarkable");
    }

    @Test
    void aWatchIsCreatedFirst() {
        historyBuilder.watch(all(2), events(2), events(3, 4, 5));
        breaks("WatchLifecycle");
    }

    @Test
    void aWatchIsCreatedOnce() {
        historyBuilder.watch(all(2), created(), created(), events(2, 3, 4, 5));
        breaks("WatchLifecycle");
    }

    @Test
    void nothingComesAfterTheEnd() {
        historyBuilder.watch(
                all(2), Watch.End.CANCELED_BY_CLIENT, created(), progress(5).setCanceled(true), events(2, 3, 4, 5));
        breaks("WatchLifecycle");
    }

    @Test
    void aMemberCancelsForAReason() {
        historyBuilder.watch(
                all(2),
                Watch.End.CANCELED_BY_MEMBER,
                created(),
                events(2),
                progress(0).setCanceled(true));
        breaks("WatchLifecycle");
    }

    @Test
    void aRangeWithoutKeysIsCancelledAtOnce() {
        historyBuilder.watch(
                all(2).setKey(bytes("b")).setRangeEnd(bytes("a")),
                Watch.End.CANCELED_BY_MEMBER,
                created().setCanceled(true).setWatchId(-1));
        isRight();
    }

    @Test
    void aCompactedBeginningIsCancelled() {
        historyBuilder.does(compact(4));
        historyBuilder.watch(
                all(2),
                Watch.End.CANCELED_BY_MEMBER,
                created(),
                progress(0).setCanceled(true).setCompactRevision(4));
        isRight();
    }

    @Test
    void aWrongCompactedRevisionIsNoticed() {
        historyBuilder.does(compact(4));
        historyBuilder.watch(
                all(2),
                Watch.End.CANCELED_BY_MEMBER,
                created(),
                progress(0).setCanceled(true).setCompactRevision(3));
        breaks("WatchCompaction");
    }

    @Test
    void nobodyIsCancelledWhoNeedsNothingThatIsCompacted() {
        historyBuilder.does(compact(4));
        historyBuilder.watch(
                all(5),
                Watch.End.CANCELED_BY_MEMBER,
                created(),
                progress(0).setCanceled(true).setCompactRevision(4));
        breaks("WatchCompaction");
    }

    @Test
    void aCompactedBeginningThatIsSkippedIsNoticed() {
        historyBuilder.does(compact(4));
        historyBuilder.watch(all(2), created(), events(4, 5));
        breaks("WatchResumable");
    }

    @Test
    void aCompactedBeginningThatNobodyCancelsIsNoticed() {
        historyBuilder.watch(all(4), Watch.End.BROKEN, created(), events(4));
        historyBuilder.does(compact(5));
        historyBuilder.does(delete("x"));
        // Another stream shows that the member has not restarted.
        historyBuilder.watch(all(6), created());
        historyBuilder.watch(all(2).setKey(bytes("x")).clearRangeEnd(), created());
        var history = historyBuilder.history();
        var lasting = history.watches().getFirst().legs().getFirst();
        var late = new Watch.TimedResponse(historyBuilder.now() + 1, progress(5).build());
        var told = new ArrayList<>(lasting.told());
        told.set(0, new Watch.TimedResponse(0, told.getFirst().response()));
        told.add(late);
        var spoiled = CorruptedHistory.told(history, 0, 0, _ -> List.copyOf(told));
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> WatchCompaction.check(new ExpectedWatchStream(
                        spoiled,
                        StrictSerializability.check(spoiled),
                        spoiled.watches().getLast(),
                        0)))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("WatchCompaction"));
    }

    // Random histories

    /// Picks a response of the first watch, which covers all keys. Returns -1 if none has events.
    private static int anyResponseWithEvents(List<Watch.TimedResponse> told, Random random) {
        var candidates = IntStream.range(0, told.size())
                .filter(i -> told.get(i).response().getEventsCount() > 0)
                .toArray();
        return candidates.length == 0 ? -1 : candidates[random.nextInt(candidates.length)];
    }

    private static void spoils(
            Function<List<Watch.TimedResponse>, List<Watch.TimedResponse>> change, String... guarantees) {
        for (long seed : Seeds.range(0, 150)) {
            var history = RandomHistory.history(RandomHistory.Profile.SMALL, seed);
            var told = history.watches().getFirst().legs().getFirst().told();
            var spoiled = CorruptedHistory.told(history, 0, 0, change);
            if (!spoiled.watches().getFirst().legs().getFirst().told().equals(told)) {
                assertThatExceptionOfType(Violation.class)
                        .as("seed %d", seed)
                        .isThrownBy(() -> Checks.checkOnce(spoiled, RandomHistory.SLACK))
                        .satisfies(violation -> assertThat(violation.guarantee())
                                .as(violation.getMessage())
                                .isIn((Object[]) guarantees));
            }
        }
    }

    @Test
    void aResponseThatIsDoubledIsNoticedAnywhere() {
        var random = new Random(1);
        spoils(
                told -> {
                    int which = anyResponseWithEvents(told, random);
                    var changed = new ArrayList<>(told);
                    if (which >= 0) {
                        changed.add(which, told.get(which));
                    }
                    return changed;
                },
                "WatchUnique");
    }

    @Test
    void aResponseThatIsDroppedIsNoticedAnywhere() {
        var random = new Random(2);
        spoils(
                told -> {
                    int which = anyResponseWithEvents(told, random);
                    // The last response of a broken stream may have been in flight.
                    boolean isFollowed = which >= 0
                            && told.subList(which + 1, told.size()).stream()
                                    .anyMatch(later -> later.response().getEventsCount() > 0);
                    var changed = new ArrayList<>(told);
                    if (isFollowed) {
                        changed.remove(which);
                    }
                    return changed;
                },
                "WatchReliable",
                "WatchResumable",
                "WatchBookmarkable",
                "WatchCompaction");
    }

    @Test
    void aValueThatIsChangedIsNoticedAnywhere() {
        var random = new Random(3);
        spoils(
                told -> {
                    int which = anyResponseWithEvents(told, random);
                    return which < 0
                            ? told
                            : CorruptedHistory.response(told, which, response -> {
                                response.getEventsBuilder(0).getKvBuilder().setValue(bytes("spoiled"));
                                return response;
                            });
                },
                "WatchExact");
    }
}
