package dev.cetera.ctl.v2;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.v2.KeyResult.Node;
import dev.cetera.ctl.v2.V2Request.Kind;
import dev.cetera.golang.RawText;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The commands that read and write keys and directories. Stateless.
final class KeyCommands {
    private static final String PREFIX = "/v2/keys/";
    /// The server's limit for a request body.
    private static final int MAX_VALUE_BYTES = 10 << 20;

    private static final Flag TTL = Flag.number("ttl", 0, "seconds until the key expires; 0 for never");
    private static final Flag SORT = Flag.bool("sort", false, "sort by key");
    private static final Flag QUORUM =
            Flag.bool("quorum", false, "read through the raft log").withShorthand("q");

    static final List<Command<V2Session>> COMMANDS = List.of(
            Command.of(
                    "mk <key> <value>",
                    "create a key that does not exist",
                    KeyCommands::createKey,
                    Flag.bool("in-order", false, "create the next numbered key in the directory <key>"),
                    TTL),
            Command.of(
                    "mkdir <key>",
                    "create a directory that does not exist",
                    session -> putDirectory(session, Map.of("prevExist", "false")),
                    TTL),
            Command.of(
                    "rm <key>",
                    "delete a key or a directory",
                    KeyCommands::remove,
                    Flag.bool("dir", false, "also delete an empty directory"),
                    Flag.bool("recursive", false, "also delete a directory and its contents")
                            .withShorthand("r"),
                    Flag.text("with-value", "", "only if the key has this value"),
                    Flag.number("with-index", 0, "only if the key has this modified index")),
            Command.of(
                    "rmdir <key>",
                    "delete an empty directory or a key",
                    session -> delete(session, Map.of("dir", "true"))),
            Command.of("get <key>", "print the value of a key", KeyCommands::get, SORT, QUORUM),
            Command.of(
                    "ls [key]",
                    "list a directory",
                    KeyCommands::list,
                    SORT,
                    Flag.bool("recursive", false, "include subdirectories").withShorthand("r"),
                    Flag.bool("p", false, "end directories with a slash"),
                    QUORUM),
            Command.of(
                    "set <key> <value>",
                    "write a key; put -- before the key if the value starts with a dash",
                    session -> put(session, conditions(session, "swap-with")),
                    TTL,
                    Flag.text("swap-with-value", "", "only if the key has this value"),
                    Flag.number("swap-with-index", 0, "only if the key has this modified index")),
            Command.of(
                    "setdir <key>",
                    "create a directory, replacing a key of that name",
                    session -> putDirectory(session, Map.of()),
                    TTL),
            Command.of(
                    "update <key> <value>",
                    "write a key that exists",
                    session -> put(session, Map.of("prevExist", "true")),
                    TTL),
            Command.of(
                    "updatedir <key>",
                    "change the TTL of a directory",
                    session -> putDirectory(session, Map.of("prevExist", "true")),
                    TTL));

    private KeyCommands() {}

    /// Returns the key argument. Connects first, because etcdctl reports an unreachable cluster before a missing key.
    static String key(V2Session session) throws IOException, InterruptedException {
        return key(session, 1);
    }

    private static String key(V2Session session, int maxArguments) throws IOException, InterruptedException {
        session.rejectSurplusArguments(maxArguments);
        var _ = session.client();
        if (session.arguments().isEmpty()) {
            throw ExitException.badArguments("key required");
        }
        return session.arguments().getFirst();
    }

    static V2Request request(String method, String key) throws ExitException {
        var path = V2Request.canonical(PREFIX + key);
        if (!(path + "/").startsWith(PREFIX)) {
            throw ExitException.badArguments("key is outside the root directory");
        }
        return V2Request.of(method, path);
    }

    private static KeyResult call(V2Session session, V2Request request) throws IOException, InterruptedException {
        var client = session.client();
        try {
            return KeyResult.of(client.send(request));
        } catch (IOException e) {
            throw ExitException.error(ExitException.SERVER_ERROR, e);
        }
    }

    private static KeyResult read(V2Session session, String key, boolean recursive)
            throws IOException, InterruptedException {
        var query = Map.of(
                "recursive", String.valueOf(recursive),
                "sorted", String.valueOf(session.flags().isTrue("sort")),
                "quorum", String.valueOf(session.flags().isTrue("quorum")));
        return call(session, request("GET", key).withQuery(query));
    }

    private static void get(V2Session session) throws IOException, InterruptedException {
        var result = read(session, key(session), false);
        if (result.node().dir()) {
            throw new IOException(result.node().key() + ": is a directory");
        }
        result.print(session);
    }

    private static void list(V2Session session) throws IOException, InterruptedException {
        var key = session.arguments().isEmpty() ? "/" : key(session);
        var result = read(session, key, session.flags().isTrue("recursive"));
        if (!session.format().equals("simple")) {
            result.print(session);
        } else if (result.node().dir()) {
            printChildren(session, result.node());
        } else {
            session.println(result.node().key());
        }
    }

    private static void printChildren(V2Session session, Node directory) {
        for (var child : directory.children()) {
            session.println(child.key() + (child.dir() && session.flags().isTrue("p") ? "/" : ""));
            printChildren(session, child);
        }
    }

    private static void createKey(V2Session session) throws IOException, InterruptedException {
        if (session.flags().isTrue("in-order")) {
            var request = request("POST", key(session, 2)).withForm(valueForm(session));
            call(session, request.withKind(Kind.ONCE)).print(session);
        } else {
            put(session, Map.of("prevExist", "false"));
        }
    }

    private static void put(V2Session session, Map<String, String> query) throws IOException, InterruptedException {
        call(session, putRequest(key(session, 2), query).withForm(valueForm(session)))
                .print(session);
    }

    private static void putDirectory(V2Session session, Map<String, String> conditions)
            throws IOException, InterruptedException {
        var query = new HashMap<>(conditions);
        query.put("dir", "true");
        var result = call(session, putRequest(key(session), query).withForm(ttlForm(session)));
        if (!session.format().equals("simple")) {
            result.print(session);
        }
    }

    private static V2Request putRequest(String key, Map<String, String> query) throws ExitException {
        boolean creates = "false".equals(query.get("prevExist"));
        return request("PUT", key).withQuery(query).withKind(creates ? Kind.ONCE : Kind.REPEATABLE);
    }

    private static Map<String, String> ttlForm(V2Session session) {
        long ttl = session.flags().number("ttl");
        return ttl > 0 ? Map.of("ttl", Long.toString(ttl)) : Map.of();
    }

    private static Map<String, String> valueForm(V2Session session) throws IOException {
        var form = new HashMap<>(ttlForm(session));
        form.put("value", session.arguments().size() > 1 ? session.arguments().get(1) : readStdin(session));
        return form;
    }

    private static String readStdin(V2Session session) throws IOException {
        var objection = session.terminal().whyInputIsNoValue();
        if (objection.isPresent()) {
            throw ExitException.badArguments(objection.get());
        }
        var bytes = session.terminal().in().readNBytes(MAX_VALUE_BYTES + 1);
        if (bytes.length == 0) {
            throw ExitException.badArguments("value required");
        }
        if (bytes.length > MAX_VALUE_BYTES) {
            throw ExitException.badArguments("value is larger than 10 MiB");
        }
        return RawText.of(ByteString.copyFrom(bytes));
    }

    /// Reads the flags `PREFIX-value` and `PREFIX-index`.
    private static Map<String, String> conditions(V2Session session, String prefix) {
        var query = new HashMap<String, String>();
        var value = session.flags().rawText(prefix + "-value");
        long index = session.flags().number(prefix + "-index");
        if (!value.isEmpty()) {
            query.put("prevValue", value);
        }
        if (index != 0) {
            query.put("prevIndex", Long.toUnsignedString(index));
        }
        return query;
    }

    private static void remove(V2Session session) throws IOException, InterruptedException {
        var query = new HashMap<>(conditions(session, "with"));
        for (var flag : List.of("dir", "recursive")) {
            if (session.flags().isTrue(flag)) {
                query.put(flag, "true");
            }
        }
        delete(session, query);
    }

    private static void delete(V2Session session, Map<String, String> query) throws IOException, InterruptedException {
        var result =
                call(session, request("DELETE", key(session)).withQuery(query).withKind(Kind.ONCE));
        if (!result.node().dir() || !session.format().equals("simple")) {
            result.print(session);
        }
    }
}
