package dev.cetera.lab.sim.reference;

import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.v2.V2Event;
import dev.cetera.v2.V2Listing;
import dev.cetera.v2.V2Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Checks that v2 requests are linearizable and that a watch misses nothing.
///
/// The watched events yield a model of the files at every index. Each response carries an index, which must not be
/// older than any acknowledged before its request, and must agree with the model at that index. Confined to the
/// simulation thread.
public final class V2Checker {
    /// A check that must wait until the watch has reached `index`.
    private record Pending(long index, Runnable check) {}

    private final NavigableMap<Long, Map<String, String>> filesAt = new TreeMap<>(Map.of(0L, Map.of()));
    private final Map<Long, V2Event> events = new TreeMap<>();
    private final Set<String> writtenValues = new TreeSet<>();
    private final List<Pending> pending = new ArrayList<>();
    private long acknowledgedIndex;

    /// Returns the index of the last watched event.
    public long lastWatchedIndex() {
        return filesAt.lastKey();
    }

    /// Returns the highest index of any response.
    public long acknowledgedIndex() {
        return acknowledgedIndex;
    }

    public String valueOr(String key, String defaultValue) {
        return files(lastWatchedIndex()).getOrDefault(key, defaultValue);
    }

    private Map<String, String> files(long index) {
        return filesAt.floorEntry(index).getValue();
    }

    public void lastWatchedIndex(V2Event event) {
        var node = event.node();
        long index = node.modifiedIndex();
        var files = new TreeMap<>(files(index));
        var previous = event.previous() == null ? null : event.previous().value();
        require(index > lastWatchedIndex(), "the watch went back to " + event);
        require(Objects.equals(previous, files.get(node.key())), "the watch skipped an event before " + event);
        if (node.value() == null) {
            files.keySet().removeIf(key -> key.equals(node.key()) || key.startsWith(node.key() + "/"));
        } else {
            require(writtenValues.add(node.value()), "a write was applied twice: " + event);
            files.put(node.key(), node.value());
        }
        filesAt.put(index, files);
        events.put(index, event);
        runChecks(index);
    }

    /// Checks the response to a read.
    ///
    /// @param acknowledgedBefore the value of [#acknowledgedIndex] when the request was sent
    public void checkRead(V2Outcome.Listed outcome, long acknowledgedBefore) {
        var files = new TreeMap<String, String>();
        collect(outcome.listing(), files);
        long index = outcome.index();
        expect(
                index,
                acknowledgedBefore,
                () -> require(files.equals(files(index)), "a read at " + index + " returned " + files));
    }

    private static void collect(V2Listing listing, Map<String, String> files) {
        var node = listing.node();
        if (node.value() != null) {
            files.put(node.key(), node.value());
        }
        listing.children().forEachRemaining(child -> collect(child, files));
    }

    /// Checks the response to a write.
    ///
    /// @param acknowledgedBefore the value of [#acknowledgedIndex] when the request was sent
    public void checkWrite(Request request, V2Outcome outcome, long acknowledgedBefore) {
        var description = request.getMethod() + " " + request.getPath() + " " + request.getVal() + " -> " + outcome;
        switch (outcome) {
            case V2Outcome.Success(var event) ->
                expect(event.index(), acknowledgedBefore + 1, () -> {
                    var watchedEvent = events.get(event.index());
                    require(
                            watchedEvent != null
                                    && watchedEvent.node().key().equals(request.getPath())
                                    && request.getVal()
                                            .equals(Objects.toString(
                                                    watchedEvent.node().value(), "")),
                            "the watch did not see " + description);
                    require(!mustFail(request, event.index() - 1), "a condition was ignored: " + description);
                });
            case V2Outcome.Refused(var error) ->
                expect(
                        error.index(),
                        acknowledgedBefore,
                        () -> require(mayFail(request, error.index()), "no reason for " + description));
            default -> require(false, "no response for " + description);
        }
    }

    private boolean mustFail(Request request, long index) {
        var value = files(index).get(request.getPath());
        return request.hasPrevExist()
                ? value != null
                : !request.getPrevValue().isEmpty() && !request.getPrevValue().equals(value);
    }

    /// Returns whether the request may fail. The model has no directories, so deleting one without files may fail.
    private boolean mayFail(Request request, long index) {
        return request.getMethod().equals("DELETE")
                ? files(index).keySet().stream().noneMatch(key -> key.startsWith(request.getPath() + "/"))
                : mustFail(request, index);
    }

    private void expect(long index, long minIndex, Runnable check) {
        require(index >= minIndex, "a response has index " + index + " after " + minIndex + " was due");
        acknowledgedIndex = Math.max(acknowledgedIndex, index);
        pending.add(new Pending(index, check));
    }

    private void runChecks(long upTo) {
        pending.stream()
                .filter(pendingCheck -> pendingCheck.index <= upTo)
                .forEach(pendingCheck -> pendingCheck.check.run());
        pending.removeIf(pendingCheck -> pendingCheck.index <= upTo);
    }

    /// Runs the remaining checks.
    ///
    /// @param index the index of the recovered store, up to which all events were watched
    public void finish(long index) {
        require(
                index >= acknowledgedIndex,
                "index " + acknowledgedIndex + " was acknowledged, but the store is at " + index);
        runChecks(index);
    }

    private static void require(boolean condition, String violation) {
        ReferenceLog.check(condition, () -> "v2: " + violation);
    }
}
