package dev.cetera.v2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.golang.RawText;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class V2StoreTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long NOW = 1_800_000_000L * SECOND;

    private final V2Store store = new V2Store();

    private static Request.Builder request(String method, String path) {
        return Request.newBuilder().setMethod(method).setPath(path);
    }

    private static Request.Builder put(String path, String value) {
        return request("PUT", path).setVal(value);
    }

    private V2Outcome apply(Request.Builder request) {
        return store.apply(request.build(), NOW);
    }

    private V2Event applyOk(Request.Builder request) {
        var outcome = apply(request);
        assertThat(outcome).isInstanceOf(V2Outcome.Success.class);
        return ((V2Outcome.Success) outcome).event();
    }

    private void assertRejected(Request.Builder request, V2Error.Code code, String detail) {
        var indexBefore = store.index();
        var saved = new String(store.save(), UTF_8).replaceAll("\"Stats\".*", "");
        assertThat(apply(request)).isEqualTo(new V2Outcome.Refused(new V2Error(code, detail, indexBefore)));
        assertThat(new String(store.save(), UTF_8).replaceAll("\"Stats\".*", ""))
                .isEqualTo(saved);
    }

    private V2Node node(String path) {
        var outcome = store.get(path, V2Store.Depth.TREE, NOW);
        assertThat(outcome).as(path).isInstanceOf(V2Outcome.Success.class);
        return ((V2Outcome.Success) outcome).event().node();
    }

    private List<String> childKeys(String path) {
        return requireNonNull(node(path).nodes()).stream().map(V2Node::key).toList();
    }

    @Test
    void putCreatesOrReplacesKeyAndCreatesParentDirectories() {
        var created = applyOk(put("/1/a/b", "v"));
        assertThat(created.action()).isEqualTo(V2Action.SET);
        assertThat(created.isCreated()).isTrue();
        assertThat(created.node()).isEqualTo(new V2Node("/1/a/b", "v", false, null, 0, null, 1, 1));
        assertThat(node("/1/a").createdIndex()).isEqualTo(1);
        var replaced = applyOk(put("/1/a/b", "w"));
        assertThat(replaced.isCreated()).isFalse();
        assertThat(replaced.previous()).isEqualTo(created.node());
        assertThat(replaced.node().createdIndex()).isEqualTo(2);
        assertThat(applyOk(put("/1/a/b", "").setDir(true)).node().dir()).isTrue();
        assertRejected(put("/1/a/b", "x"), V2Error.Code.NOT_A_FILE, "/1/a/b");
    }

    @Test
    void theRootAndTheNamespacesAreReadOnly() {
        for (var path : List.of("/", "/0", "/1", "/1/", "/1/x/..", "//1", "")) {
            assertRejected(put(path, "x"), V2Error.Code.ROOT_IS_READ_ONLY, "/");
            assertRejected(put(path, "x").setPrevExist(true), V2Error.Code.ROOT_IS_READ_ONLY, "/");
            assertRejected(put(path, "x").setPrevExist(false), V2Error.Code.ROOT_IS_READ_ONLY, "/");
            assertRejected(put(path, "x").setPrevIndex(3), V2Error.Code.ROOT_IS_READ_ONLY, "/");
            assertRejected(request("DELETE", path).setRecursive(true), V2Error.Code.ROOT_IS_READ_ONLY, "/");
        }
        assertRejected(request("DELETE", "/1").setPrevIndex(1), V2Error.Code.NOT_A_FILE, "/1");
    }

    @Test
    void prevExistDecidesBetweenCreateAndUpdate() {
        assertRejected(put("/1/k", "x").setPrevExist(true), V2Error.Code.KEY_NOT_FOUND, "/1/k");
        assertThat(applyOk(put("/1/k", "v").setPrevExist(false)).action()).isEqualTo(V2Action.CREATE);
        assertRejected(put("/1/k", "v").setPrevExist(false), V2Error.Code.KEY_EXISTS, "/1/k");
        var updated = applyOk(put("/1/k", "w").setPrevExist(true));
        assertThat(updated.action()).isEqualTo(V2Action.UPDATE);
        assertThat(updated.node()).isEqualTo(new V2Node("/1/k", "w", false, null, 0, null, 2, 1));
        assertThat(applyOk(put("/1/k", "x").setPrevExist(true).setPrevIndex(2)).action())
                .isEqualTo(V2Action.COMPARE_AND_SWAP);
    }

    @Test
    void failedCompareReportsExpectedAndActual() {
        applyOk(put("/1/k", "v"));
        assertRejected(put("/1/k", "x").setPrevValue("u"), V2Error.Code.COMPARE_FAILED, "[u != v]");
        assertRejected(put("/1/k", "x").setPrevIndex(9), V2Error.Code.COMPARE_FAILED, "[9 != 1]");
        assertRejected(
                put("/1/k", "x").setPrevValue("u").setPrevIndex(9), V2Error.Code.COMPARE_FAILED, "[u != v] [9 != 1]");
        assertRejected(request("DELETE", "/1/k").setPrevValue("u"), V2Error.Code.COMPARE_FAILED, "[u != v]");
        assertRejected(put("/1/none", "x").setPrevIndex(9), V2Error.Code.KEY_NOT_FOUND, "/1/none");
        assertThat(applyOk(put("/1/k", "x").setPrevValue("v").setPrevIndex(1)).node())
                .isEqualTo(new V2Node("/1/k", "x", false, null, 0, null, 2, 1));
        var deleted = applyOk(request("DELETE", "/1/k").setPrevIndex(2));
        assertThat(deleted.action()).isEqualTo(V2Action.COMPARE_AND_DELETE);
        assertThat(deleted.node()).isEqualTo(new V2Node("/1/k", null, false, null, 0, null, 3, 1));
        applyOk(put("/1/d/f", "v"));
        assertRejected(put("/1/d", "x").setPrevIndex(4), V2Error.Code.NOT_A_FILE, "/1/d");
    }

    @Test
    void directoryDeleteRequiresDirOrRecursiveFlag() {
        applyOk(put("/1/d/f", "v"));
        assertRejected(request("DELETE", "/1/x/y"), V2Error.Code.KEY_NOT_FOUND, "/1/x");
        assertRejected(request("DELETE", "/1/d"), V2Error.Code.NOT_A_FILE, "/1/d");
        assertRejected(request("DELETE", "/1/d").setDir(true), V2Error.Code.DIRECTORY_NOT_EMPTY, "/1/d");
        assertRejected(request("DELETE", "/1/d/f/g"), V2Error.Code.NOT_A_DIRECTORY, "/1/d/f");
        assertRejected(put("/1/d/f/g", "v"), V2Error.Code.NOT_A_DIRECTORY, "/1/d/f");
        assertRejected(request("POST", "/1/d/f"), V2Error.Code.NOT_A_DIRECTORY, "/1/d/f");
        applyOk(request("DELETE", "/1/d/f"));
        assertThat(applyOk(request("DELETE", "/1/d").setDir(true)).node().dir()).isTrue();
        applyOk(put("/1/d/e/f", "v"));
        applyOk(request("DELETE", "/1/d").setRecursive(true));
        assertRejected(request("QGET", "/1/d"), V2Error.Code.KEY_NOT_FOUND, "/1/d");
    }

    @Test
    void postCreatesInOrderKeys() {
        assertThat(applyOk(request("POST", "/1/q").setVal("a")).node().key()).isEqualTo("/1/q/00000000000000000001");
        assertThat(applyOk(request("POST", "/1/q").setVal("b")).node().key()).isEqualTo("/1/q/00000000000000000002");
        assertThat(childKeys("/1/q")).containsExactly("/1/q/00000000000000000001", "/1/q/00000000000000000002");
    }

    @Test
    void hiddenNodesAreReadableButNotListed() {
        applyOk(put("/1/d/_h", "x"));
        applyOk(put("/1/d/v", "y"));
        assertThat(childKeys("/1/d")).containsExactly("/1/d/v");
        assertThat(node("/1/d/_h").value()).isEqualTo("x");
    }

    @Test
    void onlyRecursiveGetReturnsDescendants() {
        applyOk(put("/1/d/e/f", "v"));
        var shallow =
                ((V2Outcome.Listed) apply(request("QGET", "/1/d"))).listing().copy();
        assertThat(requireNonNull(shallow.nodes()).getFirst().nodes()).isNull();
        var deep = ((V2Outcome.Listed) apply(request("QGET", "/1/d").setRecursive(true)))
                .listing()
                .copy();
        var subdirectory = requireNonNull(deep.nodes()).getFirst();
        assertThat(requireNonNull(subdirectory.nodes()).getFirst().value()).isEqualTo("v");
        assertThat(store.index()).isEqualTo(1);
    }

    @Test
    void syncRequestDeletesExpiredKeys() {
        applyOk(put("/1/b", "x").setExpiration(NOW + 5 * SECOND));
        applyOk(put("/1/a", "x").setExpiration(NOW + 7 * SECOND));
        applyOk(put("/1/d", "").setDir(true).setExpiration(NOW + 6 * SECOND));
        applyOk(put("/1/d/f", "x").setExpiration(NOW + 9 * SECOND));
        assertThat(node("/1/b").ttlSeconds()).isEqualTo(5);
        assertThat(node("/1/b").expiration()).isEqualTo(Instant.ofEpochSecond(0, NOW + 5 * SECOND));
        assertThat(store.hasExpiredKeys(NOW + 5 * SECOND - 1)).isFalse();
        assertThat(store.hasExpiredKeys(NOW + 5 * SECOND)).isTrue();
        assertThat(apply(request("SYNC", "").setTime(NOW + 5 * SECOND - 1))).isEqualTo(new V2Outcome.NoResponse());
        assertThat(store.index()).isEqualTo(4);
        apply(request("SYNC", "").setTime(NOW + 6 * SECOND));
        assertThat(store.index()).isEqualTo(6);
        assertThat(childKeys("/1")).containsExactly("/1/a");
        apply(request("SYNC", "").setTime(NOW + 20 * SECOND));
        assertThat(store.index()).isEqualTo(7);
        assertThat(store.hasExpiredKeys(Long.MAX_VALUE)).isFalse();
    }

    @Test
    void updateSetsOrClearsTtl() {
        applyOk(put("/1/k", "v").setExpiration(NOW + SECOND / 2));
        assertThat(node("/1/k").ttlSeconds()).isEqualTo(1);
        applyOk(put("/1/k", "v").setPrevExist(true));
        assertThat(store.hasExpiredKeys(Long.MAX_VALUE)).isFalse();
        applyOk(put("/1/k", "v").setPrevExist(true).setExpiration(NOW + 3 * SECOND));
        assertThat(store.hasExpiredKeys(Long.MAX_VALUE)).isTrue();
        applyOk(put("/1/d/f", ""));
        assertRejected(put("/1/d", "x").setPrevExist(true), V2Error.Code.NOT_A_FILE, "/1/d");
        var directory = applyOk(put("/1/d", "").setPrevExist(true).setExpiration(NOW + SECOND));
        assertThat(directory.node().modifiedIndex()).isEqualTo(5);
        assertThat(node("/1/d").modifiedIndex()).isEqualTo(4);
        assertThat(applyOk(put("/1/old", "v").setExpiration(5)).node().expiration())
                .isNull();
    }

    @Test
    void aRefreshKeepsTheValueAndIsMarkedInTheHistory() {
        assertRejected(put("/1/k", "").setRefresh(true), V2Error.Code.KEY_NOT_FOUND, "/1/k");
        applyOk(put("/1/k", "v").setExpiration(NOW + SECOND));
        var refreshed = applyOk(put("/1/k", "").setRefresh(true).setExpiration(NOW + 9 * SECOND));
        assertThat(refreshed.refresh()).isTrue();
        assertThat(refreshed.node().value()).isEqualTo("v");
        assertThat(refreshed.node().ttlSeconds()).isEqualTo(9);
        assertThat(new String(store.save(), UTF_8)).contains(",\"refresh\":true}");
    }

    @Test
    void anUnknownMethodChangesNothing() {
        assertThat(apply(request("GET", "/1/k"))).isEqualTo(new V2Outcome.UnknownMethod());
        assertThat(store.index()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "rich-3.2",
                "rich-3.3",
                "rich-3.4",
                "restored-2-members-3.3",
                "restored-2-members-3.4",
                "v2data-removed-member-3.3"
            })
    void etcdSnapshotRoundTripsByteForByte(String name) throws IOException {
        var json = golden(name);
        store.recover(json);
        assertThat(new String(store.save(), UTF_8)).isEqualTo(new String(json, UTF_8));
    }

    static byte[] golden(String name) throws IOException {
        try (var in = V2StoreTest.class.getResourceAsStream(name + ".json")) {
            return requireNonNull(in, name).readAllBytes();
        }
    }

    @Test
    void recoverLoadsUserKeysFromEtcdSnapshot() throws IOException {
        store.recover(golden("v2data-removed-member-3.3"));
        assertThat(store.index()).isEqualTo(11);
        assertThat(node("/1/d1/f1").value()).isEqualTo("hello");
        assertThat(node("/1/h<t>&ml").value()).startsWith("<a>&");
        assertThat(node("/1/ttl").expiration()).isEqualTo(Instant.parse("2026-11-22T23:10:26.375377614Z"));
        assertThat(store.hasExpiredKeys(Long.MAX_VALUE)).isTrue();
        assertThat(applyOk(put("/1/new", "x")).node().createdIndex()).isEqualTo(12);
    }

    @Test
    void theHistoryWrapsAndSurvivesARoundTrip() throws V2FormatException {
        for (int i = 0; i < 1_017; i++) {
            applyOk(put("/1/k" + i % 10, "v" + i));
        }
        var saved = store.save();
        assertThat(new String(saved, UTF_8))
                .contains(
                        "\"Size\":1000,\"Front\":17,\"Back\":17,\"Capacity\":1000},\"StartIndex\":18,\"LastIndex\":1017");
        var restored = new V2Store();
        restored.recover(saved);
        assertThat(restored.save()).isEqualTo(saved);
    }

    @Test
    void recoverIgnoresFieldCaseOrderAndUnknownFields() throws V2FormatException {
        store.recover("""
                {"currentINDEX": 7, "extra": [1, {"a": null}],
                 "ROOT": {"children": {"1": {"Children": {"k": {"value": "v", "createdIndex": 3, "other": true},
                                                        "e": {"ExpireTime": "2030-01-02T03:04:05.5+01:00"}}}},
                          "Path": "/"},
                 "WatcherHub": {"EventHistory": {}}}
                """.getBytes(UTF_8));
        assertThat(store.index()).isEqualTo(7);
        assertThat(node("/1/k")).isEqualTo(new V2Node("/1/k", "v", false, null, 0, null, 0, 3));
        assertThat(node("/1/e").expiration()).isEqualTo(Instant.parse("2030-01-02T02:04:05.5Z"));
        assertThat(new String(store.save(), UTF_8)).contains("\"2030-01-02T02:04:05.5Z\"");
        assertThat(applyOk(put("/1/k", "w")).node().modifiedIndex()).isEqualTo(8);
    }

    @Test
    void recoverAcceptsHistoryWithSmallerCapacity() throws V2FormatException {
        store.recover("""
                {"Root":{"Path":"/","Children":{"0":{"Children":{}},"1":{"Children":{}}}},
                 "WatcherHub":{"EventHistory":{"Queue":{"Events":[
                   {"action":"set","node":{"key":"/1/b","value":"x","modifiedIndex":3,"createdIndex":3}},
                   {"action":"set","node":{"key":"/1/a","value":"x","modifiedIndex":2,"createdIndex":2}}],
                   "Size":2,"Front":1,"Back":1,"Capacity":2},"StartIndex":2,"LastIndex":3}},
                 "CurrentIndex":3}
                """.getBytes(UTF_8));
        assertThat(new String(store.save(), UTF_8))
                .contains("\"Size\":2,\"Front\":0,\"Back\":2,\"Capacity\":1000},\"StartIndex\":2,\"LastIndex\":3");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{",
                "[]",
                "{}",
                "{\"Root\":null}",
                "{\"Root\":{}}",
                "{\"Root\":{\"Children\":{}}} x",
                "{\"Root\":{\"Children\":{},\"CreatedIndex\":\"x\"}}",
                "{\"Root\":{\"Children\":{},\"CreatedIndex\":-1}}",
                "{\"Root\":{\"Children\":{},\"ExpireTime\":\"soon\"}}",
                "{\"Root\":{\"Children\":[]}}",
                "{\"Root\":{\"Children\":{\"a\":3}}}"
            })
    void malformedSnapshotIsRejectedAndChangesNothing(String json) {
        applyOk(put("/1/k", "v"));
        var before = store.save();
        assertThatThrownBy(() -> store.recover(json.getBytes(UTF_8))).isInstanceOf(V2FormatException.class);
        assertThat(store.save()).isEqualTo(before);
    }

    @Test
    void aVeryDeepTreeIsSavedReadAndDeleted() throws V2FormatException {
        applyOk(put("/1" + "/a".repeat(3_000), "v"));
        var saved = store.save();
        var restored = new V2Store();
        restored.recover(saved);
        assertThat(restored.save()).isEqualTo(saved);
        assertThat(restored.get("/1", V2Store.Depth.TREE, NOW)).isInstanceOf(V2Outcome.Success.class);
        restored.delete("/1/a");
        assertThat(restored.get("/1/a", V2Store.Depth.CHILDREN, NOW)).isInstanceOf(V2Outcome.Refused.class);
    }

    private static void assertUnreadable(String json, String message) {
        assertThatThrownBy(() -> new V2Store().recover(json.getBytes(UTF_8)))
                .isInstanceOf(V2FormatException.class)
                .hasMessageContaining(message);
    }

    @Test
    void recoverRejectsInvalidNamesDepthAndTimestamps() {
        for (var name : List.of("a/b", "", "..")) {
            assertUnreadable("{\"Root\":{\"Children\":{\"" + name + "\":{}}}}", "invalid name");
        }
        var deep = "{\"Root\":" + "{\"Children\":{\"a\":".repeat(3000) + "{}" + "}}".repeat(3000) + "}";
        assertUnreadable(deep, "deeper than its size");
        assertUnreadable(
                "{\"Root\":{\"ExpireTime\":\"+999999999-12-31T23:59:59Z\",\"Children\":{}}}", "an invalid timestamp");
    }

    // ---- bytes that are not UTF-8 ----

    private static ByteString latin1(String bytes) {
        return ByteString.copyFrom(bytes, ISO_8859_1);
    }

    private static Request.Builder putBytes(String path, String value) {
        return request("PUT", "").setPathBytes(latin1(path)).setValBytes(latin1(value));
    }

    @Test
    void valuesAreComparedAsBytes() {
        applyOk(putBytes("/1/k", "\377\376"));
        for (var method : List.of("PUT", "DELETE")) {
            assertThat(apply(request(method, "/1/k").setPrevValueBytes(latin1("\377\375"))))
                    .isInstanceOf(V2Outcome.Refused.class);
        }
        applyOk(putBytes("/1/k", "\200").setPrevValueBytes(latin1("\377\376")));
        assertThat(RawText.bytes(requireNonNull(node("/1/k").value()))).isEqualTo(latin1("\200"));
    }

    @Test
    void keysAreDistinguishedAndOrderedAsBytes() {
        var ordered = List.of("/1/z", "/1/\200", "/1/\303", "/1/\303\251", "/1/\360\237\230\200", "/1/\376", "/1/\377");
        for (var key : ordered.reversed()) {
            applyOk(putBytes(key, "v").setPrevExist(false));
        }
        assertThat(childKeys("/1"))
                .map(key -> RawText.bytes(key).toString(ISO_8859_1))
                .isEqualTo(ordered);
    }

    /// Go escapes each invalid byte as U+FFFD, and the last of two equal names wins when it reads them back.
    @Test
    void aSnapshotReplacesEachInvalidByteAsGoDoes() throws IOException {
        applyOk(putBytes("/1/k\377", "\342\202"));
        applyOk(putBytes("/1/k\376", "first"));
        assertThat(new String(store.save(), UTF_8))
                .containsSubsequence(
                        "\"k\\ufffd\":{", "\"Value\":\"first\"", "\"k\\ufffd\":{", "\"Value\":\"\\ufffd\\ufffd\"");
        store.recover(store.save());
        assertThat(childKeys("/1")).containsExactly("/1/k\ufffd");
        assertThat(node("/1/k\ufffd").value()).isEqualTo("\ufffd\ufffd");
    }
}
