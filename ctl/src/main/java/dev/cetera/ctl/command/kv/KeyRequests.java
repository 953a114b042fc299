package dev.cetera.ctl.command.kv;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.ctl.line.CommandLine;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.RangeEnds;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import java.io.IOException;
import java.util.Locale;

/// Builds requests from the arguments and flags of `get`, `put` and `del`, for the commands themselves and for
/// transactions.
final class KeyRequests {
    static final Flag[] GET = {
        Flag.text("consistency", "l", "read consistency: l (linearizable) or s (serializable)"),
        Flag.text("order", "", "sort direction: ASCEND (the default) or DESCEND"),
        Flag.text("sort-by", "", "field to sort by: CREATE, KEY, MODIFY, VALUE or VERSION"),
        Flag.number("limit", 0, "return at most this many keys; 0 for no limit"),
        Flag.bool("prefix", false, "read all keys that start with <key>"),
        Flag.bool("from-key", false, "read all keys from <key> on, in byte order"),
        Flag.number("rev", 0, "read at this revision; 0 for the latest"),
        Flag.bool("keys-only", false, "omit the values"),
        Flag.bool("count-only", false, "return only the number of keys (fields output format only)"),
        Flag.number("min-create-rev", 0, "omit keys created before this revision"),
        Flag.number("max-create-rev", 0, "omit keys created after this revision"),
        Flag.number("min-mod-rev", 0, "omit keys last modified before this revision"),
        Flag.number("max-mod-rev", 0, "omit keys last modified after this revision"),
        Flag.bool("stream", false, "receive the range in chunks, with the RangeStream RPC"),
        Flag.bool("print-value-only", false, "omit the keys (simple output format only)")
    };
    static final Flag[] PUT = {
        Flag.text("lease", "0", "attach the key to this lease (hexadecimal ID)"),
        Flag.bool("prev-kv", false, "also print the key's previous value"),
        Flag.bool("ignore-value", false, "keep the key's current value"),
        Flag.bool("ignore-lease", false, "keep the key's current lease")
    };
    static final Flag[] DELETE = {
        Flag.bool("prefix", false, "delete all keys that start with <key>"),
        Flag.bool("range", false, "delete a range without a warning and a delay of 2 s"),
        Flag.bool("prev-kv", false, "also print the deleted keys and values"),
        Flag.bool("from-key", false, "delete all keys from <key> on, in byte order")
    };

    private KeyRequests() {}

    private record KeyBounds(ByteString key, ByteString end) {}

    private static KeyBounds parseBounds(CommandLine<?> line) throws CommandException {
        var arguments = line.args();
        boolean prefix = line.flags().isTrue("prefix");
        boolean fromKey = line.flags().isTrue("from-key");
        if (arguments.size() > 1 && (prefix || fromKey)) {
            throw CommandException.badArguments(
                    "too many arguments, only accept one argument when `--prefix` or `--from-key`" + " is set.");
        }
        SurplusArguments.reject(line, 2);
        var key = Session.bytes(arguments.getFirst());
        if (arguments.size() > 1) {
            return new KeyBounds(key, Session.bytes(arguments.get(1)));
        }
        if (prefix && !key.isEmpty()) {
            return new KeyBounds(key, RangeEnds.prefixEnd(key));
        }
        return prefix || fromKey
                ? new KeyBounds(key.isEmpty() ? RangeEnds.NO_END : key, RangeEnds.NO_END)
                : new KeyBounds(key, ByteString.EMPTY);
    }

    private static void rejectConflictingFlags(CommandLine<?> line) throws CommandException {
        if (line.flags().isTrue("prefix") && line.flags().isTrue("from-key")) {
            throw CommandException.badArguments(
                    "`--prefix` and `--from-key` cannot be set at the same time, choose one.");
        }
    }

    static RangeRequest get(CommandLine<?> line) throws CommandException {
        var flags = line.flags();
        if (line.args().isEmpty()) {
            throw CommandException.badArguments("range command needs arguments.");
        }
        rejectConflictingFlags(line);
        if (flags.isTrue("keys-only") && flags.isTrue("count-only")) {
            throw CommandException.badArguments(
                    "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
        }
        boolean serializable = Session.isSerializable(flags.text("consistency"));
        var bounds = parseBounds(line);
        var order = parseSortOrder(flags.text("order"));
        var target = parseSortTarget(flags.text("sort-by"));
        if (target == RangeRequest.SortTarget.KEY && order == RangeRequest.SortOrder.ASCEND) {
            order = RangeRequest.SortOrder.NONE; // already the default order of a response
        }
        return RangeRequest.newBuilder()
                .setKey(bounds.key())
                .setRangeEnd(bounds.end())
                .setSerializable(serializable)
                .setLimit(flags.number("limit"))
                .setRevision(Math.max(0, flags.number("rev")))
                .setSortOrder(order)
                .setSortTarget(target)
                .setKeysOnly(flags.isTrue("keys-only"))
                .setCountOnly(flags.isTrue("count-only"))
                .setMinCreateRevision(Math.max(0, flags.number("min-create-rev")))
                .setMaxCreateRevision(
                        upperBound("CreateRev", flags.number("min-create-rev"), flags.number("max-create-rev")))
                .setMinModRevision(Math.max(0, flags.number("min-mod-rev")))
                .setMaxModRevision(upperBound("ModRev", flags.number("min-mod-rev"), flags.number("max-mod-rev")))
                .build();
    }

    private static long upperBound(String name, long min, long max) throws CommandException {
        if (max > 0 && min > max) {
            throw new CommandException(
                    ExitCode.BAD_FEATURE, "getMin" + name + "(=" + min + ") > getMax" + name + "(=" + max + ")");
        }
        return Math.max(0, max);
    }

    private static RangeRequest.SortOrder parseSortOrder(String name) throws CommandException {
        return switch (name.toUpperCase(Locale.ROOT)) {
            case "ASCEND" -> RangeRequest.SortOrder.ASCEND;
            case "DESCEND" -> RangeRequest.SortOrder.DESCEND;
            case "" -> RangeRequest.SortOrder.NONE;
            default -> throw new CommandException(ExitCode.BAD_FEATURE, "bad sort order " + name);
        };
    }

    private static RangeRequest.SortTarget parseSortTarget(String name) throws CommandException {
        return switch (name.toUpperCase(Locale.ROOT)) {
            case "CREATE" -> RangeRequest.SortTarget.CREATE;
            case "KEY", "" -> RangeRequest.SortTarget.KEY;
            case "MODIFY" -> RangeRequest.SortTarget.MOD;
            case "VALUE" -> RangeRequest.SortTarget.VALUE;
            case "VERSION" -> RangeRequest.SortTarget.VERSION;
            default -> throw new CommandException(ExitCode.BAD_FEATURE, "bad sort target " + name);
        };
    }

    /// Supplies the value of a put that has none among its arguments.
    interface ValueSource {
        ByteString read() throws CommandException, IOException;
    }

    static PutRequest put(CommandLine<?> line, ValueSource input) throws CommandException, IOException {
        var flags = line.flags();
        var arguments = line.args();
        var usage = "put command needs 1 argument and input from stdin or 2 arguments.";
        if (arguments.isEmpty()) {
            throw CommandException.badArguments(usage);
        }
        var value = ByteString.EMPTY;
        if (flags.isTrue("ignore-value")) {
            if (arguments.size() > 1) {
                throw CommandException.badArguments("put command needs only 1 argument when 'ignore-value' is set.");
            }
        } else if (arguments.size() > 1) {
            SurplusArguments.reject(line, 2);
            value = Session.bytes(arguments.get(1));
        } else {
            value = input.read();
            if (value.isEmpty()) {
                throw CommandException.badArguments(usage);
            }
        }
        long lease = Session.parseNumber(
                flags.text("lease"), ExitCode.BAD_ARGUMENTS, "bad lease ID (", "), expecting ID in Hex", 16);
        return PutRequest.newBuilder()
                .setKey(Session.bytes(arguments.getFirst()))
                .setValue(value)
                .setLease(lease)
                .setPrevKv(flags.isTrue("prev-kv"))
                .setIgnoreValue(flags.isTrue("ignore-value"))
                .setIgnoreLease(flags.isTrue("ignore-lease"))
                .build();
    }

    static DeleteRangeRequest delete(CommandLine<?> line) throws CommandException {
        if (line.args().isEmpty() || line.args().size() > 2) {
            throw CommandException.badArguments(
                    "del command needs one argument as key and an optional argument as range_end.");
        }
        rejectConflictingFlags(line);
        var bounds = parseBounds(line);
        return DeleteRangeRequest.newBuilder()
                .setKey(bounds.key())
                .setRangeEnd(bounds.end())
                .setPrevKv(line.flags().isTrue("prev-kv"))
                .build();
    }
}
