package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;

/// Mutates one token or one whole value of a JSON text, and leaves the rest unchanged.
final class JsonMutation implements Mutation {
    static final JsonMutation INSTANCE = new JsonMutation();

    private static final Pattern TOKEN = Pattern.compile("\"(?:[^\"\\\\]|\\\\.)*+\"|[-+.\\w]+|\\s+|.", Pattern.DOTALL);
    private static final List<String> VALUES = List.of(
            "null",
            "true",
            "{}",
            "[]",
            "0",
            "-1",
            "1e999",
            "-0.5",
            "18446744073709551615",
            "18446744073709551616",
            "9223372036854775808",
            "2147483648",
            "NaN",
            "01",
            "\"\"",
            "\"/\"",
            "\"..\"",
            "\"a/b\"",
            "\"\\u0000\"",
            "\"\\ud800\"",
            "\"+1\"",
            "\"http://[::1]:1,%\"",
            "\"0001-01-01T00:00:00Z\"",
            "\"-999999999-01-01T00:00:00+18:00\"",
            "\"+999999999-12-31T23:59:59Z\"");

    private JsonMutation() {}

    @Override
    public byte[] apply(byte[] input, Random random) {
        var tokens = tokens(new String(input, UTF_8));
        if (tokens.isEmpty()) {
            return Havoc.INSTANCE.apply(input, random);
        }
        int index = random.nextInt(tokens.size());
        int end = valueEnd(tokens, index);
        switch (random.nextInt(9)) {
            case 0 -> tokens.set(index, randomValue(random));
            case 1 -> tokens.subList(index, end).clear();
            case 2 -> tokens.addAll(index, List.copyOf(tokens.subList(index, end)));
            case 3 -> Collections.swap(tokens, index, random.nextInt(tokens.size()));
            case 4 -> {
                tokens.subList(index, end).clear();
                tokens.add(index, randomValue(random));
            }
            case 5 -> tokens.set(index, nesting("[", 1 << random.nextInt(13)) + tokens.get(index));
            case 6 -> tokens.set(index, nesting("{\"Children\":{\"a\":", 1 << random.nextInt(11)) + tokens.get(index));
            case 7 -> tokens.set(index, tokens.get(index).toUpperCase(java.util.Locale.ROOT));
            default -> {
                byte[] mutated = Havoc.INSTANCE.apply(tokens.get(index).getBytes(UTF_8), random);
                tokens.set(index, new String(mutated, UTF_8));
            }
        }
        return String.join("", tokens).getBytes(UTF_8);
    }

    private static String randomValue(Random random) {
        return VALUES.get(random.nextInt(VALUES.size()));
    }

    private static String nesting(String open, int depth) {
        return open.repeat(depth);
    }

    private static List<String> tokens(String text) {
        var tokens = new ArrayList<String>();
        var match = TOKEN.matcher(text);
        while (match.find()) {
            tokens.add(match.group());
        }
        return tokens;
    }

    /// Returns the index after the object or array that starts at `from`, or `from + 1` for any other token.
    private static int valueEnd(List<String> tokens, int from) {
        int depth = 0;
        for (int i = from; i < tokens.size(); i++) {
            switch (tokens.get(i)) {
                case "{", "[" -> depth++;
                case "}", "]" -> depth--;
                default -> {}
            }
            if (depth <= 0) {
                return i + 1;
            }
        }
        return tokens.size();
    }
}
