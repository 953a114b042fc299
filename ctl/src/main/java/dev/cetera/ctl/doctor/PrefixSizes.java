package dev.cetera.ctl.doctor;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoHumanize;
import dev.cetera.golang.GoStrconv;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/// Sums the sizes of keys and values by prefix, to show what fills a backend. Confined to one thread.
final class PrefixSizes {
    private static final int TOP_PREFIXES = 5;
    private static final int MAX_PREFIXES = 10_000;
    private static final int MAX_PREFIX_BYTES = 64;

    /// At the default request limit a page holds at most 150 MB.
    private static final int MAX_PAGE_KEYS = 100;

    private static final Duration SCAN_TIMEOUT = Duration.ofSeconds(10);
    private static final ByteString ZERO_KEY = ByteString.copyFrom(new byte[1]);

    private final Map<ByteString, Long> bytesByPrefix = new HashMap<>();

    /// Summarizes a member's live keys, scanning for a limited time. Returns an empty string if there are no keys
    /// or they cannot be read.
    static String ofMember(ClusterClient client, MemberState member, Findings findings) {
        var sizes = new PrefixSizes();
        var request = RangeRequest.newBuilder()
                .setKey(ZERO_KEY)
                .setRangeEnd(ZERO_KEY)
                .setSerializable(true)
                .setLimit(MAX_PAGE_KEYS);
        long startNanos = System.nanoTime();
        long keys = 0;
        try {
            while (true) {
                var page = client.call(member.endpoint(), KVGrpc.getRangeMethod(), request.build());
                page.getKvsList()
                        .forEach(kv -> sizes.add(
                                kv.getKey(), kv.getKey().size() + kv.getValue().size()));
                keys += page.getKvsCount();
                if (!page.getMore() || page.getKvsCount() == 0) {
                    return sizes.describe("of live keys");
                }
                if (System.nanoTime() - startNanos > SCAN_TIMEOUT.toNanos()) {
                    return sizes.describe("among the first " + keys + " keys (--data-dir examines all)");
                }
                request.setKey(page.getKvsList().getLast().getKey().concat(ZERO_KEY));
            }
        } catch (RpcException e) {
            findings.addNotChecked(
                    Findings.CLUSTER,
                    "the largest prefixes: " + e.getMessage(),
                    ClusterClient.isDenied(e) ? Remedies.USE_ROOT : "");
            return "";
        }
    }

    /// Summarizes all revisions in a backend file.
    static String ofBackend(Path path) throws IOException {
        var sizes = new PrefixSizes();
        try (var file = Snapshot.of(Disk.real(), path)) {
            var cursor = file.cursor(Bucket.KEY);
            for (boolean more = cursor.first(); more; more = cursor.next()) {
                var kv = KeyValue.parseFrom(cursor.value());
                sizes.add(kv.getKey(), kv.getKey().size() + kv.getValue().size());
            }
        }
        return sizes.describe("with their history");
    }

    /// Adds a key's size to its prefix. Beyond [#MAX_PREFIXES], new prefixes are counted under their first byte.
    void add(ByteString key, long size) {
        var prefix = prefix(key);
        boolean fits = bytesByPrefix.size() < MAX_PREFIXES || bytesByPrefix.containsKey(prefix);
        // Copy the prefix so that it does not retain the whole response.
        var prefixKey = ByteString.copyFrom((fits ? prefix : prefix.substring(0, 1)).toByteArray());
        bytesByPrefix.merge(prefixKey, size, Long::sum);
    }

    /// Returns the key up to its second separator, as `/registry/pods/`, or up to its only one. A key without a
    /// separator is cut before its trailing digits.
    private static ByteString prefix(ByteString key) {
        int length = Math.min(key.size(), MAX_PREFIX_BYTES);
        int end = 0;
        int separators = 0;
        for (int i = 1; i < length && separators < 2; i++) {
            if (key.byteAt(i) == '/' || key.byteAt(i) == ':') {
                end = i + 1;
                separators++;
            }
        }
        if (end == 0) {
            end = length;
            while (end > 1 && key.byteAt(end - 1) >= '0' && key.byteAt(end - 1) <= '9') {
                end--;
            }
        }
        return key.substring(0, end);
    }

    String describe(String scope) {
        return bytesByPrefix.isEmpty()
                ? ""
                : bytesByPrefix.entrySet().stream()
                        .sorted(Map.Entry.<ByteString, Long>comparingByValue()
                                .reversed()
                                .thenComparing(Map.Entry::getKey, ByteString.unsignedLexicographicalComparator()))
                        .limit(TOP_PREFIXES)
                        .map(entry -> GoStrconv.quote(entry.getKey().toStringUtf8()) + " "
                                + GoHumanize.bytes(entry.getValue()))
                        .collect(Collectors.joining(", ", "the largest prefixes " + scope + ": ", ""));
    }
}
