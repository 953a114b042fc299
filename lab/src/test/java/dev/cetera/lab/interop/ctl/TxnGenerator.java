package dev.cetera.lab.interop.ctl;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Generates the input of `txn` as people type and save it. Every key starts with [#PREFIX]. Confined to one thread.
final class TxnGenerator {
    /// Stands for the prefix of the program that gets the input.
    static final String PREFIX = "@";

    private static final List<String> VALUES = List.of(
            "1", "käse", "a b", "{\"a\": 1}", "it's", "1.4\r", "x\ty", "C:\\d", "a\u00a0b", "a\u000bb", "a\u001f");

    private final Random random;
    private final boolean singleQuotes;

    /// @param singleQuotes false for etcdctl 3.3, which cuts such text
    TxnGenerator(long seed, boolean singleQuotes) {
        this.random = new Random(seed);
        this.singleQuotes = singleQuotes;
    }

    /// An input, and the same without the text that etcdctl ignores. They are equal if it ignores none.
    record Input(String typed, String read) {}

    Input next() {
        var lines = new ArrayList<String>();
        for (int i = random.nextInt(3); i > 0; i--) {
            lines.add(comparison());
        }
        int comparisons = lines.size();
        lines.add("");
        int firstRequest = lines.size();
        for (int part = 0; part < 2; part++) {
            lines.add("put " + PREFIX + "part " + value(String.valueOf(part)));
            for (int i = random.nextInt(4); i > 0; i--) {
                lines.add(request(PREFIX + i));
            }
            lines.add("");
        }
        var typed = new ArrayList<>(lines);
        switch (random.nextInt(12)) {
            case 0 -> typed.set(firstRequest, lines.get(firstRequest) + pick(" more words", " # note", " \""));
            case 1 -> typed.add("put " + PREFIX + "late 1");
            case 2 -> {
                if (comparisons > 0) {
                    typed.set(0, lines.getFirst() + pick(" && ver(\"none\") > \"0\"", ";"));
                }
            }
            default -> {}
        }
        var lineEnd = pick("\n", "\n", "\r\n", "\r\r\n", " \n", "\u00a0\n", "\n\t", "\u2028\u0085\n");
        var end = lineEnd + pick("", "\n", "\r\n \n");
        return new Input(String.join(lineEnd, typed) + end, String.join(lineEnd, lines) + end);
    }

    private String comparison() {
        var key = comparand(PREFIX + (1 + random.nextInt(3)));
        var target = pick("value", "val", "version", "ver", "mod", "m", "create", "c");
        // The revisions differ between the programs, so they are compared only with 0.
        var value = target.startsWith("val") ? anyValue() : target.startsWith("ver") ? pick("0", "1", "+2") : "0";
        return target + "(" + pick("", "", " ") + key + ")" + pick(" ", "\t", "\u00a0 ") + pick("=", "!=", ">", "<")
                + pick(" ", "  ", "\u00a0") + comparand(value);
    }

    private String comparand(String text) {
        return random.nextInt(3) == 0 ? "`" + text + "`" : doubleQuoted(text);
    }

    private String request(String key) {
        var space = pick(" ", " ", "\t", "  ", "\r");
        return switch (random.nextInt(6)) {
            case 0 -> "del" + space + value(key) + pick("", space + "--prefix", space + "--prev-kv");
            case 1 -> "get" + space + value(key) + pick("", space + "--prefix", space + PREFIX + "9");
            default -> "put" + space + pick("", "--prev-kv ", "-- ") + value(key) + space + value(anyValue());
        };
    }

    private String anyValue() {
        return VALUES.get(random.nextInt(VALUES.size()));
    }

    private String value(String text) {
        int form = random.nextInt(3);
        if (form == 0 && !text.contains(" ") && !text.contains("\t")) {
            return text;
        }
        return form == 1 && singleQuotes && !text.contains("'") ? "'" + text + "'" : doubleQuoted(text);
    }

    private String doubleQuoted(String text) {
        var escaped = text.replace("\\", "\\\\").replace("\"", "\\\"");
        return '"'
                + escaped.replace("\r", pick("\r", "\\r", "\\015")).replace("ä", pick("ä", "\\u00e4", "\\xe4"))
                + '"';
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
