package dev.cetera.http.v2;

import com.google.protobuf.ByteString;
import dev.cetera.http.PercentEncoding;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// URL-encoded parameters, parsed as etcd does: the first value of a name counts. Only expected names are kept, so a
/// form of many parameters takes no memory.
///
/// Where `;` is a separator, etcd cuts a value at one that the client did not encode. So between a user's text and the
/// next `&`, each `;` must begin an expected parameter. Confined to one thread.
final class Form {
    private static final String SEMICOLON_ERROR = "invalid semicolon separator in query";

    private final Set<String> expectedNames;
    private final Set<String> textNames;
    private final boolean semicolonSeparates;
    private final Map<String, ByteString> values = new HashMap<>();

    /// Creates an empty form.
    ///
    /// @param textNames the expected names whose values can be any text
    /// @param semicolonSeparates whether `;` separates parameters as `&` does, or is an error
    Form(Set<String> expectedNames, Set<String> textNames, boolean semicolonSeparates) {
        this.expectedNames = expectedNames;
        this.textNames = textNames;
        this.semicolonSeparates = semicolonSeparates;
    }

    /// Parses encoded parameters and adds them to the form.
    ///
    /// @throws IllegalArgumentException with Go's message, at an invalid escape or semicolon in any parameter
    void parse(ByteString encoded) {
        var text = encoded.toString(StandardCharsets.ISO_8859_1); // several times faster to scan than a rope
        if (!semicolonSeparates && text.indexOf(';') >= 0) {
            throw new IllegalArgumentException(SEMICOLON_ERROR); // Go prefers it to an earlier invalid escape
        }
        int start = 0;
        int equalsIndex = -1;
        boolean followsText = false;
        for (int index = 0; index <= text.length(); index++) {
            char b = index < text.length() ? text.charAt(index) : '&';
            if (b == '=' && equalsIndex < 0) {
                equalsIndex = index;
            } else if (b == '&' || b == ';') {
                boolean hasValue = equalsIndex >= 0;
                var name =
                        decode(encoded, start, hasValue ? equalsIndex : index).toString(StandardCharsets.ISO_8859_1);
                var value = hasValue ? decode(encoded, equalsIndex + 1, index) : ByteString.EMPTY;
                boolean isExpected = expectedNames.contains(name);
                if (followsText && !(isExpected && hasValue)) {
                    throw new IllegalArgumentException(SEMICOLON_ERROR + "; encode a semicolon in a value as %3B");
                }
                if (isExpected) {
                    values.putIfAbsent(name, value);
                }
                followsText = b == ';' && (followsText || textNames.contains(name));
                start = index + 1;
                equalsIndex = -1;
            }
        }
    }

    private static ByteString decode(ByteString encoded, int start, int end) {
        return start == end ? ByteString.EMPTY : PercentEncoding.decode(encoded.substring(start, end), true);
    }

    @Nullable
    ByteString get(String name) {
        return values.get(name);
    }

    ByteString getOrEmpty(String name) {
        return values.getOrDefault(name, ByteString.EMPTY);
    }
}
