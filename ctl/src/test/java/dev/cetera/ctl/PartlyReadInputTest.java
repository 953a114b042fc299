package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What `put` stores for each kind of standard input that a shell gives it.
class PartlyReadInputTest {
    private static final String PROGRAM = """
            #!/bin/sh
            exec "$JAVA" -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED dev.cetera.ctl.Main "$@"
            """;

    private final Path dir;
    private final Queue<String> stored = new ConcurrentLinkedQueue<>();
    private final Server member = NettyServerBuilder.forAddress(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new KVGrpc.KVImplBase() {
                @Override
                public void put(PutRequest request, StreamObserver<PutResponse> out) {
                    stored.add(request.getKey().toStringUtf8() + " "
                            + request.getValue().toStringUtf8());
                    out.onNext(PutResponse.getDefaultInstance());
                    out.onCompleted();
                }
            })
            .build()
            .start();

    PartlyReadInputTest(@TempDir Path dir) throws IOException {
        this.dir = dir;
        Files.writeString(dir.resolve("env"), "A=\nB=secret\n");
        assertThat(Files.writeString(dir.resolve("ctl"), PROGRAM).toFile().setExecutable(true))
                .isTrue();
    }

    @AfterEach
    void stopMember() {
        member.shutdownNow();
    }

    /// Returns the output of a script, followed by its exit code.
    private String run(String shell, String script) throws Exception {
        var log = dir.resolve("log");
        var builder = new ProcessBuilder(shell, "-c", script)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        var variables = builder.environment();
        variables.keySet().removeIf(name -> name.startsWith("ETCDCTL_"));
        variables.put("JAVA", System.getProperty("java.home") + "/bin/java");
        variables.put("CLASSPATH", System.getProperty("java.class.path"));
        variables.put("ETCDCTL_ENDPOINTS", "http://127.0.0.1:" + member.getPort());
        variables.put("ETCDCTL_COMMAND_TIMEOUT", "1m");
        var process = builder.start();
        try {
            process.getOutputStream().close();
            assertThat(process.waitFor(Duration.ofMinutes(1))).as("has ended").isTrue();
            return Files.readString(log) + process.exitValue();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    @Test
    void anEmptyValueInALoopIsRefusedAndTheLoopGetsItsNextLine() throws Exception {
        var output = run("sh", "while IFS== read -r name value; do ./ctl put $name $value; echo code $?; done <env");

        assertThat(output)
                .contains("partly read", "quotes", "'cat |'", "code 128")
                .doesNotContain("secret");
        assertThat(stored).containsExactly("B secret");
    }

    @Test
    void anEmptyValueInQuotesIsStored() throws Exception {
        assertThat(run("sh", "{ read -r line; ./ctl put A \"$unset\"; cat; } <env"))
                .endsWith("OK\nB=secret\n0");
        assertThat(stored).containsExactly("A ");
    }

    @Test
    void aWholeFileAndThePipedRestOfOneAreStored() throws Exception {
        assertThat(run("sh", "./ctl put all <env && { read -r line; cat | ./ctl put rest; } <env"))
                .endsWith("OK\n0");
        assertThat(stored).containsExactly("all A=\nB=secret\n", "rest B=secret\n");
    }

    @Test
    void theV2CommandsRefuseItToo() throws Exception {
        assertThat(run("sh", "{ read -r line; ETCDCTL_API=2 ./ctl --no-sync set A; cat; } <env"))
                .contains("partly read")
                .endsWith("\nB=secret\n0");
    }

    /// bash passes a long here-string in a file, and a short one in a pipe.
    @Tag("interop")
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            ./ctl put k <<END\\nvalue\\nEND                      ; 5
            ./ctl put k <<<value                                 ; 5
            ./ctl put k <<<$(printf %0100000d 0)                 ; 100000
            echo value | script -qec './ctl put k' /dev/null     ; 5
            """)
    void hereDocumentsAndTerminalsAreRead(String script, int length) throws Exception {
        assertThat(run("bash", script.replace("\\n", "\n"))).contains("OK");
        assertThat(stored).singleElement().asString().hasSize("k \n".length() + length);
    }

    @Tag("interop")
    @ParameterizedTest
    @CsvSource({"./ctl put k </dev/null", "{ cat >/dev/null; ./ctl put k; } <env"})
    void anInputWithNothingLeftHasTheErrorOfEtcdctl(String script) throws Exception {
        assertThat(run("sh", script))
                .contains("needs 1 argument and input from stdin")
                .endsWith("128");
        assertThat(stored).isEmpty();
    }
}
