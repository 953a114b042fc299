package dev.cetera.lab.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/// A member, a client and the command line. In a command, `@` stands for a directory of the test.
record Workbench(String endpoint, Path directory, Client client) implements AutoCloseable {
    private static final List<String> TEXTS =
            List.of("a", "b/", "\"", "\\", "\n", "\r\n", "\t", "é", "😀", "\u2028", "\u001b[2J", "\u007f", " ");

    Workbench(String endpoint, Path directory) {
        this(
                endpoint,
                directory,
                Client.builder()
                        .endpoints(endpoint)
                        .timeout(Duration.ofMinutes(1))
                        .connect());
    }

    Result run(String command) {
        return runAt(endpoint, command, InputStream.nullInputStream());
    }

    Result runAt(String otherEndpoint, String command, InputStream in) {
        var line = Line.of("--command-timeout=1m --dial-timeout=1m " + command.replace("@", directory + "/"));
        return new CommandLines(otherEndpoint, directory).ceteractl(Map.of("HOME", directory.toString()), line, in);
    }

    Result succeed(String command) {
        var result = run(command);
        assertThat(result.code()).as("%s: %s", command, result).isZero();
        return result;
    }

    void refuse(String command, int code, String message) {
        var result = run(command);
        assertThat(result.code()).as("%s: %s", command, result).isEqualTo(code);
        assertThat(result.err()).contains(message);
    }

    /// Runs the rollback command that an import has printed.
    Result rollBack(Result imported, String flags) {
        var command = imported.out().lines().toList().getLast().strip();
        return run(command.replace("ceteractl ", "").replaceAll(" --(endpoints|user)=\\S+", "") + " --yes" + flags);
    }

    Path file(String name) {
        return directory.resolve(name);
    }

    void write(String name, String text) throws IOException {
        Files.writeString(file(name), text);
    }

    long revision() {
        return client.kv().get("revision").header().revision();
    }

    void put(String key, String value) {
        client.kv().put(key, value);
    }

    void putLeased(String key, String value) {
        long lease = client.lease().grant(Duration.ofHours(1)).id();
        client.kv().put(Key.of(key), Value.of(value), PutOption.DEFAULTS.withLease(lease));
    }

    Map<Key, Value> keys(String prefix) {
        var keys = new TreeMap<Key, Value>();
        client.kv().get(KeyRange.prefix(prefix)).kvs().forEach(pair -> keys.put(pair.key(), pair.value()));
        return keys;
    }

    /// Replaces the keys of a prefix.
    void set(String prefix, Map<Key, Value> keys) {
        client.kv().delete(KeyRange.prefix(prefix));
        var puts = new ArrayList<Op>();
        keys.forEach((key, value) -> {
            if (value.length() > 10_000) {
                client.kv().put(key, value);
            } else {
                puts.add(Op.put(key, value, PutOption.DEFAULTS));
            }
        });
        for (int i = 0; i < puts.size(); i += 100) {
            client.kv()
                    .commit(Txn.of(
                            puts.subList(i, Math.min(puts.size(), i + 100)).toArray(Op[]::new)));
        }
    }

    static Map<Key, Value> numbered(String prefix, int count, String value) {
        var keys = new TreeMap<Key, Value>();
        for (int i = 0; i < count; i++) {
            keys.put(Key.of(prefix + i), Value.of(value));
        }
        return keys;
    }

    /// Returns a state in which some keys of `base` are kept, some changed and some deleted, with up to `added` new
    /// ones.
    static Map<Key, Value> generate(Random random, String prefix, Map<Key, Value> base, int added) {
        var keys = new TreeMap<Key, Value>();
        base.forEach((key, value) -> {
            int fate = random.nextInt(3);
            if (fate > 0) {
                keys.put(key, fate == 1 ? value : Value.of(bytes(random)));
            }
        });
        for (int i = 0; i < added; i++) {
            keys.put(Key.of(prefix).plus(Key.of(bytes(random))), Value.of(bytes(random)));
        }
        return keys;
    }

    private static byte[] bytes(Random random) {
        if (random.nextBoolean()) {
            var bytes = new byte[random.nextInt(6)];
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] = (byte) (random.nextBoolean() ? random.nextInt(2) - 1 : random.nextInt());
            }
            return bytes;
        }
        var text = new StringBuilder();
        random.ints(random.nextInt(5), 0, TEXTS.size()).forEach(index -> text.append(TEXTS.get(index)));
        return Value.of(text.toString()).bytes();
    }

    @Override
    public void close() {
        client.close();
    }
}
