package dev.cetera.lab.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Watch;
import dev.cetera.lab.history.Watch.End;
import dev.cetera.testkit.Seeds;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class WatchClientTest {
    private static FakeCluster runWithStreamFailures(long seed) {
        return runWithStreamFailures(seed, FakeCluster.defaultProfile(seed));
    }

    private static FakeCluster runWithStreamFailures(long seed, Profile profile) {
        var cluster = new FakeCluster(profile, seed);
        cluster.members.forEach(member -> member.maxFragmentEvents = 2);
        var random = new Random(seed);
        for (int i = 0; i < 30; i++) {
            var victim = cluster.members.get(random.nextInt(2));
            cluster.scheduler.schedule(
                    random.nextLong(30 * FakeScheduler.SECOND), () -> victim.fail(Status.UNAVAILABLE));
        }
        return cluster.run(30).end();
    }

    @Test
    void watchReceivesEachEventOnceDespiteStreamFailures() {
        int reconnects = 0;
        for (long seed : Seeds.range(0, 8)) {
            var cluster = runWithStreamFailures(seed);
            assertThat(cluster.workload.isSettled()).isTrue();
            for (var watch : cluster.history().watches()) {
                reconnects += watch.streams().size() - 1;
                long fromRevision = startRevision(watch);
                if (fromRevision > 0) {
                    var expectedEvents = watch.streams().getLast().end() == End.STILL_OPEN
                            ? events(watch)
                            : expectedEventsFrom(cluster.store, watch, fromRevision)
                                    .subList(0, events(watch).size());
                    assertThat(events(watch)).isEqualTo(expectedEvents);
                    if (watch.streams().getLast().end() == End.STILL_OPEN) {
                        assertThat(expectedEvents).isEqualTo(expectedEventsFrom(cluster.store, watch, fromRevision));
                    }
                }
            }
        }
        assertThat(reconnects).isGreaterThan(40);
    }

    /// Returns the first revision that the watch must receive, or 0 if it was never created.
    private static long startRevision(Watch watch) {
        for (var watchStream : watch.streams()) {
            if (watchStream.request().getStartRevision() > 0) {
                return watchStream.request().getStartRevision();
            }
            if (!watchStream.responses().isEmpty()) {
                return watchStream.responses().getFirst().response().getCanceled()
                        ? 0
                        : watchStream
                                        .responses()
                                        .getFirst()
                                        .response()
                                        .getHeader()
                                        .getRevision()
                                + 1;
            }
        }
        return 0;
    }

    private static List<Event> events(Watch watch) {
        return watch.streams().stream()
                .flatMap(watchStream -> watchStream.responses().stream())
                .flatMap(timedResponse -> timedResponse.response().getEventsList().stream())
                .toList();
    }

    private static List<Event> expectedEventsFrom(FakeStore store, Watch watch, long fromRevision) {
        var request = watch.streams().getFirst().request();
        var range = new Keyspace.Range(request.getKey(), request.getRangeEnd());
        return store.events().stream()
                .filter(event -> event.getKv().getModRevision() >= fromRevision
                        && range.covers(event.getKv().getKey())
                        && !isFiltered(request, event))
                .toList();
    }

    private static boolean isFiltered(WatchCreateRequest request, Event event) {
        return request.getFiltersList()
                .contains(event.getType() == Event.EventType.PUT ? FilterType.NOPUT : FilterType.NODELETE);
    }

    @Test
    void resumedWatchStartsAfterTheLastKnownRevision() {
        for (var watch : runWithStreamFailures(21).history().watches()) {
            long nextRevision = watch.streams().getFirst().request().getStartRevision();
            for (var watchStream : watch.streams()) {
                assertThat(watchStream.request().getStartRevision()).isEqualTo(nextRevision);
                for (var timedResponse : watchStream.responses()) {
                    var response = timedResponse.response();
                    if (response.getEventsCount() > 0) {
                        nextRevision = Math.max(
                                nextRevision,
                                response.getEventsList().getLast().getKv().getModRevision() + 1);
                    } else if (!response.getCanceled() && (!response.getCreated() || nextRevision == 0)) {
                        nextRevision =
                                Math.max(nextRevision, response.getHeader().getRevision() + 1);
                    }
                }
            }
        }
    }

    @Test
    void incompleteFragmentedResponseIsDiscarded() {
        for (var watch : runWithStreamFailures(22).history().watches()) {
            for (var watchStream : watch.streams()) {
                if (!watchStream.responses().isEmpty()) {
                    assertThat(watchStream.responses().getLast().response().getFragment())
                            .isFalse();
                }
            }
        }
    }

    @Test
    void watchesCoverEveryOptionAndEveryEndReason() {
        var watches = new ArrayList<Watch>();
        for (long seed = 30; seed < 36; seed++) {
            watches.addAll(new FakeCluster(FakeCluster.defaultProfile(seed).with(OperationKind.COMPACT, 3), seed)
                    .run(30)
                    .history()
                    .watches());
        }
        var streams =
                watches.stream().flatMap(watch -> watch.streams().stream()).toList();
        var requests = streams.stream().map(Watch.WatchStream::request).toList();

        assertThat(streams.stream().map(Watch.WatchStream::end).collect(Collectors.toSet()))
                .containsExactlyInAnyOrder(End.values());
        assertThat(requests).anyMatch(request -> request.getStartRevision() == 0);
        assertThat(requests).anyMatch(request -> request.getStartRevision() > 0);
        assertThat(requests).anyMatch(WatchCreateRequest::getPrevKv);
        assertThat(requests).anyMatch(WatchCreateRequest::getFragment);
        assertThat(requests).anyMatch(WatchCreateRequest::getProgressNotify);
        assertThat(requests).anyMatch(request -> request.getWatchId() > 0);
        assertThat(requests.stream()
                        .flatMap(request -> request.getFiltersList().stream())
                        .collect(Collectors.toSet()))
                .hasSize(2);
        assertThat(requests.stream()
                        .map(request -> request.getRangeEnd().isEmpty())
                        .collect(Collectors.toSet()))
                .hasSize(2);
    }

    @Test
    void firstWatchReceivesEveryEventOfTheStore() {
        var cluster = runWithStreamFailures(50, FakeCluster.defaultProfile(50).with(OperationKind.COMPACT, 0));
        var fullWatch = cluster.history().watches().getFirst();

        assertThat(events(fullWatch)).as("events").hasSameSizeAs(cluster.store.events());
        assertThat(events(fullWatch).equals(cluster.store.events())).isTrue();
        assertThat(fullWatch.streams().getLast().end()).isEqualTo(End.STILL_OPEN);
    }

    @Test
    void unresponsiveMemberIsReportedAtTheEnd() {
        var unresponsive = new ArrayList<String>();
        for (long seed = 60; seed < 66; seed++) {
            var cluster = new FakeCluster(FakeCluster.defaultProfile(seed), seed);
            cluster.workload.onProgressTimeout(unresponsive::add);
            cluster.run(10);
            cluster.member1.dropsResponses = true;
            cluster.scheduler.advance(5 * FakeScheduler.SECOND);
            cluster.end();
        }
        assertThat(unresponsive).isNotEmpty().containsOnly("one");
    }

    @Test
    void unsolicitedWatchResponseFailsTheRunButKeepsTheHistory() {
        var cluster = new FakeCluster(FakeCluster.defaultProfile(70), 70);
        cluster.members.forEach(member -> member.duplicatesCreateResponse = true);
        cluster.run(10);
        assertThatThrownBy(cluster::end).hasMessageContaining("responses that belong to no watch");
        assertThat(cluster.history().operations()).isNotEmpty();
    }

    @Test
    void unreliableProgressNotificationsAreNotRecorded() {
        var profile = FakeCluster.defaultProfile(40);
        var history = new FakeCluster(profile.with(Profile.Progress.INFORMATIONAL), 40)
                .run(30)
                .history();
        assertThat(countProgressNotifications(history)).isZero();
        assertThat(countProgressNotifications(
                        new FakeCluster(profile, 40).run(30).history()))
                .isPositive();
    }

    private static long countProgressNotifications(History history) {
        return history.watches().stream()
                .flatMap(watch -> watch.streams().stream())
                .flatMap(watchStream -> watchStream.responses().stream())
                .filter(timedResponse -> timedResponse.response().getWatchId() == -1
                        && !timedResponse.response().getCanceled())
                .count();
    }
}
