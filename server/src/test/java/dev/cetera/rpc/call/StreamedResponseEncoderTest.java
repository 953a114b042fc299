package dev.cetera.rpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.apply.ResponseOutline;
import dev.cetera.http.LazyValues;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class StreamedResponseEncoderTest {
    private static final ResponseHeader HEADER =
            ResponseHeader.newBuilder().setRevision(7).build();

    /// Generates the outline of a transaction's response, in which the first operation has a gap.
    private static final class Generator {
        final List<ResponseOutline.Gap> gaps = new ArrayList<>();
        private final Random random;
        private final long kvBytes;
        private int operation;
        int keyValueCount;

        Generator(Random random, long kvBytes) {
            this.random = random;
            this.kvBytes = kvBytes;
        }

        TxnResponse txn(int depth) {
            var txn = TxnResponse.newBuilder().setHeader(HEADER).setSucceeded(random.nextBoolean());
            while (operation == 0 || random.nextInt(4) > 0) {
                var op = ResponseOp.newBuilder();
                switch (random.nextInt(depth < 3 ? 5 : 4)) {
                    case 0 ->
                        op.setResponseRange(RangeResponse.newBuilder()
                                .setHeader(header(30))
                                .setMore(random.nextBoolean())
                                .setCount(random.nextInt(3)));
                    case 1 -> op.setResponsePut(PutResponse.newBuilder().setHeader(header(1)));
                    case 2 ->
                        op.setResponseDeleteRange(DeleteRangeResponse.newBuilder()
                                .setHeader(header(30))
                                .setDeleted(2));
                    case 3 -> {}
                    default -> op.setResponseTxn(txn(depth + 1));
                }
                txn.addResponses(op);
            }
            return txn.build();
        }

        /// Starts an operation, which may have a gap.
        private ResponseHeader header(int maxKvs) {
            if (operation == 0 || random.nextBoolean()) {
                int missing = 1 + random.nextInt(maxKvs);
                gaps.add(new ResponseOutline.Gap(operation, missing, missing * kvBytes));
                keyValueCount += missing;
            }
            operation++;
            return HEADER;
        }
    }

    private static final class ChunkCollector implements ChunkedResponseSink.ChunkConsumer {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        boolean complete;

        @Override
        public void onChunk(byte[] chunk, int length, boolean last) {
            bytes.write(chunk, 0, length);
            complete = last;
        }

        @Override
        public void onFailure() {
            throw new AssertionError("the response ended early");
        }
    }

    @Test
    void theChunksAreTheEncodingOfTheCompleteMessage() {
        Seeds.forEach(200, seed -> {
            var random = new Random(seed);
            int valueBytes = random.nextInt(1_000);
            var generator = new Generator(random, new LazyValues(1, valueBytes).bytes());
            var outline = new ResponseOutline<>(generator.txn(0), generator.gaps);
            var kvs = new LazyValues(generator.keyValueCount, valueBytes);
            var expected = outline.fill(IntStream.range(0, generator.keyValueCount)
                    .mapToObj(kvs::keyValueAt)
                    .toList());

            var layout = ResponseLayout.of(outline);
            var encoder = new StreamedResponseEncoder(layout, kvs, () -> {});
            var collector = new ChunkCollector();
            while (!collector.complete) {
                encoder.nextChunk(1 + random.nextInt(5_000), collector);
            }

            assertThat(collector.bytes.toByteArray()).isEqualTo(expected.toByteArray());
            assertThat(layout.size()).isEqualTo(expected.getSerializedSize());
        });
    }
}
