package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.command.Commands;
import dev.cetera.ctl.line.Command;
import dev.cetera.version.Product;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Rules for every v3 command. A new command is taken to make a bounded call without arguments, until a list here has
/// it.
class CommandTreeTest {
    /// The commands that make a bounded call and need arguments, each with as many as it takes.
    private static final List<String> BOUNDED = lines("""
            get a b
            put a b
            del a b --range
            compaction 1
            move-leader 1
            lease grant 1
            lease revoke 1
            lease timetolive 1
            lease keep-alive 1 --once
            member add a --peer-urls=http://127.0.0.1:1
            member remove 1
            member update 1 --peer-urls=http://127.0.0.1:1
            member promote 1
            snapshot save DIR/snapshot
            backup revert --prefix=a --to-revision=1
            export --prefix=a
            import DIR/export.json --prefix=a --yes
            diff DIR/export.json
            history a
            user add a:b
            user delete a
            user get a
            user passwd a --interactive=false
            user grant-role a b
            user revoke-role a b
            role add a
            role delete a
            role get a
            role grant-permission a read b c
            role revoke-permission a b c
            downgrade validate 3.6
            downgrade enable 3.6
            cluster leave a
            cluster upgrade 3.7
            cluster downgrade 3.6
            """);

    /// The commands that wait for a member on purpose.
    private static final List<String> WAITING = lines("""
            watch a b
            lock a
            elect a b
            elect a --listen
            make-mirror ENDPOINT
            lease keep-alive 1 --dial-timeout=10m
            """);

    /// The commands that call no member, or that serve until they are stopped.
    private static final List<String> UNTIMED = lines("""
            snapshot status DIR/a
            snapshot restore DIR/a
            hashkv DIR/a
            space --from=DIR
            migrate --data-dir=DIR
            check v2store --data-dir=DIR
            backup run --to=DIR
            backup list --from=DIR
            backup verify --from=DIR
            backup restore --from=DIR --to-latest
            backup log --from=DIR
            backup release --from=DIR --chain=1
            cluster recover --data-dir=DIR
            ca init DIR/a
            ca issue DIR/a b
            ca rotate DIR/a
            console
            completion bash
            completion zsh
            completion fish
            """);

    /// Commands that only print a fixed text, and those that act on the host's units.
    private static final List<String> SKIPPED = List.of("help", "options", "version", "service");

    /// Accepts connections, and never responds.
    private final ServerSocket silent = new ServerSocket(0, 500, InetAddress.getLoopbackAddress());

    private final List<Thread> threads = new ArrayList<>();
    private final Path dir;

    CommandTreeTest(@TempDir Path dir) throws IOException {
        this.dir = dir;
        Files.writeString(dir.resolve("export.json"), "{\"entries\": []}");
    }

    @AfterEach
    void stopCommands() throws Exception {
        threads.forEach(Thread::interrupt);
        for (var thread : threads) {
            thread.join(10_000);
        }
        silent.close();
    }

    private static List<String> lines(String text) {
        return text.lines().toList();
    }

    private static Stream<String> names(Command<?> command) {
        return command.children().isEmpty()
                ? Stream.of(command.name())
                : command.children().stream().flatMap(CommandTreeTest::names).map(name -> command.name() + " " + name);
    }

    private static List<String> boundedLines() {
        var listed = Stream.of(BOUNDED, WAITING, UNTIMED).flatMap(List::stream).toList();
        var others = Commands.ROOT.children().stream()
                .filter(command -> !SKIPPED.contains(command.name()))
                .flatMap(CommandTreeTest::names)
                .filter(name -> listed.stream().noneMatch(line -> (line + " ").startsWith(name + " ")));
        return Stream.concat(BOUNDED.stream(), others).toList();
    }

    private Map<String, Future<CommandResult>> start(String program, List<String> lines, String flags) {
        var commands = new LinkedHashMap<String, Future<CommandResult>>();
        for (var line : lines) {
            var arguments = Stream.of(("--endpoints=ENDPOINT " + flags + " " + line).split(" +", -1))
                    .map(word -> word.replace("ENDPOINT", "127.0.0.1:" + silent.getLocalPort())
                            .replace("DIR", dir.toString()))
                    .toArray(String[]::new);
            var input = line.startsWith("txn") ? "\nput a b\n\n\n" : "password\n";
            var task = new FutureTask<>(() -> CommandResult.runCtl(
                    Map.of(Product.PROGRAM_VARIABLE, program),
                    new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                    new ByteArrayOutputStream(),
                    arguments));
            threads.add(Thread.ofPlatform().daemon().start(task));
            commands.put(line, task);
        }
        return commands;
    }

    @Test
    void boundedCallsEndAtTheTimeoutWhileTheOtherCommandsWait() throws Exception {
        var flags = "--dial-timeout=200ms --command-timeout=200ms";
        var waiting = start("ceteractl", WAITING, flags);
        var asEtcdctl = List.of("txn", "lease list", "lease timetolive 1", "lease keep-alive 1 --once");
        var softly = new SoftAssertions();
        for (var commands : List.of(start("ceteractl", boundedLines(), flags), start("etcdctl", asEtcdctl, flags))) {
            for (var command : commands.entrySet()) {
                assertThat(command.getValue()).as(command.getKey()).succeedsWithin(40, TimeUnit.SECONDS);
                var result = command.getValue().get();
                softly.assertThat(result.out() + result.err())
                        .as(command.getKey())
                        .containsPattern("deadline exceeded|not respond|no \\w+ responds");
                softly.assertThat(result.code()).as(command.getKey()).isNotZero();
            }
        }
        softly.assertAll();
        assertThat(waiting)
                .allSatisfy((line, command) -> assertThat(command).as(line).isNotDone());
    }

    @Test
    void noCommandIgnoresAnArgument() throws Exception {
        var lines = Stream.of(boundedLines(), WAITING, UNTIMED)
                .flatMap(List::stream)
                .filter(line -> !line.startsWith("lock ")) // its further arguments are a command
                .map(line -> line + (line.startsWith("diff ") ? " other surplus" : " surplus"))
                .toList();
        var softly = new SoftAssertions();
        for (var command : start("ceteractl", lines, "--command-timeout=200ms").entrySet()) {
            var result = command.getValue().get(40, TimeUnit.SECONDS);
            softly.assertThat(result.code())
                    .as("%s: %s", command.getKey(), result)
                    .isEqualTo(128);
            softly.assertThat(result.err())
                    .as(command.getKey())
                    .containsPattern("argument|not provided|one (release|member)|proposal given");
        }
        softly.assertAll();
    }
}
