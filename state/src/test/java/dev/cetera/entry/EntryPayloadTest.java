package dev.cetera.entry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.api.etcdserverpb.RequestHeader;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.golang.RawText;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class EntryPayloadTest {
    /// Entries of a real log (golden wal fresh-3.3).
    private static final String ATTRIBUTES =
            "0881ea85ebd4c0a8902012035055541a262f302f6d656d626572732f373834333664323934"
                    + "323637323032302f6174747269627574657322357b226e616d65223a226d31222c22636c69656e7455524c73223a5b22687474703a"
                    + "2f2f3132372e302e302e313a3331303030225d7d2800320038004800500058006000680070007800800100";

    private static final String VERSION =
            "0884ea85ebd4c0a8902012035055541a0a2f302f76657273696f6e2205332e332e302800320038"
                    + "004800500058006000680070007800800100";
    private static final String PUT = "220a0a03666f6f1203626172a2060a0885ea85ebd4c0a89020";

    private static EntryPayload decode(String hex) throws InvalidProtocolBufferException {
        return EntryPayload.decode(HexFormat.of().parseHex(hex));
    }

    @Test
    void emptyDataDecodesAsEmptyPayload() throws InvalidProtocolBufferException {
        assertThat(EntryPayload.decode(new byte[0])).isEqualTo(new EntryPayload.Empty());
    }

    @Test
    void etcdPutEntryDecodesAsV3Request() throws InvalidProtocolBufferException {
        assertThat(decode(PUT)).isInstanceOfSatisfying(EntryPayload.V3.class, v3 -> {
            assertThat(v3.request().getPut().getKey().toStringUtf8()).isEqualTo("foo");
            assertThat(Long.toHexString(v3.id())).isEqualTo("2020a2054d617505");
        });
    }

    @Test
    void etcdV2EntriesDecodeAsV2Requests() throws InvalidProtocolBufferException {
        assertThat(decode(ATTRIBUTES))
                .isInstanceOfSatisfying(
                        EntryPayload.V2.class,
                        v2 -> assertThat(v2.request().getPath()).isEqualTo("/0/members/78436d2942672020/attributes"));
        assertThat(decode(VERSION))
                .isInstanceOfSatisfying(
                        EntryPayload.V2.class,
                        v2 -> assertThat(v2.request().getVal()).isEqualTo("3.3.0"));
    }

    @Test
    void everyV2MethodDecodesAsV2Request() throws InvalidProtocolBufferException {
        for (var method : List.of("PUT", "POST", "DELETE", "QGET", "SYNC")) {
            var request = Request.newBuilder()
                    .setID(-1)
                    .setMethod(method)
                    .setPath(method.equals("SYNC") ? "" : "/1/k")
                    .setVal("")
                    .setDir(false)
                    .setPrevValue("")
                    .setPrevIndex(0)
                    .setExpiration(0)
                    .setTime(5)
                    .build();
            assertThat(EntryPayload.decode(request.toByteArray())).as(method).isEqualTo(new EntryPayload.V2(request));
        }
    }

    @Test
    void aWrappedV2RequestIsUnwrapped() throws InvalidProtocolBufferException {
        var request = Request.newBuilder().setMethod("PUT").setPath("/1/k").build();
        var wrapped = InternalRaftRequest.newBuilder().setV2(request).build();
        assertThat(EntryPayload.decode(wrapped.toByteArray())).isEqualTo(new EntryPayload.V2(request));
    }

    @Test
    void unknownFieldsOfAnyWireTypeAreSkipped() throws InvalidProtocolBufferException {
        // field 3000 as varint, fixed64, bytes, fixed32, and a group that holds a varint
        var unknown = "c0bb0105" + "c1bb010102030405060708" + "c2bb01020102" + "c5bb0101020304" + "c3bb010807c4bb01";
        assertThat(decode(PUT + unknown)).isInstanceOf(EntryPayload.V3.class);
    }

    @Test
    void wrongWireTypeIsDetectedAtAnyDepth() throws InvalidProtocolBufferException {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        // field 3 of a put, the lease, as bytes
        var badPut = put.toByteString().concat(ByteString.copyFrom(new byte[] {0x1a, 0}));
        var op = lengthDelimited(2, badPut);
        var txn = lengthDelimited(2, op);
        // These are valid v2 requests with one string field each, so they decode as v2.
        assertThat(decode(lengthDelimited(4, badPut))).isInstanceOf(EntryPayload.V2.class);
        assertThat(decode(lengthDelimited(6, txn))).isInstanceOf(EntryPayload.V2.class);
        assertThat(decode(lengthDelimited(6, lengthDelimited(2, lengthDelimited(4, txn)))))
                .isInstanceOf(EntryPayload.V2.class);
        // A lease grant stands where a v2 request has a boolean.
        assertUndecodable(lengthDelimited(8, ByteString.EMPTY).concat(lengthDelimited(4, badPut)));
        assertUndecodable(ByteString.copyFrom(new byte[] {0x20, 1}));
        assertUndecodable(ByteString.copyFrom(new byte[] {0x24}));
        assertUndecodable(ByteString.copyFrom(new byte[] {0}));
    }

    private static EntryPayload decode(ByteString data) throws InvalidProtocolBufferException {
        return EntryPayload.decode(data.toByteArray());
    }

    /// Returns a transaction with the deepest nesting that a Go member accepts by default.
    private static TxnRequest deepTransaction() {
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < 128; i++) {
            txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(txn));
        }
        return txn.build();
    }

    @Test
    void deeplyNestedTxnIsDecoded() throws InvalidProtocolBufferException {
        var request = InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setID(7))
                .setTxn(deepTransaction())
                .build();
        assertThat(EntryPayload.decode(request.toByteArray())).isEqualTo(new EntryPayload.V3(request));
    }

    private static ByteString lengthDelimited(int field, ByteString body) {
        return ByteString.copyFrom(new byte[] {(byte) (field << 3 | 2), (byte) body.size()})
                .concat(body);
    }

    private static void assertUndecodable(ByteString data) {
        assertThatThrownBy(() -> EntryPayload.decode(data.toByteArray()))
                .isInstanceOf(InvalidProtocolBufferException.class);
    }

    @Test
    void truncatedOrCorruptEntryDecodesOrThrowsTypedError() {
        for (var hex : List.of(PUT, ATTRIBUTES, VERSION)) {
            var valid = HexFormat.of().parseHex(hex);
            for (int length = 1; length < valid.length; length++) {
                assertDecodesOrThrowsTypedError(Arrays.copyOf(valid, length));
            }
            var random = new Random(hex.length());
            for (int i = 0; i < 20_000; i++) {
                var mutated = valid.clone();
                mutated[random.nextInt(mutated.length)] = (byte) random.nextInt(256);
                assertDecodesOrThrowsTypedError(mutated);
            }
        }
    }

    private static void assertDecodesOrThrowsTypedError(byte[] data) {
        EntryPayload payload;
        try {
            payload = EntryPayload.decode(data);
        } catch (InvalidProtocolBufferException e) {
            assertThat(e).hasMessageMatching("(?s).+");
            return;
        }
        assertThat(payload).isNotNull();
    }

    /// Any client can make a Go member propose such a name, and the entry must not stop the other members.
    @Test
    void nonUtf8UserNameIsDecoded() throws InvalidProtocolBufferException {
        assertThat(decode("a20602" + "084d" + "f244" + "04" + "0a02fffe"))
                .isInstanceOfSatisfying(EntryPayload.V3.class, v3 -> {
                    assertThat(v3.id()).isEqualTo(77);
                    assertThat(RawText.toDisplayString(
                                    v3.request().getAuthUserGet().getName()))
                            .isEqualTo("\ufffd\ufffd");
                });
        assertThat(decode("a20605" + "084d" + "1201fc" + "220a0a03666f6f1203626172"))
                .isInstanceOfSatisfying(EntryPayload.V3.class, v3 -> {
                    assertThat(RawText.toDisplayString(v3.request().getHeader().getUsername()))
                            .isEqualTo("\ufffd");
                    assertThat(v3.request().getPut().getKey().toStringUtf8()).isEqualTo("foo");
                });
    }

    @Test
    void deeplyNestedTxnWithNonUtf8UserNameIsDecoded() throws InvalidProtocolBufferException {
        var txn = deepTransaction();
        var request = InternalRaftRequest.newBuilder().setTxn(txn).build();
        assertThat(decode(ByteString.fromHex("a20605" + "084d" + "1201fc").concat(request.toByteString())))
                .isInstanceOfSatisfying(
                        EntryPayload.V3.class,
                        v3 -> assertThat(v3.request().getTxn()).isEqualTo(txn));
    }
}
