package dev.cetera.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The client side of a watch stream, with flow control that the test sets.
final class TestClient implements WatchSink {
    Runnable onAbort = () -> {
        throw new AssertionError("the stream was aborted");
    };

    final List<Response> received = new ArrayList<>();
    Consumer<Response> onResponse = _ -> {};
    /// The number of responses that it accepts before it becomes unwritable.
    int capacity = Integer.MAX_VALUE;
    int requestPermits;
    long maxEventBytes = Long.MAX_VALUE;
    final List<Long> tooLargeRevisions = new ArrayList<>();
    /// The size of the largest response or part that it has received.
    long maxPartBytes;

    /// Whether a transfer is active, which may send a part after the stream has become unwritable.
    BooleanSupplier isTransferring = () -> false;

    private @Nullable Response lastFragment;
    private final List<Events> parts = new ArrayList<>();

    @Override
    public boolean isReady() {
        return capacity > 0;
    }

    @Override
    public void send(Response response) {
        assertThat(parts).as("nothing between the parts of a response").isEmpty();
        consumeCapacity(response);
        receive(response);
    }

    private void consumeCapacity(Response part) {
        assertThat(capacity > 0 || lastFragment != null || isTransferring.getAsBoolean())
                .as("sent only where there is room")
                .isTrue();
        capacity -= capacity > 0 ? 1 : 0;
        maxPartBytes = Math.max(maxPartBytes, part.events().size());
    }

    private void receive(Response response) {
        if (lastFragment != null) {
            assertThat(response.watchId()).as("nothing between fragments").isEqualTo(lastFragment.watchId());
            assertThat(response.events().count()).isPositive();
        }
        lastFragment = response.fragment() ? response : null;
        received.add(response);
        onResponse.accept(response);
    }

    @Override
    public void sendPart(Response part, long offset, long eventBytes) {
        assertThat(offset).isEqualTo(parts.stream().mapToLong(Events::size).sum());
        assertThat(part.events().size()).isBetween(1L, eventBytes - offset);
        consumeCapacity(part);
        parts.add(part.events());
        if (offset + part.events().size() == eventBytes) {
            var allEvents = Events.concat(parts);
            parts.clear();
            receive(Response.events(part.watchId(), part.revision(), allEvents));
        }
    }

    @Override
    public long maxEventBytes() {
        return maxEventBytes;
    }

    @Override
    public void onRevisionTooLarge(long revision) {
        tooLargeRevisions.add(revision);
    }

    @Override
    public void requestNext() {
        requestPermits++;
        assertThat(requestPermits).as("one request at a time").isEqualTo(1);
    }

    void consumeRequestPermit() {
        requestPermits--;
        assertThat(requestPermits).as("requests only when allowed").isZero();
    }

    Response lastResponse() {
        return received.getLast();
    }

    @Override
    public void abort() {
        onAbort.run();
    }
}
