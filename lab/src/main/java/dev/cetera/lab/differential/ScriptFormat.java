package dev.cetera.lab.differential;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.cetera.lab.differential.Step.Action;
import dev.cetera.lab.differential.Step.Call;
import dev.cetera.lab.differential.Step.Launch;
import dev.cetera.lab.differential.Step.Mode;
import dev.cetera.lab.differential.Step.Operation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Prints and parses scripts: a header line, then one step per line. Lines that start with `#` are comments.
///
/// ```text
/// cluster 3.5 2 frequent-snapshots
/// start m1=etcd-3.5 m2=cetera
/// call m1 - AuthEnable
/// call m2 root@m1 Put key: "a" value: "1"
/// add-learner m3 via m2
/// kill m1
/// ```
///
/// The header has the release, the number of initial members and the options. A call has its member, its caller (`-`,
/// `USER@ISSUER` or `token=TEXT`), its method and the request in protobuf's text format.
final class ScriptFormat {
    private static final String HEADER = "cluster";
    private static final String FORGED = "token=";

    private ScriptFormat() {}

    static String print(Script script) {
        var text = new StringBuilder(HEADER + " " + script.release() + " " + script.initialMembers());
        script.options().stream().sorted().forEach(option -> text.append(' ').append(keyword(option)));
        script.steps().forEach(step -> text.append('\n').append(print(step)));
        return text.append('\n').toString();
    }

    static String print(Step step) {
        return switch (step) {
            case Call(int member, Caller caller, Rpc rpc, Message request) ->
                ("call m" + member + " " + print(caller) + " " + rpc.name() + " " + print(request)).strip();
            case Launch launch ->
                launch.servers().entrySet().stream()
                        .map(server -> " m" + server.getKey() + "=" + server.getValue())
                        .collect(Collectors.joining("", keyword(launch.mode()), ""));
            case Operation(Action action, int member, int via) ->
                keyword(action) + " m" + member + (via == member ? "" : " via m" + via);
        };
    }

    static String print(Message message) {
        return TextFormat.printer()
                .emittingSingleLine(true)
                .printToString(message)
                .strip();
    }

    private static String print(Caller caller) {
        return switch (caller) {
            case Caller.Anonymous _ -> "-";
            case Caller.User(String name, int issuer) -> name + "@m" + issuer;
            case Caller.Forged(String token) -> FORGED + token;
        };
    }

    /// Parses a script.
    ///
    /// @throws IllegalArgumentException with the number of the first invalid line
    static Script parse(String text) {
        Script header = null;
        var steps = new ArrayList<Step>();
        List<String> lines = text.lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            try {
                if (line.isEmpty() || line.startsWith("#")) {
                    continue;
                }
                if (header == null) {
                    header = parseHeader(line.split(" +", -1));
                } else {
                    steps.add(parseStep(line));
                }
            } catch (IllegalArgumentException | TextFormat.ParseException e) {
                throw new IllegalArgumentException("line " + (i + 1) + ": " + e.getMessage(), e);
            }
        }
        if (header == null) {
            throw new IllegalArgumentException("the script is empty");
        }
        return header.withSteps(steps);
    }

    private static Script parseHeader(String[] words) {
        expect(words.length >= 3 && words[0].equals(HEADER), HEADER + " RELEASE FOUNDERS [OPTION...]");
        var options = EnumSet.noneOf(Script.Option.class);
        for (int i = 3; i < words.length; i++) {
            String word = words[i];
            options.add(constant(Script.Option.values(), word)
                    .orElseThrow(() -> new IllegalArgumentException("unknown option " + word)));
        }
        return new Script(Release.parse(words[1]), Integer.parseInt(words[2]), options, List.of());
    }

    private static Step parseStep(String line) throws TextFormat.ParseException {
        String[] words = line.split(" +", -1);
        if (words[0].equals("call")) {
            return parseCall(line.split(" +", 5));
        }
        Optional<Mode> mode = constant(Mode.values(), words[0]);
        if (mode.isPresent()) {
            return parseLaunch(mode.get(), words);
        }
        Action action = constant(Action.values(), words[0])
                .orElseThrow(() -> new IllegalArgumentException("unknown step " + words[0]));
        if (action.changesMembership()) {
            expect(words.length == 4 && words[2].equals("via"), words[0] + " MEMBER via MEMBER");
            return new Operation(action, member(words[1]), member(words[3]));
        }
        expect(words.length == 2, words[0] + " MEMBER");
        return new Operation(action, member(words[1]));
    }

    private static Call parseCall(String[] words) throws TextFormat.ParseException {
        expect(words.length >= 4, "call MEMBER CALLER METHOD [REQUEST]");
        Rpc rpc = Rpc.named(words[3]);
        Message.Builder request = rpc.newRequest();
        TextFormat.merge(words.length == 5 ? words[4] : "", request);
        return new Call(member(words[1]), caller(words[2]), rpc, request.build());
    }

    private static Launch parseLaunch(Mode mode, String[] words) {
        String form = words[0] + " MEMBER=PROGRAM...";
        expect(words.length > 1, form);
        var servers = new TreeMap<Integer, Server>();
        for (int i = 1; i < words.length; i++) {
            String[] pair = words[i].split("=", -1);
            expect(pair.length == 2, form);
            servers.put(member(pair[0]), Server.parse(pair[1]));
        }
        return new Launch(mode, servers);
    }

    private static Caller caller(String word) {
        if (word.equals("-")) {
            return new Caller.Anonymous();
        }
        if (word.startsWith(FORGED)) {
            return new Caller.Forged(word.substring(FORGED.length()));
        }
        String[] parts = word.split("@", -1);
        expect(parts.length == 2, "a caller: -, USER@MEMBER or " + FORGED + "TEXT");
        return new Caller.User(parts[0], member(parts[1]));
    }

    private static int member(String word) {
        expect(word.matches("m[1-" + Topology.MAX_MEMBERS + "]"), "m1 to m" + Topology.MAX_MEMBERS + ", not " + word);
        return word.charAt(1) - '0';
    }

    private static void expect(boolean condition, String form) {
        if (!condition) {
            throw new IllegalArgumentException("expected " + form);
        }
    }

    private static <E extends Enum<E>> Optional<E> constant(E[] constants, String word) {
        return Arrays.stream(constants)
                .filter(constant -> keyword(constant).equals(word))
                .findFirst();
    }

    private static String keyword(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
