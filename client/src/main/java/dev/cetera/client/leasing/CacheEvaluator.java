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
        return state == null ? null : answer(state, get.option(), header);
    }

    /// Returns the response to a read of one key. As in etcd, the count includes a key that the revision filters
    /// exclude.
    static GetResponse answer(State state, GetOption option, Header header) {
        var kv = state.kv();
        if (kv == null) {
            return new GetResponse(header, List.of(), false, 0);
        }
        boolean shown = option.content() != Content.COUNT
                && isWithin(kv.modRevision(), option.minModRevision(), option.maxModRevision())
                && isWithin(kv.createRevision(), option.minCreateRevision(), option.maxCreateRevision());
        var seen = option.content() == Content.KEYS ? with(kv, Value.EMPTY) : kv;
        return new GetResponse(header, shown ? List.of(seen) : List.of(), false, 1);
    }

    static KeyValue with(KeyValue kv, Value value) {
        return new KeyValue(kv.key(), value, kv.createRevision(), kv.modRevision(), kv.version(), kv.lease());
    }

    private static boolean isWithin(long revision, long min, long max) {
        return (min == 0 || revision >= min) && (max == 0 || revision <= max);
    }

    @Nullable
    TxnResponse get(Txn txn) {
        var holds = holds(txn.compares());
        if (holds == null) {
            return null;
        }
        var responses = new ArrayList<OpResponse>();
        for (var op : holds ? txn.success() : txn.failure()) {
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
        return new TxnResponse(header, holds, responses);
    }

    /// Returns whether all comparisons hold, or null if that is unknown. One failed comparison decides, even if
    /// others are unknown.
    private @Nullable Boolean holds(List<Compare> compares) {
        boolean known = true;
        for (var compare : compares) {
            var state = compare.keys().isSingle() ? states.apply(compare.keys().key()) : null;
            if (state == null) {
                known = false;
            } else if (!holds(compare, state.kv())) {
                return false;
            }
        }
        return known ? true : null;
    }

    private static boolean holds(Compare compare, @Nullable KeyValue kv) {
        int difference;
        if (compare.operand() instanceof Compare.Operand.Numeral numeral) {
            difference = Long.compare(kv == null ? 0 : number(compare.property(), kv), numeral.number());
        } else if (kv == null) {
            return false; // a value comparison fails for a missing key
        } else {
            var wanted = ((Compare.Operand.Content) compare.operand()).value();
            difference = Arrays.compareUnsigned(kv.value().bytes(), wanted.bytes());
        }
        return switch (compare.relation()) {
            case EQUAL -> difference == 0;
            case NOT_EQUAL -> difference != 0;
            case GREATER -> difference > 0;
            case LESS -> difference < 0;
        };
    }

    private static long number(Compare.Property property, KeyValue kv) {
        return switch (property) {
            case VERSION -> kv.version();
            case CREATE_REVISION -> kv.createRevision();
            case MOD_REVISION -> kv.modRevision();
            case LEASE -> kv.lease();
            case VALUE -> throw new IllegalArgumentException("VALUE is not a numeric property");
        };
    }
}
