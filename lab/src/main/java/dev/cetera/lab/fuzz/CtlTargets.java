package dev.cetera.lab.fuzz;

import static dev.cetera.lab.fuzz.Oracle.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.command.Commands;
import dev.cetera.ctl.command.kv.CompareParser;
import dev.cetera.ctl.command.kv.TxnCommand;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.CommandLine;
import dev.cetera.ctl.line.Flags;
import dev.cetera.ctl.line.UsageException;
import dev.cetera.ctl.line.V2CommandLine;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.golang.GoStrconv;
import dev.cetera.golang.RawText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Fuzz targets for the parsers of `ceteractl`. No command is run. Stateless.
final class CtlTargets {
    /// The contents of an interpreted string literal, by the Go specification.
    private static final Pattern GO_STRING = Pattern.compile("""
            (?x) (?: [^"\\\\]
              | \\\\ [abfnrtv"\\\\]
              | \\\\ [0-3][0-7]{2}
              | \\\\ x \\p{XDigit}{2}
              | \\\\ (?: u | U0000 ) (?! [dD][89a-fA-F] ) \\p{XDigit}{4}
              | \\\\ U00 (?: 0[1-9a-fA-F] | 10 ) \\p{XDigit}{4} )*+""");

    private static final Pattern QUOTE_OR_LINE_END = Pattern.compile("[\"\\n]");

    private CtlTargets() {}

    private static List<byte[]> seeds(String... texts) {
        return Stream.of(texts).map(text -> text.getBytes(UTF_8)).toList();
    }

    /// Returns a target whose input has one argument per line. It is parsed by the rules of both API versions.
    static FuzzTarget arguments() {
        var seeds = seeds(
                "--dial-timeout=1m2.5s\nget\n-wjson\n--limit\n0x10\n--prefix\n--\n-key",
                "lease\ntimetolive\n--keys=true\n--endpoints=a,b\n1f",
                "watch\n-i\n--rev=-1\nk");
        return FuzzTarget.of(
                "ctl-arguments",
                seeds,
                Set.of(UsageException.class, CommandLine.NoSuchCommandException.class),
                input -> readArguments(
                        List.of(RawText.of(ByteString.copyFrom(input)).split("\n", -1))));
    }

    private static String readArguments(List<String> arguments)
            throws UsageException, CommandLine.NoSuchCommandException {
        String v2Result;
        try {
            var line = V2CommandLine.read(Commands.ROOT, arguments);
            require(arguments.containsAll(line.arguments()), "an argument was invented");
            v2Result = values(line.command(), line.flags()).toString();
        } catch (V2CommandLine.BadFlagException e) {
            v2Result = "refused";
        }
        var line = CommandLine.read(Commands.ROOT, arguments);
        require(
                line.command().equals(CommandLine.findCommand(Commands.ROOT, arguments)),
                "help would name another command");
        require(arguments.containsAll(line.args()), "an argument was invented");
        require(line.argsBeforeSeparator() <= line.args().size(), "the dashes are beyond the arguments");
        return line.command().name() + values(line.command(), line.flags()) + values(Commands.ROOT, line.flags())
                + ", v2: " + v2Result;
    }

    /// Reads each given flag as its type, which must succeed once the line was accepted.
    private static List<Object> values(Command<?> command, Flags flags) {
        var values = new ArrayList<Object>();
        for (var flag : command.ownFlags()) {
            if (flags.isSet(flag.name())) {
                values.add(
                        switch (flag.kind()) {
                            case BOOL -> flags.isTrue(flag.name());
                            case INT -> flags.number(flag.name());
                            case DURATION -> flags.duration(flag.name());
                            case LIST -> flags.list(flag.name());
                            case TEXT -> flags.text(flag.name());
                        });
            }
        }
        return values;
    }

    /// Returns a target for one line of `txn`, which is parsed as a comparison, a request and a quoted string.
    static FuzzTarget txn() {
        var seeds = seeds(
                "mod(\"k 1\") > \"7\"",
                "lease(\"k\") != \"1f\"",
                "put \"a\\tb\" 'c d' --lease=1f --prev-kv",
                "get a b --sort-by=KEY --order=DESCEND --limit=2 --consistency=s",
                "del k --prefix",
                "a\\x41\\101\\u4e16\\U0001f600\\n");
        return FuzzTarget.of("ctl-txn", seeds, Set.of(), CtlTargets::readTxnLine);
    }

    private static String readTxnLine(byte[] input) throws CommandException, IOException {
        var bytes = ByteString.copyFrom(input);
        var quoted = GoStrconv.quote(bytes);
        var compare = CompareParser.parse("value(" + quoted + ") = " + quoted);
        require(compare.getKey().equals(bytes) && compare.getValue().equals(bytes), "a quoted comparison changed");
        var put = TxnCommand.request("put -- k " + quoted).getRequestPut();
        require(put.getValue().equals(bytes), "a quoted value changed");

        var line = RawText.of(bytes);
        if (!QUOTE_OR_LINE_END.matcher(line).find()) {
            require(
                    isComparison("value(\"k\") = \"" + line + "\"")
                            == GO_STRING.matcher(line).matches(),
                    "Go's rules for escapes differ");
        }
        try {
            return TxnCommand.request(line).getRequestCase().toString();
        } catch (CommandException e) {
            return isComparison(line) ? "comparison" : "neither";
        }
    }

    private static boolean isComparison(String line) {
        try {
            return CompareParser.parse(line).isInitialized();
        } catch (CommandException e) {
            return false;
        }
    }
}
