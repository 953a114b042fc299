package dev.cetera.lab.check;

import static dev.cetera.lab.check.HistoryBuilder.compact;
import static dev.cetera.lab.check.HistoryBuilder.delete;
import static dev.cetera.lab.check.HistoryBuilder.deleteAll;
import static dev.cetera.lab.check.HistoryBuilder.get;
import static dev.cetera.lab.check.HistoryBuilder.progress;
import static dev.cetera.lab.check.HistoryBuilder.put;
import static dev.cetera.lab.check.HistoryBuilder.watchAll;
import static dev.cetera.rpc.GrpcRequests.bytes;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class WatchGuaranteesTest {
    /// Revisions 2 to 4 are puts, 5 deletes both keys.
    private final HistoryBuilder historyBuilder = new HistoryBuilder()
            .apply(put("a", "1").build())
            .apply(put("b", "2").build())
            .apply(put("a", "3").build())
            .apply(deleteAll())
            .settled();

    private void assertValid() {
        assertThatCode(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.TOLERANCE))
                .doesNotThrowAnyException();
    }

    private void assertViolation(String guarantee) {
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.TOLERANCE))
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
    void completeOrderedStreamIsValid() {
        historyBuilder.watch(watchAll(1), created(), events(2), events(3, 4), events(5), progress(5));
        assertValid();
    }

    @Test
    void skippedEventIsAViolation() {
        historyBuilder.watch(watchAll(0), progress(1).setCreated(true), events(2), events(4), events(5));
        assertViolation("WatchReliable");
    }

    @Test
    void skippedStartRevisionIsAViolation() {
        historyBuilder.watch(watchAll(2), created(), events(3, 4, 5));
        assertViolation("WatchResumable");
    }

    @Test
    void missingLastEventInASettledHistoryIsAViolation() {
        historyBuilder.watch(watchAll(0), progress(1).setCreated(true), events(2), events(3), events(4));
        assertViolation("WatchReliable");
    }

    @Test
    void brokenStreamMayBeIncomplete() {
        historyBuilder.watchStreams(
                historyBuilder.watchStream(watchAll(2), Watch.End.DISCONNECTED, created(), events(2)),
                historyBuilder.watchStream(watchAll(3), Watch.End.STILL_OPEN, created(), events(3), events(4, 5)));
        assertValid();
    }

    @Test
    void eventRepeatedOnAResumedStreamIsAViolation() {
        historyBuilder.watchStreams(
                historyBuilder.watchStream(watchAll(2), Watch.End.DISCONNECTED, created(), events(2), events(3)),
                historyBuilder.watchStream(watchAll(4), Watch.End.STILL_OPEN, created(), events(3), events(4, 5)));
        assertViolation("WatchUnique");
    }

    @Test
    void duplicateEventIsAViolation() {
        historyBuilder.watch(watchAll(2), created(), events(2), events(3), events(3), events(4, 5));
        assertViolation("WatchUnique");
    }

    @Test
    void reorderedEventsAreAViolation() {
        historyBuilder.watch(watchAll(2), created(), events(2), events(4), events(3), events(5));
        assertViolation("WatchOrdered");
    }

    @Test
    void reorderedSubRevisionsAreAViolation() {
        var swapped = new ArrayList<>(historyBuilder.state().eventsOf(5));
        Collections.reverse(swapped);
        historyBuilder.watch(
                watchAll(2), created(), events(2, 3, 4), progress(5).addAllEvents(swapped));
        assertViolation("WatchOrdered");
    }

    @Test
    void revisionSplitAcrossResponsesIsAViolation() {
        var deleteEvents = historyBuilder.state().eventsOf(5);
        historyBuilder.watch(
                watchAll(2),
                created(),
                events(2, 3, 4),
                progress(5).addEvents(deleteEvents.get(0)),
                progress(5).addEvents(deleteEvents.get(1)));
        assertViolation("WatchAtomic");
    }

    @Test
    void revisionSplitIntoFragmentsIsValid() {
        var deleteEvents = historyBuilder.state().eventsOf(5);
        historyBuilder.watch(
                watchAll(2).setFragment(true),
                created(),
                events(2, 3, 4),
                progress(5).addEvents(deleteEvents.get(0)).setFragment(true),
                progress(5).addEvents(deleteEvents.get(1)));
        assertValid();
    }

    @Test
    void missingLastFragmentIsAViolation() {
        var deleteEvents = historyBuilder.state().eventsOf(5);
        historyBuilder.watch(
                watchAll(2).setFragment(true),
                created(),
                events(2, 3, 4),
                progress(5).addEvents(deleteEvents.get(0)).setFragment(true),
                progress(5).addEvents(deleteEvents.get(1)).setFragment(true),
                progress(5));
        assertViolation("WatchAtomic");
    }

    @Test
    void partialRevisionIsAViolation() {
        historyBuilder.watch(
                watchAll(2), created(), events(2, 3, 4), progress(5).addEvents(historyBuilder.event(5)));
        assertViolation("WatchAtomic");
    }

    @Test
    void eventOutsideTheWatchedRangeIsAViolation() {
        historyBuilder.watch(watchAll(2).setKey(bytes("a")).clearRangeEnd(), created(), events(2), events(3));
        assertViolation("WatchFiltered");
    }

    @Test
    void eventOfAFilteredTypeIsAViolation() {
        historyBuilder.watch(watchAll(2).addFilters(FilterType.NOPUT), created(), events(2), events(5));
        assertViolation("WatchFiltered");
    }

    @Test
    void eventBeforeTheStartRevisionIsAViolation() {
        historyBuilder.watch(watchAll(4), created(), events(3), events(4, 5));
        assertViolation("WatchFiltered");
    }

    @Test
    void wrongPrevKvIsAViolation() {
        var event = historyBuilder.event(4).toBuilder();
        event.getPrevKvBuilder().setValue(bytes("2"));
        historyBuilder.watch(watchAll(2), created(), events(2, 3), progress(4).addEvents(event), events(5));
        assertViolation("WatchExact");
    }

    @Test
    void outdatedPrevKvIsAViolation() {
        historyBuilder.apply(put("b", "4").build());
        historyBuilder.apply(put("b", "5").build());
        historyBuilder.apply(put("b", "6").build());
        var event = historyBuilder.event(8).toBuilder()
                .setPrevKv(historyBuilder.event(6).getKv());
        historyBuilder.watch(watchAll(6), created(), events(6, 7), progress(8).addEvents(event));
        assertViolation("WatchExact");
    }

    @Test
    void missingPrevKvIsAViolation() {
        historyBuilder.watch(
                watchAll(4),
                created(),
                progress(4).addEvents(historyBuilder.event(4).toBuilder().clearPrevKv()),
                events(5));
        assertViolation("WatchExact");
    }

    @Test
    void compactedPrevKvMayBeMissing() {
        historyBuilder.apply(compact(4));
        historyBuilder.watch(
                watchAll(4),
                created(),
                progress(4).addEvents(historyBuilder.event(4).toBuilder().clearPrevKv()),
                events(5));
        assertValid();
    }

    @Test
    void inventedEventIsAViolation() {
        historyBuilder.apply(put("c", "4").build());
        var invented = Event.newBuilder()
                .setKv(historyBuilder.event(6).getKv().toBuilder().setKey(bytes("d")));
        historyBuilder.watch(watchAll(6), created(), progress(6).addEvents(invented));
        assertViolation("WatchExact");
    }

    @Test
    void progressNotificationBeforeItsEventIsAViolation() {
        historyBuilder.watch(watchAll(2), created(), events(2, 3), progress(4), events(4), events(5));
        assertViolation("WatchBookmarkable");
    }

    @Test
    void headerRevisionAheadOfUndeliveredEventsIsAViolation() {
        historyBuilder.watch(watchAll(2), created(), progress(5).addEvents(historyBuilder.event(2)), events(3, 4, 5));
        assertViolation("WatchBookmarkable");
    }

    /// One of two deletes with unknown outcome was applied: the one outside the watched range.
    @Test
    void progressNotificationRulesOutAnUnknownWrite() {
        historyBuilder
                .apply(put("a", "4").build())
                .apply(put("b", "5").build())
                .dropRequest(delete("a"))
                .applyWithoutResponse(delete("b"))
                .apply(get("c"))
                .watch(
                        watchAll(6).setKey(bytes("a")).clearRangeEnd(),
                        Watch.End.DISCONNECTED,
                        created(),
                        events(6),
                        progress(8));
        assertValid();
    }

    @Test
    void progressBelowTheStartRevisionIsAViolation() {
        historyBuilder.watch(watchAll(5), created(), progress(3), events(5));
        assertViolation("WatchBookmarkable");
    }

    @Test
    void progressPastUndeliveredEventsIsAViolation() {
        historyBuilder.watch(watchAll(2), Watch.End.DISCONNECTED, created(), events(2, 3), progress(5));
        assertViolation("WatchBookmarkable");
    }

    @Test
    void eventBeforeTheCreatedResponseIsAViolation() {
        historyBuilder.watch(watchAll(2), events(2), events(3, 4, 5));
        assertViolation("WatchLifecycle");
    }

    @Test
    void secondCreatedResponseIsAViolation() {
        historyBuilder.watch(watchAll(2), created(), created(), events(2, 3, 4, 5));
        assertViolation("WatchLifecycle");
    }

    @Test
    void eventAfterCancellationIsAViolation() {
        historyBuilder.watch(
                watchAll(2),
                Watch.End.CANCELED_BY_CLIENT,
                created(),
                progress(5).setCanceled(true),
                events(2, 3, 4, 5));
        assertViolation("WatchLifecycle");
    }

    @Test
    void cancellationWithoutAReasonIsAViolation() {
        historyBuilder.watch(
                watchAll(2),
                Watch.End.CANCELED_BY_MEMBER,
                created(),
                events(2),
                progress(0).setCanceled(true));
        assertViolation("WatchLifecycle");
    }

    @Test
    void emptyRangeMayBeCanceledAtCreation() {
        historyBuilder.watch(
                watchAll(2).setKey(bytes("b")).setRangeEnd(bytes("a")),
                Watch.End.CANCELED_BY_MEMBER,
                created().setCanceled(true).setWatchId(-1));
        assertValid();
    }

    @Test
    void cancelingACompactedStartRevisionIsValid() {
        historyBuilder.apply(compact(4));
        historyBuilder.watch(
                watchAll(2),
                Watch.End.CANCELED_BY_MEMBER,
                created(),
                progress(0).setCanceled(true).setCompactRevision(4));
        assertValid();
    }

    @Test
    void wrongCompactRevisionIsAViolation() {
        historyBuilder.apply(compact(4));
        historyBuilder.watch(
                watchAll(2),
                Watch.End.CANCELED_BY_MEMBER,
                created(),
                progress(0).setCanceled(true).setCompactRevision(3));
        assertViolation("WatchCompaction");
    }

    @Test
    void cancelingAWatchAboveTheCompactRevisionIsAViolation() {
        historyBuilder.apply(compact(4));
        historyBuilder.watch(
                watchAll(5),
                Watch.End.CANCELED_BY_MEMBER,
                created(),
                progress(0).setCanceled(true).setCompactRevision(4));
        assertViolation("WatchCompaction");
    }

    @Test
    void silentlySkippingCompactedEventsIsAViolation() {
        historyBuilder.apply(compact(4));
        historyBuilder.watch(watchAll(2), created(), events(4, 5));
        assertViolation("WatchResumable");
    }

    @Test
    void uncanceledWatchOfACompactedRevisionIsAViolation() {
        historyBuilder.watch(watchAll(4), Watch.End.DISCONNECTED, created(), events(4));
        historyBuilder.apply(compact(5));
        historyBuilder.apply(delete("x"));
        // Another stream shows that the member has not restarted.
        historyBuilder.watch(watchAll(6), created());
        historyBuilder.watch(watchAll(2).setKey(bytes("x")).clearRangeEnd(), created());
        var history = historyBuilder.history();
        var unbrokenStream = history.watches().getFirst().streams().getFirst();
        var lateResponse =
                new Watch.TimedResponse(historyBuilder.now() + 1, progress(5).build());
        var responses = new ArrayList<>(unbrokenStream.responses());
        responses.set(0, new Watch.TimedResponse(0, responses.getFirst().response()));
        responses.add(lateResponse);
        var corrupted = CorruptedHistory.withWatchResponses(history, 0, 0, _ -> List.copyOf(responses));
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> WatchCompaction.check(new ExpectedWatchStream(
                        corrupted,
                        StrictSerializability.check(corrupted),
                        corrupted.watches().getLast(),
                        0)))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("WatchCompaction"));
    }

    // Random histories

    /// Picks a response of the first watch, which covers all keys. Returns -1 if none has events.
    private static int randomResponseWithEvents(List<Watch.TimedResponse> responses, Random random) {
        var candidates = IntStream.range(0, responses.size())
                .filter(i -> responses.get(i).response().getEventsCount() > 0)
                .toArray();
        return candidates.length == 0 ? -1 : candidates[random.nextInt(candidates.length)];
    }

    private static void assertCorruptionIsDetected(
            Function<List<Watch.TimedResponse>, List<Watch.TimedResponse>> change, String... guarantees) {
        for (long seed : Seeds.range(0, 150)) {
            var history = RandomHistory.history(RandomHistory.Profile.SMALL, seed);
            var responses = history.watches().getFirst().streams().getFirst().responses();
            var corrupted = CorruptedHistory.withWatchResponses(history, 0, 0, change);
            if (!corrupted.watches().getFirst().streams().getFirst().responses().equals(responses)) {
                assertThatExceptionOfType(Violation.class)
                        .as("seed %d", seed)
                        .isThrownBy(() -> Checks.checkOnce(corrupted, RandomHistory.TOLERANCE))
                        .satisfies(violation -> assertThat(violation.guarantee())
                                .as(violation.getMessage())
                                .isIn((Object[]) guarantees));
            }
        }
    }

    @Test
    void duplicatedResponseIsDetectedInRandomHistories() {
        var random = new Random(1);
        assertCorruptionIsDetected(
                responses -> {
                    int index = randomResponseWithEvents(responses, random);
                    var changed = new ArrayList<>(responses);
                    if (index >= 0) {
                        changed.add(index, responses.get(index));
                    }
                    return changed;
                },
                "WatchUnique");
    }

    @Test
    void droppedResponseIsDetectedInRandomHistories() {
        var random = new Random(2);
        assertCorruptionIsDetected(
                responses -> {
                    int index = randomResponseWithEvents(responses, random);
                    // The last response of a broken stream may have been in flight.
                    boolean isFollowed = index >= 0
                            && responses.subList(index + 1, responses.size()).stream()
                                    .anyMatch(later -> later.response().getEventsCount() > 0);
                    var changed = new ArrayList<>(responses);
                    if (isFollowed) {
                        changed.remove(index);
                    }
                    return changed;
                },
                "WatchReliable",
                "WatchResumable",
                "WatchBookmarkable",
                "WatchCompaction");
    }

    @Test
    void changedValueIsDetectedInRandomHistories() {
        var random = new Random(3);
        assertCorruptionIsDetected(
                responses -> {
                    int index = randomResponseWithEvents(responses, random);
                    return index < 0
                            ? responses
                            : CorruptedHistory.replaceResponse(responses, index, response -> {
                                response.getEventsBuilder(0).getKvBuilder().setValue(bytes("spoiled"));
                                return response;
                            });
                },
                "WatchExact");
    }
}
