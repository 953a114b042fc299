package dev.cetera.node.request;

import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.disk.FakeDisk;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.StreamedRange;
import dev.cetera.node.StreamedResponse;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.schema.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Lists the keys of a lease that are too large for one chunk.
class LeaseKeysTest {
    private static final long LEASE = 7;
    private static final LeaseTimeToLiveRequest REQUEST = timeToLiveWithKeysRequest(LEASE);

    private final SteppedEngine member;
    private final LocalNode node;
    private final List<ByteString> keys = new ArrayList<>();

    LeaseKeysTest() throws Exception {
        member = SteppedEngine.started(new FakeDisk(1));
        member.propose(SteppedEngine.grant(LEASE, 600));
        for (int i = 100; i < 400; i++) {
            var key = i + "k".repeat(1_000);
            keys.add(ByteString.copyFromUtf8(key));
            member.propose(SteppedEngine.put(key, "", LEASE));
        }
        member.runUntilIdle();
        node = new LocalNode(member.engine, new BlockingExecutor(Runnable::run, member.fatalErrors::add));
    }

    @AfterEach
    void close() throws Exception {
        member.close();
        assertThat(member.fatalErrors).isEmpty();
    }

    private StreamedRange openKeyStream() {
        var response = new RecordingCallback<StreamedResponse<LeaseTimeToLiveResponse>>();
        node.leaseTimeToLive(REQUEST, response);
        return Objects.requireNonNull(response.values.getFirst().stream());
    }

    private static List<ByteString> nextChunk(StreamedRange stream) {
        var chunk = new RecordingCallback<List<KeyValue>>();
        stream.readNext(1, chunk);
        return chunk.values.getFirst().stream()
                .map(key -> ByteString.copyFrom(key.encoded()))
                .toList();
    }

    @Test
    void keysAreStreamedAsOfTheRequest() throws Exception {
        var stream = openKeyStream();
        var received = new ArrayList<>(nextChunk(stream));
        assertThat(received).hasSizeLessThan(keys.size());
        member.propose(SteppedEngine.put("attached later", "", LEASE));
        member.put(keys.getLast().toStringUtf8(), "detached");
        member.runUntilIdle();

        for (var chunk = nextChunk(stream); !chunk.isEmpty(); chunk = nextChunk(stream)) {
            received.addAll(chunk);
        }

        assertThat(received).isEqualTo(keys);
        assertThat(stream.kvCount()).isEqualTo(keys.size());
    }

    @Test
    void aCompactionOfTheRevisionAbortsTheStream() throws Exception {
        var stream = openKeyStream();
        member.put("later", "");
        member.compact(keys.size() + 2L);
        member.runUntilIdle();

        assertThat(nextChunk(stream)).isEmpty();
    }

    @Test
    void aPeerGetsTheKeysOnlyIfTheyFitInMemory() {
        var response = new RecordingCallback<LeaseTimeToLiveResponse>();
        var memory = member.engine.sortMemory();
        var wholeBudget = Objects.requireNonNull(memory.tryAcquireAll(memory.limitBytes()));
        node.localTimeToLive(REQUEST, response);
        assertThat(response.refusals).containsExactly(Refusal.ANSWER_TOO_LARGE);
        assertThat(memory.refusals()).isOne();

        wholeBudget.release().run();
        node.localTimeToLive(REQUEST, response);

        assertThat(response.values.getFirst().getKeysList()).isEqualTo(keys);
        assertThat(memory.usedBytes()).isZero();
    }
}
