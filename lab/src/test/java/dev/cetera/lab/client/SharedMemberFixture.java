package dev.cetera.lab.client;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;

/// One Cetera member and its client, shared by the tests of a class.
@Tag("interop")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class SharedMemberFixture {
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final Duration TTL = Duration.ofSeconds(10);

    @RegisterExtension
    final TestScope scope = new TestScope();

    Member member;
    Client client;

    @BeforeAll
    void start() throws IOException, InterruptedException {
        member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(Program.underTest());
        client = scope.closing(Client.connect(member.endpoint()));
    }

    /// All tests share the member, and each finds it empty.
    @BeforeEach
    void removeAllKeys() {
        client.kv().delete(KeyRange.all());
    }

    /// Starts a second member, at most once per class, for changes that must not affect the other tests.
    Member startDedicatedMember() throws IOException, InterruptedException {
        return scope.closing(Member.create(scope.directory(), "own")).start(Program.underTest());
    }
}
