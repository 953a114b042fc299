package dev.cetera.ctl.doctor;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.ctl.past.KeyPrefix;
import dev.cetera.ctl.rpc.HistoryShare;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.snapshot.ScratchTable;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoHumanize;
import dev.cetera.golang.GoStrconv;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Sums the sizes of keys and values by prefix, to show what fills a backend. Confined to one thread.
final class PrefixSizes {
    private static final int TOP_PREFIXES = 5;
    private static final int MAX_PREFIXES = 10_000;

    /// At the default request limit a page holds at most 150 MB.
    private static final int MAX_PAGE_KEYS = 100;

    private static final ByteString ZERO_KEY = ByteString.copyFrom(new byte[1]);

    /// What a scan of a live member is for, which decides how much load it may cause.
    enum Purpose {
        /// To explain a full backend.
        ALARM(10),
        /// Only to learn whether history dominates. The scan ends as soon as it cannot.
        HISTORY(2);

        private final int seconds;

        Purpose(int seconds) {
            this.seconds = seconds;
        }
    }

    private final Map<ByteString, Long> bytesByPrefix = new HashMap<>();
    private String scope = "of live keys";
    private long liveKeys;
    private long liveBytes;

    /// Empty unless the history dominates.
    private String historyVerdict = "";

    /// Sums a member's live keys, for a limited time.
    ///
    /// @throws RpcException if they cannot be read
    static PrefixSizes ofMember(ClusterClient client, MemberState member, Purpose purpose) {
        var sizes = new PrefixSizes();
        var request = RangeRequest.newBuilder()
                .setKey(ZERO_KEY)
                .setRangeEnd(ZERO_KEY)
                .setSerializable(true)
                .setLimit(MAX_PAGE_KEYS);
        long startNanos = System.nanoTime();
        while (true) {
            var page = client.call(member.endpoint(), KVGrpc.getRangeMethod(), request.build());
            for (var keyValue : page.getKvsList()) {
                int size = keyValue.getKey().size() + keyValue.getValue().size();
                sizes.add(keyValue.getKey(), size);
                sizes.liveKeys++;
                sizes.liveBytes += size;
            }
            var share = new HistoryShare(sizes.liveKeys, sizes.liveBytes, member.bytesInUse());
            if (!page.getMore() || page.getKvsCount() == 0) {
                sizes.historyVerdict = share.dominates() ? share.describe() : "";
                return sizes;
            }
            if (System.nanoTime() - startNanos > purpose.seconds * 1_000_000_000L
                    || (purpose == Purpose.HISTORY && !share.dominates())) {
                sizes.scope = "among the first " + sizes.liveKeys + " keys (--data-dir examines all)";
                return sizes;
            }
            request.setKey(page.getKvsList().getLast().getKey().concat(ZERO_KEY));
        }
    }

    /// Sums all revisions in a backend file.
    ///
    /// @param scratch a directory for temporary files
    static PrefixSizes ofBackend(Path path, Path scratch) throws IOException {
        var sizes = new PrefixSizes();
        sizes.scope = "with their history";
        long allBytes = 0;
        try (var file = Snapshot.of(Disk.real(), path);
                var newestSizes = new ScratchTable(scratch)) {
            var cursor = file.cursor(Bucket.KEY);
            for (boolean more = cursor.first(); more; more = cursor.next()) {
                var kv = KeyValue.parseFrom(cursor.value());
                int size = kv.getKey().size() + kv.getValue().size();
                sizes.add(kv.getKey(), size);
                allBytes += size;
                // The table takes no 0, so a key that is not live has -1.
                long liveSize = Revision.isTombstone(cursor.key()) || size == 0 ? -1 : size;
                long previousSize = newestSizes.put(kv.getKey().toByteArray(), liveSize);
                sizes.liveBytes += Math.max(0, liveSize) - Math.max(0, previousSize);
            }
        }
        if (allBytes > 2 * sizes.liveBytes) {
            sizes.historyVerdict = "history dominates: live keys are only " + GoHumanize.bytes(sizes.liveBytes) + " of "
                    + GoHumanize.bytes(allBytes);
        }
        return sizes;
    }

    /// Returns a statement that history dominates, or an empty string if that is not known.
    String historyVerdict() {
        return historyVerdict;
    }

    /// Returns the verdict on the history and the largest prefixes, each after a semicolon.
    String summary() {
        return Stream.of(historyVerdict, describe(scope))
                .filter(part -> !part.isEmpty())
                .map(part -> "; " + part)
                .collect(Collectors.joining());
    }

    /// Adds a key's size to its prefix. Beyond [#MAX_PREFIXES], new prefixes are counted under their first byte.
    void add(ByteString key, long size) {
        var prefix = key.substring(0, KeyPrefix.DEFAULT.lengthIn(key.toByteArray()));
        boolean fits = bytesByPrefix.size() < MAX_PREFIXES || bytesByPrefix.containsKey(prefix);
        // Copy the prefix so that it does not retain the whole response.
        var prefixKey = ByteString.copyFrom((fits ? prefix : prefix.substring(0, 1)).toByteArray());
        bytesByPrefix.merge(prefixKey, size, Long::sum);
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
