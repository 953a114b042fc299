package dev.cetera.ctl;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddResponse;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordResponse;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.disk.StandardStream;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What the commands send for input as people type and save it, and that they send nothing if a part would be lost.
class StandardInputTest {
    private static final String ADD = "user add u --interactive=false";
    private static final String PASSWD = "user passwd u --interactive=false";
    private static final String TXN = "value(\"k\") = \"v\"\n\nput a 1\nput b \"2\"\n\ndel c\n\n";

    private final Queue<Message> requests = new ConcurrentLinkedQueue<>();
    private final Server member = NettyServerBuilder.forAddress(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new KVGrpc.KVImplBase() {
                @Override
                public void txn(TxnRequest request, StreamObserver<TxnResponse> out) {
                    respond(request, out, TxnResponse.getDefaultInstance());
                }

                @Override
                public void put(PutRequest request, StreamObserver<PutResponse> out) {
                    respond(request, out, PutResponse.getDefaultInstance());
                }
            })
            .addService(new AuthGrpc.AuthImplBase() {
                @Override
                public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> out) {
                    respond(request, out, AuthenticateResponse.getDefaultInstance());
                }

                @Override
                public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> out) {
                    respond(request, out, AuthUserAddResponse.getDefaultInstance());
                }

                @Override
                public void userChangePassword(
                        AuthUserChangePasswordRequest request, StreamObserver<AuthUserChangePasswordResponse> out) {
                    respond(request, out, AuthUserChangePasswordResponse.getDefaultInstance());
                }
            })
            .build()
            .start();

    StandardInputTest() throws IOException {}

    @AfterEach
    void stopMember() {
        member.shutdownNow();
    }

    private <T> void respond(Message request, StreamObserver<T> out, T response) {
        requests.add(request);
        out.onNext(response);
        out.onCompleted();
    }

    private CommandResult run(String line, InputStream in) {
        var flags = " --dial-timeout=1m --command-timeout=1m --endpoints=127.0.0.1:" + member.getPort();
        return CommandResult.runCtl(Map.of(), in, new ByteArrayOutputStream(), (line + flags).split(" ", -1));
    }

    /// Returns a pipe whose writer has not closed it, so that a further read would block.
    private static InputStream openPipe(String text) {
        return new ByteArrayInputStream(text.getBytes(UTF_8)) {
            @Override
            public synchronized int read() {
                assertThat(available()).as("waits for input").isPositive();
                return super.read();
            }

            @Override
            public synchronized int read(byte[] bytes, int offset, int length) {
                assertThat(length).as("waits for input").isLessThanOrEqualTo(available());
                return length == 0 ? 0 : super.read(bytes, offset, length);
            }
        };
    }

    private <T> T sent(Class<T> type, String line, InputStream in) {
        var result = run(line, in);
        assertThat(result.code()).as(result.err()).isZero();
        return type.cast(requests.remove());
    }

    private TxnRequest txn(String input) {
        return sent(TxnRequest.class, "txn", openPipe(input));
    }

    private void assertRefused(String line, String input, String message) {
        assertRefused(line, new ByteArrayInputStream(input.getBytes(UTF_8)), message);
    }

    private void assertRefused(String line, InputStream in, String message) {
        var result = run(line, in);
        assertThat(result.code()).as(result.err()).isIn(3, 128);
        assertThat(result.err()).contains(message).doesNotContain("secret");
        assertThat(requests).isEmpty();
    }

    @Test
    void savedFormsGiveTheTransactionOfCleanInput() {
        var clean = txn(TXN);
        assertThat(clean.getSuccessCount()).isEqualTo(2);
        for (var lineEnd : new String[] {"\r\n", "\r\r\n", " \t\n", "\u00a0\n", "\u3000\r\n"}) {
            assertThat(txn("\ufeff" + (TXN + "\n\n").replace("\n", lineEnd))).isEqualTo(clean);
        }
        assertThat(txn(TXN.replace("(\"k\") = \"v\"", "( `k`)\u00a0=  `v`"))).isEqualTo(clean);
    }

    @Test
    void onlyALineFeedEndsALineAndOnlyTheFirstMarkIsDropped() {
        assertThat(txn("\nput a \"1\r\"\nput b 2\r\r\nput c\r\ufeff3\n\n\n").getSuccessList())
                .map(op -> op.getRequestPut().getValue().toStringUtf8())
                .containsExactly("1\r", "2", "\ufeff3");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "put k {\"secret\": 2}",
                "put k \"secret\"s",
                "put k \"secret",
                "put k 'secret",
                "put k \"secret\\d\"",
                "put k -secret",
                "put k secret\rput l secret",
                "del secret -h",
                "get a b secret",
                "secret value"
            })
    void aRequestThatWouldBeCutIsRefusedWithItsLine(String request) {
        assertRefused("txn", "\nput a 1\n" + request + "\n\n\n", "Error: line 3: ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"secret\" && ver(\"b\") > \"0\"", "\"secret\"\"s\"", "secret", "`secret", "\"secret"})
    void aComparisonThatWouldBeCutIsRefusedWithItsLine(String value) {
        assertRefused("txn", "value(\"a\") = " + value + "\n\nput a 1\n\n\n", "Error: line 1: malformed comparison");
    }

    @Test
    void textAfterTheThirdPartIsRefusedWithoutWaitingForItsEnd() {
        assertRefused("txn", openPipe(TXN + "\r\nput secret"), "line 9: the text after the third part");
    }

    @Test
    void textBeyondTheBufferOfStandardInputIsFound(@TempDir Path dir) throws IOException {
        var file = Files.writeString(dir.resolve("txn"), TXN + "\n".repeat(100_000) + "put secret 1\n");
        try (var in = new FileInputStream(file.toFile())) {
            assertRefused("txn", new StandardStream(in.getFD()).input(), "line 100008: ");
        }
    }

    @Test
    void putTakesItsInputUnchangedAndOneValue() {
        var value = "\ufeffa b\r\n";
        var put = sent(PutRequest.class, "put k", new ByteArrayInputStream(value.getBytes(UTF_8)));
        assertThat(put.getValue().toStringUtf8()).isEqualTo(value);
        // An unset variable in quotes, and the input of an enclosing loop.
        assertThat(sent(PutRequest.class, "put k v ", openPipe("next\n"))
                        .getValue()
                        .toStringUtf8())
                .isEqualTo("v");
        assertRefused("put k two secret", "", "argument 3 would be ignored");
    }

    @Test
    void anInteractiveWatchReadsWholeLines() {
        assertRefused("watch -i", "\ufeffwatch a b\r--prefix\n", "`range_end` and `--prefix` are mutually exclusive");
        assertRefused("watch -i", "watch a b c\n", "argument 3 would be ignored");
        assertRefused("watch -i a", "", "argument 1 would be ignored");
        assertRefused("watch -i --prefix", "", "would ignore --prefix");
    }

    @ParameterizedTest
    @ValueSource(strings = {"sécret\n", "\ufeffsécret\r\n", " sécret\u00a0\n\n", "sécret\nsécret\n"})
    void savedFormsGiveThePasswordOfCleanInput(String input) {
        assertThat(sent(AuthUserAddRequest.class, ADD, openPipe(input)).getPassword())
                .isEqualTo("sécret");
        assertThat(sent(AuthUserChangePasswordRequest.class, PASSWD, openPipe(input))
                        .getPassword())
                .isEqualTo("sécret");
    }

    @ParameterizedTest
    @ValueSource(strings = {ADD, PASSWD})
    void aPasswordThatWouldBeCutOrEmptyIsRefused(String line) {
        assertRefused(line, "secret phrase\n", line.equals(ADD) ? "--new-user-password" : "omit --interactive=false");
        assertRefused(line, "secret\nwrapped\n", "further line");
        assertRefused(line, new ByteArrayInputStream("secret\n".getBytes(UTF_16)), "not UTF-8");
        for (var empty : new String[] {"", "\n", "\ufeff \r\n"}) {
            assertRefused(line, empty, line.equals(ADD) ? "--no-password" : "empty password");
        }
    }

    @Test
    void anEmptyOrIgnoredPasswordArgumentIsRefused() {
        assertRefused("user add root:", "", "--no-password");
        assertRefused("user add root --no-password --new-user-password=secret", "", "give only one");
    }

    /// Each such byte would become U+FFFD, so that any other invalid byte would do in the password.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "user add u:secret\udcfc",
                "user add u --new-user-password=secret\udcfc",
                "user add m\udcfcller --no-password",
                "role add r\udcf4le"
            })
    void aNewNameOrPasswordThatIsNotUtf8IsRefused(String line) {
        assertRefused(line, "", "not UTF-8");
    }

    @Test
    void promptsTakeAPhraseWithoutItsMark() {
        assertThat(sent(AuthUserChangePasswordRequest.class, "user passwd u", openPipe("\ufeffa b\r\na b\r\n"))
                        .getPassword())
                .isEqualTo("a b");
        assertThat(sent(AuthenticateRequest.class, "txn --user=root", openPipe("\ufeffa b\r\n" + TXN))
                        .getPassword())
                .isEqualTo("a b");
    }

    @Test
    void thePasswordOfTheCallerMayFollowTheNewOne() {
        assertThat(sent(AuthenticateRequest.class, ADD + " --user=root", openPipe("new\nlogin\n"))
                        .getPassword())
                .isEqualTo("login");
        assertThat(((AuthUserAddRequest) requests.remove()).getPassword()).isEqualTo("new");
    }
}
