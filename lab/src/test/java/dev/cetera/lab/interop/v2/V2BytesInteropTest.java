package dev.cetera.lab.interop.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Keys and values that are not UTF-8 are compared as bytes when Cetera replays a log that etcd wrote.
@Tag("interop")
final class V2BytesInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @AutoClose
    private final V2Http http = new V2Http();

    @Test
    void v2ReplayComparesNonUtf8KeysAndValuesAsBytes() throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "member"));
        member.start(Program.etcd("3.3"));
        assertThat(put(member, "k", "value=%ff%fd")).isEqualTo(201);
        assertThat(put(member, "k", "value=swapped&prevValue=%ff%fe")).isEqualTo(412);
        assertThat(put(member, "dir/%ff%fd", "value=first")).isEqualTo(201);
        assertThat(put(member, "dir/%ff%fe", "value=second")).isEqualTo(201);
        var listAllPath = "/v2/keys?recursive=true&sorted=true&quorum=true";
        var expected = member.get(listAllPath).body();
        assertThat(expected).contains("first", "second").doesNotContain("swapped");

        member.terminate();
        member.start(Program.underTest());
        assertThat(member.get(listAllPath).body()).isEqualTo(expected);
    }

    private int put(Member member, String key, String form) throws Exception {
        return http.send(member, "PUT", "/v2/keys/" + key, form).statusCode();
    }
}
