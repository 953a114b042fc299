package dev.cetera.lab.load;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;

/// Derives a key from its index, so that a load needs no list of keys. Different indexes give different keys.
enum KeyLayout {
    /// The index in hexadecimal. Keys sort in index order.
    HEX,

    /// Keys like `/registry/pods/namespace-417/service-12-3f9a61c2-7be04d19`, of 60 bytes on average. Their sort
    /// order is unrelated to the index order.
    KUBERNETES;

    private static final List<String> RESOURCES =
            List.of("pods", "events", "secrets", "configmaps", "replicasets", "endpointslices");
    private static final int NAMESPACES = 1000;
    private static final int SERVICES = 50;

    /// Returns the key with this index. Only [#HEX] uses `size`.
    byte[] key(int index, int size) {
        return switch (this) {
            case HEX -> Template.key(index, size);
            case KUBERNETES -> kubernetesKey(index);
        };
    }

    private static byte[] kubernetesKey(int index) {
        int unique = mix(index);
        int service = Integer.remainderUnsigned(unique, NAMESPACES * SERVICES);
        String resource = RESOURCES.get(Integer.remainderUnsigned(mix(unique), RESOURCES.size()));
        String key = "/registry/" + resource + "/namespace-" + service / SERVICES + "/service-" + service % SERVICES
                + "-" + HexFormat.of().toHexDigits(mix(service)) + "-"
                + HexFormat.of().toHexDigits(unique);
        return key.getBytes(StandardCharsets.US_ASCII);
    }

    /// MurmurHash3's finalizer, which is a permutation of the 32-bit values.
    private static int mix(int value) {
        int mixed = (value ^ (value >>> 16)) * 0x85ebca6b;
        mixed = (mixed ^ (mixed >>> 13)) * 0xc2b2ae35;
        return mixed ^ (mixed >>> 16);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
