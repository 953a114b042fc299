package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.load.UnaryLoad.Request;
import java.util.SplittableRandom;

/// A set of keys that share one value, and the requests for them. Immutable.
final class Dataset {
    private final Settings settings;
    private final KeyLayout layout;
    private final ByteString value;

    /// Creates the set, with the number of keys and the sizes in `settings`.
    Dataset(Settings settings, KeyLayout layout) {
        this.settings = settings;
        this.layout = layout;
        this.value = Puts.value(settings);
    }

    Settings settings() {
        return settings;
    }

    PutRequest put(int index) {
        return PutRequest.newBuilder().setKey(key(index)).setValue(value).build();
    }

    /// Returns a linearizable get.
    RangeRequest get(int index) {
        return RangeRequest.newBuilder().setKey(key(index)).build();
    }

    Request randomPut(SplittableRandom random) {
        return new Request(RawMethods.PUT, put(random.nextInt(settings.keys())).toByteArray(), 1);
    }

    /// Returns a get that counts as failed if its response is too short to contain the value.
    Request randomGet(SplittableRandom random) {
        return randomGet(random, value.size());
    }

    /// Returns a get of a key that may not have been written yet.
    Request randomGetIfPresent(SplittableRandom random) {
        return randomGet(random, 1);
    }

    private Request randomGet(SplittableRandom random, int minResponseBytes) {
        return new Request(
                RawMethods.RANGE, get(random.nextInt(settings.keys())).toByteArray(), minResponseBytes);
    }

    private ByteString key(int index) {
        return ByteString.copyFrom(layout.key(index, settings.keySize()));
    }
}
