package dev.cetera.node.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.logs.LogLines;
import dev.cetera.node.request.AuthFixture;
import io.grpc.Metadata;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Names that clients choose are logged as one short line, whatever they contain.
class AuthLoggerTest {
    private static final String LONG = "x\n".repeat(15_000);

    private AuthFixture member;

    @BeforeEach
    void open() throws Exception {
        member = new AuthFixture();
    }

    @AfterEach
    void close() throws Exception {
        member.close();
    }

    private String told(String method, MessageLite request, Metadata headers) throws Exception {
        return member.call(method, request, headers).text();
    }

    private static void assertOneShortLine(LogLines log) {
        assertThat(log.lines).hasSize(1).allMatch(line -> line.length() < 300 && line.indexOf('\n') < 0);
    }

    @Test
    void aFailedLoginIsAShortLineWhateverNameWasAskedFor() throws Exception {
        member.enable();
        var asks = AuthenticateRequest.newBuilder().setName(LONG).setPassword("guess");
        try (var auth = new LogLines("auth");
                var server = new LogLines("etcdserver")) {
            assertThat(told("Auth/Authenticate", asks.build(), AuthFixture.nobody()))
                    .isEqualTo(Refusal.AUTH_FAILED.text());
            List.of(auth, server).forEach(AuthLoggerTest::assertOneShortLine);
        }
    }

    @Test
    void aNewRoleIsAShortLineWhateverItsName() throws Exception {
        var add = AuthRoleAddRequest.newBuilder().setName(LONG).build();
        try (var auth = new LogLines("auth")) {
            assertThat(told("Auth/RoleAdd", add, AuthFixture.nobody())).isEmpty();
            assertOneShortLine(auth);
        }
    }
}
