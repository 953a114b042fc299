package dev.cetera.ctl.command.kv;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.golang.GoStrconv;

/// Parses the comparisons of a transaction, such as `mod("key") > "0"`.
public final class CompareParser {
    private CompareParser() {}

    public static Compare parse(String line) throws CommandException {
        int parenIndex = line.indexOf('(');
        if (parenIndex < 0) {
            throw invalidInput("malformed comparison: " + line);
        }
        var target = line.substring(0, parenIndex);
        var parts = new Parts();
        parts.read(line.substring(parenIndex + 1));
        if (parts.fieldsParsed < 3) {
            throw invalidInput("malformed comparison: " + line + "; got " + target + "(" + GoStrconv.quote(parts.key)
                    + ") " + parts.operator + " " + GoStrconv.quote(parts.value));
        }
        var compare = Compare.newBuilder().setKey(parts.key);
        switch (target) {
            case "ver", "version" ->
                compare.setTarget(Compare.CompareTarget.VERSION).setVersion(parseNumber(parts.value, line));
            case "c", "create" ->
                compare.setTarget(Compare.CompareTarget.CREATE).setCreateRevision(parseNumber(parts.value, line));
            case "m", "mod" ->
                compare.setTarget(Compare.CompareTarget.MOD).setModRevision(parseNumber(parts.value, line));
            case "val", "value" ->
                compare.setTarget(Compare.CompareTarget.VALUE).setValue(parts.value);
            case "lease" -> compare.setTarget(Compare.CompareTarget.LEASE).setLease(parseLeaseId(parts.value, line));
            default -> throw invalidInput("malformed comparison: " + line + " (unknown target " + target + ")");
        }
        return compare.setResult(
                        switch (parts.operator) {
                            case "=" -> Compare.CompareResult.EQUAL;
                            case "!=" -> Compare.CompareResult.NOT_EQUAL;
                            case ">" -> Compare.CompareResult.GREATER;
                            case "<" -> Compare.CompareResult.LESS;
                            default ->
                                throw invalidInput(
                                        "malformed comparison: " + line + " (unknown operator " + parts.operator + ")");
                        })
                .build();
    }

    private static long parseNumber(ByteString value, String line) throws CommandException {
        try {
            return GoStrconv.parseInt(value.toStringUtf8(), 10);
        } catch (IllegalArgumentException e) {
            throw invalidInput("invalid txn compare request: " + line);
        }
    }

    /// Parses a lease ID, which is hexadecimal as in all other commands.
    private static long parseLeaseId(ByteString value, String line) throws CommandException {
        try {
            return GoStrconv.parseInt(value.toStringUtf8(), 16);
        } catch (IllegalArgumentException e) {
            throw invalidInput("invalid txn compare request: " + line);
        }
    }

    private static CommandException invalidInput(String message) {
        return new CommandException(ExitCode.INVALID_INPUT, message);
    }

    /// The key, operator and value after the opening parenthesis, as far as they could be parsed.
    private static final class Parts {
        private ByteString key = ByteString.EMPTY;
        private String operator = "";
        private ByteString value = ByteString.EMPTY;
        private int fieldsParsed;

        void read(String text) {
            var quotedKey = LineSplitter.unquote(text, 0);
            if (quotedKey.isEmpty()) {
                return;
            }
            key = quotedKey.get().value();
            fieldsParsed = 1;
            int position = quotedKey.get().end();
            if (position >= text.length() || text.charAt(position) != ')') {
                return;
            }
            int whitespaceStart = position + 1;
            position = skipWhitespace(text, whitespaceStart);
            if (position == whitespaceStart) {
                return;
            }
            int end = position;
            while (end < text.length() && !Character.isWhitespace(text.charAt(end))) {
                end++;
            }
            if (end == position) {
                return;
            }
            operator = text.substring(position, end);
            fieldsParsed = 2;
            var quotedValue = LineSplitter.unquote(text, skipWhitespace(text, end));
            if (quotedValue.isPresent()) {
                value = quotedValue.get().value();
                fieldsParsed = 3;
            }
        }

        private static int skipWhitespace(String text, int from) {
            int position = from;
            while (position < text.length() && Character.isWhitespace(text.charAt(position))) {
                position++;
            }
            return position;
        }
    }
}
