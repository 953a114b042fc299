package dev.cetera.lab.interop.v2;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Sends the same requests to etcd 3.3 and to Cetera, and compares statuses, headers and bodies.
@Tag("interop")
final class V2ResponsesInteropTest {

    private static final int GENERATED_REQUESTS = 800;

    /// Successful writes, which together with the others overflow the history of 1,000 events.
    private static final int FILLER_WRITES = 700;

    @TempDir
    private Path dir;

    static long[] seeds() {
        return Seeds.of(2);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void v2ResponsesMatchEtcd33(long seed) throws Exception {
        var lines = script(seed);
        try (var member = Member.create(dir, "m1")) {
            var expected = transcript(member, Program.etcd("3.3"), lines);
            Files.move(member.dataDir(), dir.resolve("etcd-data"));
            var actual = transcript(member, Program.underTest(), lines);
            assertThat(actual).hasSameSizeAs(expected).hasSizeGreaterThan(GENERATED_REQUESTS + FILLER_WRITES + 300);
            var softly = new SoftAssertions();
            for (int i = 0; i < expected.size() && softly.errorsCollected().size() < 20; i++) {
                softly.assertThat(actual.get(i)).isEqualTo(expected.get(i));
            }
            softly.assertAll();
        }
    }

    private static List<String> transcript(Member member, Program program, List<String> lines) throws Exception {
        member.start(program);
        try (var http = new V2Http()) {
            // The member, its attributes and the cluster version are the first three changes.
            Await.await("the cluster version", Cluster.WAIT_TIMEOUT, () -> V2Http.index(member.get("/v2/keys")) == 3);
            var transcript = new Transcript(http, member);
            for (var line : lines) {
                transcript.run(line);
            }
            return transcript.entries();
        } finally {
            member.kill();
        }
    }

    private static List<String> script(long seed) throws IOException {
        try (var in = Objects.requireNonNull(V2ResponsesInteropTest.class.getResourceAsStream("requests.txt"))) {
            var random = new Random(seed);
            var lines = new ArrayList<String>();
            for (var line : new String(in.readAllBytes(), UTF_8).lines().toList()) {
                if (line.equals("GENERATE")) {
                    for (int i = 0; i < GENERATED_REQUESTS; i++) {
                        lines.add(generate(random));
                    }
                    lines.addAll(Collections.nCopies(FILLER_WRITES, "PUT /v2/keys/filler"));
                } else {
                    lines.add(line);
                }
            }
            return lines;
        }
    }

    private static String generate(Random random) {
        var line = new StringBuilder(oneOf(random, "PUT", "PUT", "PUT", "PUT", "POST", "DELETE", "DELETE", "GET"));
        line.append(" /v2/keys/g");
        for (int depth = 1 + random.nextInt(3); depth > 0; depth--) {
            line.append(oneOf(random, "/a", "/b", "/c", "/_h"));
        }
        line.append("?sorted=true&recursive=").append(random.nextBoolean());
        boolean refresh = random.nextInt(12) == 0;
        line.append(refresh ? "&refresh=true&ttl=1000" : oneOf(random, "&value=1", "&value=2", ""));
        for (var option : List.of(
                "dir=true",
                "ttl=1000",
                "prevExist=" + random.nextBoolean(),
                "prevValue=1",
                "prevIndex={index}",
                "quorum=true",
                "noValueOnSuccess=true")) {
            if (random.nextInt(12) == 0) {
                line.append('&').append(option);
            }
        }
        return line.toString();
    }

    private static String oneOf(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
