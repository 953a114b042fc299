package dev.cetera.client.leasing;

import dev.cetera.client.Compare;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetOption.Content;
import dev.cetera.client.GetResponse;
import dev.cetera.client.Header;
import dev.cetera.client.Key;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.OpResponse;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.Value;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Evaluates reads and read-only transactions against cached key states, as a member would. Methods return null when
/// the states do not determine the response.
///
/// @param states the state of each key; null if it is unknown
/// @param header the header of all responses
record CacheEvaluator(Function<Key, @Nullable State> states, Header header) {
    /// The cached state of a key; `kv` is null if the key does not exist.
    record State(@Nullable KeyValue kv) {
        static final State ABSENT = new State(null);

        /// Returns whether the key is attached to a lease, and so can disappear without a write.
        boolean hasLease() {
            return kv != null && kv.lease() != 0;
        }
    }

    /// Returns whether the operation reads a single key at the current revision.
    static boolean isSingleKeyRead(Op.Get get) {
        return get.keys().isSingle()
                && get.option().revision() == 0
                && get.option().limit() >= 0;
    }

    @Nullable
    GetResponse get(Op.Get get) {
        var state = isSingleKeyRead(get) ? states.apply(get.keys().key()) : null;
        return state == null ? null : toResponse(state, get.option(), header);
    }

    /// Returns the response to a read of one key. As in etcd, the count includes a key that the revision filters
    /// exclude.
    static GetResponse toResponse(State state, GetOption option, Header header) {
        var kv = state.kv();
        if (kv == null) {
            return new GetResponse(header, List.of(), false, 0);
        }
        boolean isIncluded = option.content() != Content.COUNT
                && isWithin(kv.modRevision(), option.minModRevision(), option.maxModRevision())
                && isWithin(kv.createRevision(), option.minCreateRevision(), option.maxCreateRevision());
        var returnedKv = option.content() == Content.KEYS ? withValue(kv, Value.EMPTY) : kv;
        return new GetResponse(header, isIncluded ? List.of(returnedKv) : List.of(), false, 1);
    }

    static KeyValue withValue(KeyValue kv, Value value) {
        return new KeyValue(kv.key(), value, kv.createRevision(), kv.modRevision(), kv.version(), kv.lease());
    }

    private static boolean isWithin(long revision, long min, long max) {
        return (min == 0 || revision >= min) && (max == 0 || revision <= max);
    }

    @Nullable
    TxnResponse get(Txn txn) {
        var succeeded = evaluate(txn.compares());
        if (succeeded == null) {
            return null;
        }
        var responses = new ArrayList<OpResponse>();
        for (var op : succeeded ? txn.success() : txn.failure()) {
            @Nullable OpResponse response = null;
            if (op instanceof Op.Get get) {
                response = get(get);
            } else if (op instanceof Txn nested) {
                response = get(nested);
            }
            if (response == null) {
                return null;
            }
            responses.add(response);
        }
        if (txn.compares().isEmpty() && responses.isEmpty()) {
            return null; // an empty txn asks for the current revision, which only a member knows
        }
        return new TxnResponse(header, succeeded, responses);
    }

    /// Returns whether all comparisons hold, or null if that is unknown. One failed comparison decides, even if
    /// others are unknown.
    private @Nullable Boolean evaluate(List<Compare> compares) {
        boolean allKnown = true;
        for (var compare : compares) {
            var state = compare.keys().isSingle() ? states.apply(compare.keys().key()) : null;
            if (state == null) {
                allKnown = false;
            } else if (!evaluate(compare, state.kv())) {
                return false;
            }
        }
        return allKnown ? true : null;
    }

    private static boolean evaluate(Compare compare, @Nullable KeyValue kv) {
        int comparison;
        if (compare.operand() instanceof Compare.Operand.Numeral numeral) {
            comparison = Long.compare(kv == null ? 0 : numericProperty(compare.property(), kv), numeral.number());
        } else if (kv == null) {
            return false; // a value comparison fails for a missing key
        } else {
            var operandValue = ((Compare.Operand.Content) compare.operand()).value();
            comparison = Arrays.compareUnsigned(kv.value().bytes(), operandValue.bytes());
        }
        return switch (compare.relation()) {
            case EQUAL -> comparison == 0;
            case NOT_EQUAL -> comparison != 0;
            case GREATER -> comparison > 0;
            case LESS -> comparison < 0;
        };
    }

    private static long numericProperty(Compare.Property property, KeyValue kv) {
        return switch (property) {
            case VERSION -> kv.version();
            case CREATE_REVISION -> kv.createRevision();
            case MOD_REVISION -> kv.modRevision();
            case LEASE -> kv.lease();
            case VALUE -> throw new IllegalArgumentException("VALUE is not a numeric property");
        };
    }
}
