package dev.cetera.apply;

import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeRequest.SortOrder;
import dev.cetera.index.KeyVersion;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeSpec;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Translates range requests for the store, by etcd's rules for filters, sort orders and limits. Stateless.
public final class RangeRequests {
    private RangeRequests() {}

    public static RangeSpec spec(RangeRequest request) {
        var query = new RangeQuery(
                request.getKey().toByteArray(),
                request.getRangeEnd().toByteArray(),
                request.getRevision(),
                request.getLimit(),
                request.getCountOnly() ? RangeQuery.Projection.COUNT : RangeQuery.Projection.KEY_VALUES);
        var filter = filter(request);
        return new RangeSpec(query, order(request, filter != null), filter, request.getKeysOnly());
    }

    /// As in etcd, a sort target without a sort order or a filter sorts only the first keys in key order: one more
    /// than the limit.
    private static RangeSpec.Order order(RangeRequest request, boolean hasFilter) {
        var target = switch (request.getSortTarget()) {
            case KEY, UNRECOGNIZED -> RangeSpec.Target.KEY;
            case VERSION -> RangeSpec.Target.VERSION;
            case CREATE -> RangeSpec.Target.CREATE_REVISION;
            case MOD -> RangeSpec.Target.MOD_REVISION;
            case VALUE -> RangeSpec.Target.VALUE;
        };
        long limit = request.getLimit();
        boolean sortsAll =
                request.getSortOrder() != SortOrder.NONE || hasFilter || limit <= 0 || limit == Long.MAX_VALUE;
        return new RangeSpec.Order(
                target, request.getSortOrder() == SortOrder.DESCEND, sortsAll ? Long.MAX_VALUE : limit + 1);
    }

    private static @Nullable Predicate<KeyVersion> filter(RangeRequest request) {
        long minMod = request.getMinModRevision();
        long maxMod = request.getMaxModRevision();
        long minCreate = request.getMinCreateRevision();
        long maxCreate = request.getMaxCreateRevision();
        if (minMod == 0 && maxMod == 0 && minCreate == 0 && maxCreate == 0) {
            return null;
        }
        return version -> (maxMod == 0 || version.main() <= maxMod)
                && (minMod == 0 || version.main() >= minMod)
                && (maxCreate == 0 || version.createRevision() <= maxCreate)
                && (minCreate == 0 || version.createRevision() >= minCreate);
    }
}
