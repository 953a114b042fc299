package dev.cetera.http.v2;

import com.google.protobuf.ByteString;
import dev.cetera.http.PercentEncoding;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// URL-encoded parameters, parsed as etcd 3.3 does: `&` and `;` both separate them, and the first value of a name
/// counts. Only expected names are kept, so a form of many parameters takes no memory. Confined to one thread.
final class Form {
    private final Set<String> expectedNames;
    private final Map<String, ByteString> values = new HashMap<>();

    Form(Set<String> expectedNames) {
        this.expectedNames = expectedNames;
    }

    /// Parses encoded parameters and adds them to the form.
    ///
    /// @throws IllegalArgumentException with Go's message, at an invalid escape in any parameter
    void parse(ByteString encoded) {
        var bytes = encoded.iterator();
        int start = 0;
        int equalsIndex = -1;
        for (int index = 0; index <= encoded.size(); index++) {
            byte b = bytes.hasNext() ? bytes.nextByte() : (byte) '&';
            if (b == '=' && equalsIndex < 0) {
                equalsIndex = index;
            } else if (b == '&' || b == ';') {
                if (equalsIndex >= 0) {
                    add(encoded.substring(start, equalsIndex), encoded.substring(equalsIndex + 1, index));
                } else if (index > start) {
                    add(encoded.substring(start, index), ByteString.EMPTY);
                }
                start = index + 1;
                equalsIndex = -1;
            }
        }
    }

    private void add(ByteString encodedName, ByteString encodedValue) {
        var name = PercentEncoding.decode(encodedName, true).toString(StandardCharsets.ISO_8859_1);
        var value = PercentEncoding.decode(encodedValue, true);
        if (expectedNames.contains(name)) {
            values.putIfAbsent(name, value);
        }
    }

    @Nullable
    ByteString get(String name) {
        return values.get(name);
    }

    ByteString getOrEmpty(String name) {
        return values.getOrDefault(name, ByteString.EMPTY);
    }
}
