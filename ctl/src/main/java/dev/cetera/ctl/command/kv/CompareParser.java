package dev.cetera.ctl.command.kv;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.golang.GoSpace;
import dev.cetera.golang.GoStrconv;
import dev.cetera.golang.RawText;

/// Parses a comparison of a transaction, such as `mod("key") > "0"`. It accepts what etcdctl reads completely. An error
/// never quotes the line, which may hold a secret. Confined to one thread.
public final class CompareParser {
    private final String line;
    private int position;

    private CompareParser(String line) {
        this.line = line;
    }

    public static Compare parse(String line) throws CommandException {
        return new CompareParser(line).read();
    }

    private Compare read() throws CommandException {
        position = line.indexOf('(') + 1;
        if (position == 0) {
            throw malformed("expected the form mod(\"key\") > \"0\", or an empty line before the requests");
        }
        var target = line.substring(0, position - 1);
        var compare = Compare.newBuilder().setKey(readQuoted("key"));
        if (!line.startsWith(")", position) || GoSpace.skip(line, position + 1) == position + 1) {
            throw malformed("expected ) and a space after the key");
        }
        position++;
        compare.setResult(readOperator());
        var value = readQuoted("value");
        if (GoSpace.skip(line, position) < line.length()) {
            throw malformed("the text after the value would be ignored; put each comparison on a line of its own");
        }
        switch (target) {
            case "ver", "version" ->
                compare.setTarget(Compare.CompareTarget.VERSION).setVersion(parseNumber(value, 10));
            case "c", "create" ->
                compare.setTarget(Compare.CompareTarget.CREATE).setCreateRevision(parseNumber(value, 10));
            case "m", "mod" -> compare.setTarget(Compare.CompareTarget.MOD).setModRevision(parseNumber(value, 10));
            case "val", "value" ->
                compare.setTarget(Compare.CompareTarget.VALUE).setValue(value);
            // A lease ID is hexadecimal, as in all other commands.
            case "lease" -> compare.setTarget(Compare.CompareTarget.LEASE).setLease(parseNumber(value, 16));
            default -> throw malformed("unknown target; expected version, create, mod, value or lease");
        }
        return compare.build();
    }

    /// Reads a string in double quotes, or in back quotes, which have no escapes.
    private ByteString readQuoted(String name) throws CommandException {
        int start = GoSpace.skip(line, position);
        int closingBackQuote = line.startsWith("`", start) ? line.indexOf('`', start + 1) : -1;
        if (closingBackQuote >= 0) {
            position = closingBackQuote + 1;
            return RawText.bytes(line.substring(start + 1, closingBackQuote));
        }
        var quoted = LineSplitter.unquote(line, start)
                .orElseThrow(() -> malformed("expected the " + name + " in double quotes, with Go's escapes"));
        position = quoted.end();
        return quoted.value();
    }

    private Compare.CompareResult readOperator() throws CommandException {
        int start = GoSpace.skip(line, position);
        position = start;
        while (position < line.length() && !GoSpace.isSpace(line.charAt(position))) {
            position++;
        }
        return switch (line.substring(start, position)) {
            case "=" -> Compare.CompareResult.EQUAL;
            case "!=" -> Compare.CompareResult.NOT_EQUAL;
            case ">" -> Compare.CompareResult.GREATER;
            case "<" -> Compare.CompareResult.LESS;
            default -> throw malformed("unknown operator; expected =, !=, < or > between spaces");
        };
    }

    private static long parseNumber(ByteString value, int radix) throws CommandException {
        try {
            return GoStrconv.parseInt(value.toStringUtf8(), radix);
        } catch (IllegalArgumentException e) {
            throw new CommandException(
                    ExitCode.INVALID_INPUT, "invalid txn compare request: expected a whole number in base " + radix);
        }
    }

    private static CommandException malformed(String reason) {
        return new CommandException(ExitCode.INVALID_INPUT, "malformed comparison: " + reason);
    }
}
