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
    private static final String LONG_NAME = "x\n".repeat(15_000);

    private AuthFixture fixture;

    @BeforeEach
    void open() throws Exception {
        fixture = new AuthFixture();
    }

    @AfterEach
    void close() throws Exception {
        fixture.close();
    }

    private String callForError(String method, MessageLite request, Metadata headers) throws Exception {
        return fixture.call(method, request, headers).errorText();
    }

    private static void assertOneShortLine(LogLines log) {
        assertThat(log.lines).hasSize(1).allMatch(line -> line.length() < 300 && line.indexOf('\n') < 0);
    }

    @Test
    void failedLoginWithLongNameLogsOneShortLine() throws Exception {
        fixture.enableAuth();
        var request = AuthenticateRequest.newBuilder().setName(LONG_NAME).setPassword("guess");
        try (var auth = new LogLines("auth");
                var server = new LogLines("etcdserver")) {
            assertThat(callForError("Auth/Authenticate", request.build(), AuthFixture.anonymous()))
                    .isEqualTo(Refusal.AUTH_FAILED.text());
            List.of(auth, server).forEach(AuthLoggerTest::assertOneShortLine);
        }
    }

    @Test
    void addingRoleWithLongNameLogsOneShortLine() throws Exception {
        var add = AuthRoleAddRequest.newBuilder().setName(LONG_NAME).build();
        try (var auth = new LogLines("auth")) {
            assertThat(callForError("Auth/RoleAdd", add, AuthFixture.anonymous()))
                    .isEmpty();
            assertOneShortLine(auth);
        }
    }
}
