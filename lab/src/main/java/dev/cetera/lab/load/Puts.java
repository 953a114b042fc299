package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import java.util.SplittableRandom;

/// The puts of random keys that several loads send. Stateless.
final class Puts {
    private Puts() {}

    /// Creates a load of them. [Load#start] starts its clients.
    static Load load(Settings settings, Connections connections, Meter meter) {
        var template = Template.of(request(settings).toByteArray(), settings.keySize());
        return new UnaryLoad(
                settings,
                connections,
                meter,
                random -> new UnaryLoad.Request(RawMethods.PUT, template.forKey(random.nextInt(settings.keys())), 1));
    }

    /// Returns a put with a placeholder for its key.
    static PutRequest request(Settings settings) {
        return PutRequest.newBuilder()
                .setKey(Template.placeholder(settings.keySize()))
                .setValue(value(settings))
                .build();
    }

    /// Returns a value of random letters. A highly compressible value would favor disks and codecs that compress.
    static ByteString value(Settings settings) {
        var random = new SplittableRandom(settings.seed());
        byte[] value = new byte[settings.valueSize()];
        for (int i = 0; i < value.length; i++) {
            value[i] = (byte) ('a' + random.nextInt(26));
        }
        return ByteString.copyFrom(value);
    }
}
