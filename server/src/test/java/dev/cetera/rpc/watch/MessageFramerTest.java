package dev.cetera.rpc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.mvcc.Changes;
import dev.cetera.rpc.DirectConnection;
import dev.cetera.rpc.watch.WatchTestHistory.Op;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.KeyRange;
import dev.cetera.watch.Response;
import dev.cetera.watch.WatchCounters;
import dev.cetera.watch.WatchHub;
import dev.cetera.watch.WatchLimits;
import dev.cetera.watch.WatchSink;
import dev.cetera.watch.WatchSpec;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests which bytes the watchers of one key share.
class MessageFramerTest {
    private static final byte[] ALL = {0};

    private final WatchTestHistory history = new WatchTestHistory();

    /// A client that records its responses.
    private static final class Client implements WatchSink {
        final List<Response> responses = new ArrayList<>();

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void send(Response response) {
            responses.add(response);
        }

        @Override
        public void sendPart(Response part, long offset, long eventBytes) {
            throw new IllegalStateException("every response fits in memory");
        }

        @Override
        public long maxEventBytes() {
            return 0;
        }

        @Override
        public void onRevisionTooLarge(long revision) {}

        @Override
        public void requestNext() {}

        @Override
        public void abort() {
            throw new IllegalStateException("no response is sent in parts");
        }

        DirectConnection.Frames framed() throws IOException {
            var messageFramer = new MessageFramer();
            messageFramer.add(message());
            var frames = messageFramer.take();
            assertThat(frames.contentBytes()).isEqualTo(message().size());
            assertThat(Arrays.copyOfRange(bytes(frames), DirectConnection.Frames.PREFIX_BYTES, bytes(frames).length))
                    .isEqualTo(message().stream().readAllBytes());
            return frames;
        }

        private WatchMessage message() {
            return WatchMessage.of(new byte[0], responses.getLast());
        }

        private static byte[] bytes(DirectConnection.Frames frames) {
            var out = new ByteArrayOutputStream();
            frames.leadingArrays().forEach(out::writeBytes);
            out.write(frames.bytes(), 0, frames.length());
            return out.toByteArray();
        }
    }

    /// Dispatches the changes to two clients that watch all keys.
    private List<Client> dispatchToTwoClients(Changes changes) throws IOException {
        var ring = new EventRing(changes.revision() - 1);
        var hub = new WatchHub(ring, history, WatchLimits.DEFAULTS, new WatchCounters());
        var clients = List.of(new Client(), new Client());
        for (var client : clients) {
            hub.create(hub.open(client, 0), WatchSpec.of(KeyRange.of(ALL, ALL)));
        }
        ring.append(changes);
        assertThat(hub.dispatch(hub.newestRevision(), Long.MAX_VALUE)).isTrue();
        return clients;
    }

    /// Returns the number of bytes in the first frames that the second do not share.
    private static int unsharedBytes(DirectConnection.Frames frames, DirectConnection.Frames other) {
        Set<byte[]> shared = Collections.newSetFromMap(new IdentityHashMap<>());
        shared.addAll(other.leadingArrays());
        return frames.contentBytes()
                - frames.leadingArrays().stream()
                        .filter(shared::contains)
                        .mapToInt(array -> array.length)
                        .sum();
    }

    @Test
    void largeValueIsSharedByAllWatchers() throws Exception {
        var changes = history.put("k", "v".repeat(1 << 20));
        var clients = dispatchToTwoClients(changes);
        var first = clients.getFirst().framed();
        var value = changes.events().getFirst().kv().encoded();
        assertThat(first.leadingArrays()).anySatisfy(array -> assertThat(array).isSameAs(value));
        assertThat(unsharedBytes(first, clients.getLast().framed())).isLessThan(100);
    }

    @Test
    void largeBatchOfSmallEventsIsSharedByAllWatchers() throws Exception {
        var ops = IntStream.range(0, 10_000).mapToObj(i -> new Op("k" + i, "v".repeat(100)));
        var clients = dispatchToTwoClients(history.apply(ops.toArray(Op[]::new)));
        var first = clients.getFirst().framed();
        assertThat(first.contentBytes()).isGreaterThan(1_000_000);
        assertThat(unsharedBytes(first, clients.getLast().framed())).isLessThan(20_000);
    }

    @Test
    void smallResponseIsCopiedIntoOneArray() throws Exception {
        assertThat(dispatchToTwoClients(history.put("k", "v"))
                        .getFirst()
                        .framed()
                        .leadingArrays())
                .isEmpty();
    }
}
