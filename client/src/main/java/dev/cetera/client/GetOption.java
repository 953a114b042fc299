package dev.cetera.client;

/// Options for a range request. A revision or limit of 0 means unset.
///
/// @param revision the revision at which to read the store
/// @param limit the maximum number of keys to return
public record GetOption(
        long revision,
        long limit,
        SortTarget sortBy,
        SortOrder order,
        Consistency consistency,
        Content content,
        long minModRevision,
        long maxModRevision,
        long minCreateRevision,
        long maxCreateRevision) {
    /// A linearizable read of all keys and values in the range, in key order.
    public static final GetOption DEFAULTS = new GetOption(
            0, 0, SortTarget.KEY, SortOrder.NONE, Consistency.LINEARIZABLE, Content.KEYS_AND_VALUES, 0, 0, 0, 0);

    /// The field to sort by.
    public enum SortTarget {
        KEY,
        VERSION,
        CREATE_REVISION,
        MOD_REVISION,
        VALUE
    }

    /// The sort direction; `NONE` keeps key order.
    public enum SortOrder {
        NONE,
        ASCENDING,
        DESCENDING
    }

    /// The consistency of a read. Any member serves a `SERIALIZABLE` read from its local state, which may be stale.
    public enum Consistency {
        LINEARIZABLE,
        SERIALIZABLE
    }

    /// What the response contains for each key.
    public enum Content {
        KEYS_AND_VALUES,
        KEYS,
        COUNT
    }

    /// Returns a copy that reads the store at the given revision.
    public GetOption withRevision(long readRevision) {
        return new GetOption(
                readRevision,
                limit,
                sortBy,
                order,
                consistency,
                content,
                minModRevision,
                maxModRevision,
                minCreateRevision,
                maxCreateRevision);
    }

    /// Returns a copy that limits the number of keys returned.
    public GetOption withLimit(long maxKeys) {
        return new GetOption(
                revision,
                maxKeys,
                sortBy,
                order,
                consistency,
                content,
                minModRevision,
                maxModRevision,
                minCreateRevision,
                maxCreateRevision);
    }

    /// Returns a copy with the given sort field and direction.
    public GetOption withSort(SortTarget target, SortOrder direction) {
        return new GetOption(
                revision,
                limit,
                target,
                direction,
                consistency,
                content,
                minModRevision,
                maxModRevision,
                minCreateRevision,
                maxCreateRevision);
    }

    /// Returns a copy for a serializable read, which may be stale.
    public GetOption withSerializable() {
        return new GetOption(
                revision,
                limit,
                sortBy,
                order,
                Consistency.SERIALIZABLE,
                content,
                minModRevision,
                maxModRevision,
                minCreateRevision,
                maxCreateRevision);
    }

    /// Returns a copy that omits the values.
    public GetOption withKeysOnly() {
        return withContent(Content.KEYS);
    }

    /// Returns a copy that requests only the number of keys.
    public GetOption withCountOnly() {
        return withContent(Content.COUNT);
    }

    private GetOption withContent(Content newContent) {
        return new GetOption(
                revision,
                limit,
                sortBy,
                order,
                consistency,
                newContent,
                minModRevision,
                maxModRevision,
                minCreateRevision,
                maxCreateRevision);
    }

    /// Returns a copy that selects only keys whose mod revision is within the inclusive bounds; 0 means unbounded.
    public GetOption withModRevisions(long min, long max) {
        return new GetOption(
                revision, limit, sortBy, order, consistency, content, min, max, minCreateRevision, maxCreateRevision);
    }

    /// Returns a copy that selects only keys whose create revision is within the inclusive bounds; 0 means unbounded.
    public GetOption withCreateRevisions(long min, long max) {
        return new GetOption(
                revision, limit, sortBy, order, consistency, content, minModRevision, maxModRevision, min, max);
    }

    /// Returns options that select only the first key of a range, sorted by `target`.
    public static GetOption firstBy(SortTarget target) {
        return DEFAULTS.withSort(target, SortOrder.ASCENDING).withLimit(1);
    }

    /// Returns options that select only the last key of a range, sorted by `target`.
    public static GetOption lastBy(SortTarget target) {
        return DEFAULTS.withSort(target, SortOrder.DESCENDING).withLimit(1);
    }
}
