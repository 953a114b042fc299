package dev.cetera.http.json;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.testkit.Seeds;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class RequestReaderTest {
    private static final RequestReader READER = new RequestReader(Dialect.V3_3);

    private static <M extends Message> M read(String text, M prototype) throws MalformedRequestException {
        return READER.read(text.getBytes(StandardCharsets.UTF_8), prototype);
    }

    private static RangeRequest range(String text) throws MalformedRequestException {
        return read(text, RangeRequest.getDefaultInstance());
    }

    private static String errorMessage(String text, Message prototype) {
        var error = catchThrowableOfType(
                MalformedRequestException.class, () -> READER.read(text.getBytes(ISO_8859_1), prototype));
        return error == null ? "none" : String.valueOf(error.getMessage());
    }

    /// A lone surrogate would name a user whom etcd has stored with invalid UTF-8. Each is sent escaped and encoded.
    @Test
    void noNameHasALoneSurrogate() throws MalformedRequestException {
        for (int unit = Character.MIN_SURROGATE; unit <= Character.MAX_SURROGATE; unit++) {
            var encoded = new String(new char[] {0xed, (char) (0x80 + (unit >> 6) % 64), (char) (0x80 + unit % 64)});
            for (var spelling : List.of("\\u" + Integer.toHexString(unit), encoded)) {
                var json = ("{\"name\":\"m" + spelling + "ller\"}").getBytes(ISO_8859_1);
                assertThat(READER.read(json, AuthenticateRequest.getDefaultInstance())
                                .getName())
                        .matches("m\ufffd+ller");
            }
        }
    }

    /// Requests, and the errors that etcd 3.3.27 returns for them.
    @ParameterizedTest
    @CsvSource(delimiter = '~', quoteCharacter = '\0', textBlock = """
            {~unexpected EOF
            []~json: cannot unmarshal array into Go value of type map[string]json.RawMessage
            5~json: cannot unmarshal number into Go value of type map[string]json.RawMessage
            "x"~json: cannot unmarshal string into Go value of type map[string]json.RawMessage
            true~json: cannot unmarshal bool into Go value of type map[string]json.RawMessage
            {"key":"Zm9v"~unexpected EOF
            {"key":"Zm9v",}~invalid character '}' looking for beginning of object key string
            {"key" "x"}~invalid character '"' after object key
            {key:1}~invalid character 'k' looking for beginning of object key string
            {'a':1}~invalid character '\\'' looking for beginning of object key string
            {"a":\u00e9}~invalid character '\u00e9' looking for beginning of value
            \u007f~invalid character '\\x7f' looking for beginning of value
            {"a":1 "b":2}~invalid character '"' after object key:value pair
            {"a":[1 2]}~invalid character '2' after array element
            {"a":[1,]}~invalid character ']' looking for beginning of value
            {"key":"Zm9v","x":tru}~invalid character '}' in literal true (expecting 'e')
            {"key":"Zm9v","x":"\\q"}~invalid character 'q' in string escape code
            {"key":"Zm9v","x":"\\u12G4"}~invalid character 'G' in \\u hexadecimal character escape
            {"limit":01}~invalid character '1' after object key:value pair
            {"limit":-}~invalid character '}' in numeric literal
            {"limit":1.}~invalid character '}' after decimal point in numeric literal
            {"limit":1e}~invalid character '}' in exponent of numeric literal
            {"limit":+1}~invalid character '+' looking for beginning of value
            {"key":5}~json: cannot unmarshal number into Go value of type []uint8
            {"key":[256]}~json: cannot unmarshal number 256 into Go value of type uint8
            {"key":["a"]}~json: cannot unmarshal string into Go value of type uint8
            {"key":{}}~json: cannot unmarshal object into Go value of type []uint8
            {"key":true}~json: cannot unmarshal bool into Go value of type []uint8
            {"key":"Zm9"}~illegal base64 data at input byte 0
            {"key":"Zm9v=="}~illegal base64 data at input byte 4
            {"key":"Z"}~illegal base64 data at input byte 0
            {"key":"Zm8=Zm8="}~illegal base64 data at input byte 4
            {"key":"Zm8-"}~illegal base64 data at input byte 3
            {"key":"_m8="}~illegal base64 data at input byte 0
            {"limit":"x"}~invalid character 'x' looking for beginning of value
            {"limit":""}~unexpected end of JSON input
            {"limit":"1x"}~invalid character 'x' after top-level value
            {"limit":1.0}~json: cannot unmarshal number 1.0 into Go value of type int64
            {"limit":1e2}~json: cannot unmarshal number 1e2 into Go value of type int64
            {"limit":9223372036854775808}~json: cannot unmarshal number 9223372036854775808 into Go value of type int64
            {"limit":"true"}~json: cannot unmarshal bool into Go value of type int64
            {"limit":{}}~json: cannot unmarshal object into Go value of type int64
            {"serializable":1}~json: cannot unmarshal number into Go value of type bool
            {"serializable":"true"}~json: cannot unmarshal string into Go value of type bool
            {"sort_order":"FOO"}~unknown value "FOO" for enum etcdserverpb.RangeRequest_SortOrder
            {"sort_order":"1"}~unknown value "1" for enum etcdserverpb.RangeRequest_SortOrder
            {"sort_order":2.5}~json: cannot unmarshal number 2.5 into Go value of type etcdserverpb.RangeRequest_SortOrder
            {"sort_order":[]}~json: cannot unmarshal array into Go value of type etcdserverpb.RangeRequest_SortOrder
            """)
    void malformedRequestGetsEtcdErrorText(String text, String expectedError) {
        assertThat(errorMessage(text, RangeRequest.getDefaultInstance())).isEqualTo(expectedError);
    }

    @Test
    void invalidRepeatedAndUnsignedFieldsGetEtcdErrorText() {
        var txn = TxnRequest.getDefaultInstance();
        assertThat(errorMessage("{\"compare\":{}}", txn))
                .isEqualTo("json: cannot unmarshal object into Go value of type []json.RawMessage");
        assertThat(errorMessage("{\"compare\":[null]}", txn))
                .isEqualTo("json: cannot unmarshal null into Go value of type etcdserverpb.Compare");
        assertThat(errorMessage("{\"success\":[[]]}", txn))
                .isEqualTo("json: cannot unmarshal array into Go value of type map[string]json.RawMessage");
        assertThat(errorMessage("{\"filters\":\"x\"}", WatchCreateRequest.getDefaultInstance()))
                .isEqualTo("unknown value \"x\" for enum etcdserverpb.WatchCreateRequest_FilterType");
        assertThat(errorMessage("{\"ID\":-1}", MemberRemoveRequest.getDefaultInstance()))
                .isEqualTo("json: cannot unmarshal number -1 into Go value of type uint64");
        assertThat(errorMessage("{\"ID\":18446744073709551616}", MemberRemoveRequest.getDefaultInstance()))
                .isEqualTo("json: cannot unmarshal number 18446744073709551616 into Go value of type uint64");
    }

    @Test
    void fieldsAcceptOriginalAndCamelCaseNames() throws MalformedRequestException {
        assertThat(range("{\"range_end\":\"AA==\"}")).isEqualTo(range("{\"rangeEnd\":\"AA==\"}"));
        assertThat(range("{\"RANGE-END\":\"AA==\",\"nix\":{\"a\":[1,{\"b\":\"}\\\"\"}]}}"))
                .isEqualTo(RangeRequest.getDefaultInstance());
    }

    @Test
    void numbersMayBeQuoted() throws MalformedRequestException {
        var five = RangeRequest.newBuilder().setLimit(5).build();
        assertThat(range("{\"limit\":5}")).isEqualTo(five);
        assertThat(range("{\"limit\":\"5\"}")).isEqualTo(five);
        assertThat(range("{\"limit\":\" 5 \"}")).isEqualTo(five);
        assertThat(range("{\"limit\":\"null\"}")).isEqualTo(RangeRequest.getDefaultInstance());
        assertThat(read("{\"ID\":\"18446744073709551615\"}", MemberRemoveRequest.getDefaultInstance())
                        .getID())
                .isEqualTo(-1);
    }

    @Test
    void bytesAreBase64OrAnArray() throws MalformedRequestException {
        var foo = ByteString.copyFromUtf8("foo");
        assertThat(range("{\"key\":\"Zm9v\"}").getKey()).isEqualTo(foo);
        assertThat(range("{\"key\":\"Zm\\n9v\\r\\n\"}").getKey()).isEqualTo(foo);
        assertThat(range("{\"key\":\"\\u005am9v\"}").getKey()).isEqualTo(foo);
        assertThat(range("{\"key\":[102,111,111]}").getKey()).isEqualTo(foo);
        assertThat(range("{\"key\":\"Zg==\"}").getKey()).isEqualTo(ByteString.copyFromUtf8("f"));
    }

    @Test
    void enumsAcceptNameOrNumber() throws MalformedRequestException {
        assertThat(range("{\"sort_order\":\"DESCEND\"}")).isEqualTo(range("{\"sort_order\":2}"));
        assertThat(range("{\"sort_order\":9}").getSortOrderValue()).isEqualTo(9);
    }

    @Test
    void lastDuplicateFieldWins() throws MalformedRequestException {
        assertThat(range("{\"key\":\"YQ==\",\"key\":\"Yg==\"}").getKey()).isEqualTo(ByteString.copyFromUtf8("b"));
        assertThat(read("{\"success\":[{}],\"success\":[]}", TxnRequest.getDefaultInstance()))
                .isEqualTo(TxnRequest.getDefaultInstance());
        var compare = read("{\"version\":1,\"mod_revision\":\"2\"}", Compare.getDefaultInstance());
        assertThat(compare.getTargetUnionCase()).isEqualTo(Compare.TargetUnionCase.MOD_REVISION);
    }

    @Test
    void nullIsTheDefaultValueButSelectsAScalarOneof() throws MalformedRequestException {
        assertThat(range("null")).isEqualTo(RangeRequest.getDefaultInstance());
        assertThat(range("{\"key\":null,\"limit\":null,\"serializable\":null}"))
                .isEqualTo(RangeRequest.getDefaultInstance());
        assertThat(read("{\"version\":null}", Compare.getDefaultInstance()).getTargetUnionCase())
                .isEqualTo(Compare.TargetUnionCase.VERSION);
        assertThat(read("{\"success\":[{\"request_put\":null}]}", TxnRequest.getDefaultInstance())
                        .getSuccess(0)
                        .hasRequestPut())
                .isFalse();
    }

    @Test
    void revokePermissionKeyIsAStringIn33AndBase64Later() throws MalformedRequestException {
        var prototype = AuthRoleRevokePermissionRequest.getDefaultInstance();
        var text = "{\"key\":\"Zm9v\"}".getBytes(ISO_8859_1);
        assertThat(READER.read(text, prototype).getKey().toStringUtf8()).isEqualTo("Zm9v");
        assertThat(new RequestReader(Dialect.V3_4)
                        .read(text, prototype)
                        .getKey()
                        .toStringUtf8())
                .isEqualTo("foo");
    }

    @Test
    void deeplyNestedTxnIsRejected() {
        var txn = "{\"success\":[{\"request_txn\":";
        assertThat(errorMessage(txn.repeat(60) + "{}" + "}]}".repeat(60), TxnRequest.getDefaultInstance()))
                .isEqualTo("exceeded max depth");
        assertThat(errorMessage("{\"nix\":" + "[".repeat(20_000), TxnRequest.getDefaultInstance()))
                .isEqualTo("exceeded max depth");
        assertThat(errorMessage(
                        "{\"nix\":" + "[".repeat(9_999) + "]".repeat(9_999) + "}", TxnRequest.getDefaultInstance()))
                .isEqualTo("none");
        assertThat(errorMessage("{\"limit\":" + "9".repeat(100_000) + "}", RangeRequest.getDefaultInstance()))
                .hasSizeLessThan(200);
    }

    @Test
    void writtenJsonParsesToTheSameMessage() throws MalformedRequestException {
        for (long seed : Seeds.range(0, 300)) {
            var random = new Random(seed);
            var message = randomRangeResponse(random);
            var out = Unpooled.buffer();
            var writer = new JsonMessageWriter(message.getDescriptorForType(), message.toByteArray());
            while (!writer.isFinished()) {
                writer.writeNext(out);
            }
            var text = out.toString(StandardCharsets.UTF_8);
            assertThat(read(text, RangeResponse.getDefaultInstance()))
                    .as("seed %s: %s", seed, text)
                    .isEqualTo(message);
        }
    }

    private static RangeResponse randomRangeResponse(Random random) {
        var message = RangeResponse.newBuilder().setMore(random.nextBoolean()).setCount(random.nextLong(3));
        if (random.nextBoolean()) {
            message.getHeaderBuilder().setClusterId(random.nextLong()).setRevision(random.nextLong());
        }
        for (int i = random.nextInt(4); i > 0; i--) {
            var bytes = new byte[random.nextInt(20)];
            random.nextBytes(bytes);
            message.addKvs(KeyValue.newBuilder()
                    .setKey(ByteString.copyFrom(bytes))
                    .setLease(random.nextLong(-2, 2))
                    .setVersion(random.nextInt(2)));
        }
        return message.build();
    }

    @Test
    void splitterFindsValuesAcrossChunkBoundaries() {
        var texts = "{\"a\":\"}\\\"{\"} [1,[2]] null 5 \"x y\" {}";
        for (int size = 1; size < texts.length(); size++) {
            var splitter = new JsonSplitter(1000);
            var values = new StringBuilder();
            for (int offset = 0; offset < texts.length(); offset += size) {
                var chunk = Unpooled.copiedBuffer(
                        texts.substring(offset, Math.min(texts.length(), offset + size)), StandardCharsets.UTF_8);
                for (var value = splitter.next(chunk); value != null; value = splitter.next(chunk)) {
                    values.append(new String(value, StandardCharsets.UTF_8)).append('|');
                }
            }
            assertThat(values.toString()).isEqualTo("{\"a\":\"}\\\"{\"}|[1,[2]]|null|5|\"x y\"|{}|");
            assertThat(splitter.remainder()).isNull();
        }
    }

    @Test
    void allFieldsOfAPutAreParsed() throws MalformedRequestException {
        var put = read(
                "{\"key\":\"YQ==\",\"value\":\"Yg==\",\"lease\":\"-1\",\"prev_kv\":true,\"ignoreValue\":true,"
                        + "\"ignore_lease\":false}",
                PutRequest.getDefaultInstance());
        assertThat(put)
                .isEqualTo(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("a"))
                        .setValue(ByteString.copyFromUtf8("b"))
                        .setLease(-1)
                        .setPrevKv(true)
                        .setIgnoreValue(true)
                        .build());
    }

    @ParameterizedTest
    @CsvSource({
        "30.0, 30",
        "1e+15, 1000000000000000",
        "-1.50E1, -15",
        "0e99999, 0",
        "1.5, ",
        "1e99, ",
        "1e999999999, ",
        "1e9999999999, "
    })
    void from36AWholeNumberMayHaveAFractionOrAnExponent(String number, Long expected) throws Exception {
        var json = ("{\"ID\":" + number + "}").getBytes(ISO_8859_1);
        var prototype = LeaseGrantRequest.getDefaultInstance();
        var reader = new RequestReader(Dialect.V3_6);
        if (expected == null) {
            assertThat(catchThrowableOfType(MalformedRequestException.class, () -> reader.read(json, prototype)))
                    .hasMessageContaining(number);
        } else {
            assertThat(reader.read(json, prototype).getID()).isEqualTo(expected);
        }
        assertThat(catchThrowableOfType(
                        MalformedRequestException.class, () -> new RequestReader(Dialect.V3_5).read(json, prototype)))
                .isNotNull();
    }

    private static <M extends Message> M read(Dialect dialect, String text, M prototype)
            throws MalformedRequestException {
        return new RequestReader(dialect).read(text.getBytes(StandardCharsets.UTF_8), prototype);
    }

    @ParameterizedTest
    @EnumSource(Dialect.class)
    void base64MayHaveLineBreaksAtEveryLength(Dialect dialect) throws MalformedRequestException {
        var encoder = Base64.getMimeEncoder(8, new byte[] {'\n'});
        var random = new Random(1);
        for (int length = 0; length < 40; length++) {
            var value = new byte[length];
            random.nextBytes(value);
            for (var lineBreak : List.of("\\n", "\\r\\n")) {
                var padded = (encoder.encodeToString(value) + "\n").replace("\n", lineBreak);
                for (var text : List.of(padded, dialect == Dialect.V3_6 ? padded.replace("=", "") : padded)) {
                    var put = read(dialect, "{\"value\":\"" + text + "\"}", PutRequest.getDefaultInstance());
                    assertThat(put.getValue()).as(text).isEqualTo(ByteString.copyFrom(value));
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource(Dialect.class)
    void unknownEnumNameIsRefusedAtEveryRelease(Dialect dialect) {
        Map.<String, Message>of(
                        "{\"perm\":{\"permType\":\"readwrite\"}}", AuthRoleGrantPermissionRequest.getDefaultInstance(),
                        "{\"perm\":{\"permType\":\"2\"}}", AuthRoleGrantPermissionRequest.getDefaultInstance(),
                        "{\"compare\":[{\"result\":\"\"}]}", TxnRequest.getDefaultInstance(),
                        "{\"compare\":[{\"target\":\"mod\"}]}", TxnRequest.getDefaultInstance(),
                        "{\"filters\":[\"noput\"]}", WatchCreateRequest.getDefaultInstance())
                .forEach((text, prototype) -> assertThat(catchThrowableOfType(
                                MalformedRequestException.class, () -> read(dialect, text, prototype)))
                        .as(text)
                        .hasMessageStartingWith("unknown value "));
    }

    /// The forms that etcd 3.7 reads, and the numbers that it makes of them.
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"\"LESS\"|2", "\"\\u004cESS\"|2", "2|2", "2.0|2", "2e0|2", "7|7", "null|0"})
    void from36AnEnumIsANameOrAnyWholeNumber(String json, int number) throws MalformedRequestException {
        assertThat(read(Dialect.V3_6, "{\"result\":" + json + "}", Compare.getDefaultInstance())
                        .getResultValue())
                .isEqualTo(number);
    }
}
