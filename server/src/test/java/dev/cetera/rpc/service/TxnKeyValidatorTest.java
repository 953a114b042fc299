package dev.cetera.rpc.service;

import static dev.cetera.rpc.GrpcRequests.putOp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class TxnKeyValidatorTest {
    private static final int BLOCKS = 5;

    /// The bytes (a, b) hash like (a + 1, b - 31), so all these keys collide.
    private static ByteString key(int number) {
        var key = new byte[2 * BLOCKS];
        int rest = number;
        for (int i = 0; i < BLOCKS; i++, rest /= 8) {
            key[2 * i] = (byte) ('A' + rest % 8);
            key[2 * i + 1] = (byte) (127 - 31 * (rest % 8));
        }
        return ByteString.copyFrom(key);
    }

    private static RequestOp nested(TxnRequest.Builder inner) {
        return RequestOp.newBuilder().setRequestTxn(inner).build();
    }

    @Test
    void keysWithCollidingHashesAreValidatedQuickly() {
        assertThat(key(1).hashCode()).isEqualTo(key(7 * 8 + 3).hashCode());
        var inner = TxnRequest.newBuilder();
        for (int i = 0; i < 1 << (3 * BLOCKS); i++) {
            inner.addSuccess(putOp(PutRequest.newBuilder().setKey(key(i))));
        }
        var request = TxnRequest.newBuilder()
                .addSuccess(nested(TxnRequest.newBuilder().addSuccess(nested(inner))))
                .build();
        assertTimeout(
                Duration.ofSeconds(3),
                () -> assertThat(TxnKeyValidator.areDistinct(request)).isTrue());
    }
}
