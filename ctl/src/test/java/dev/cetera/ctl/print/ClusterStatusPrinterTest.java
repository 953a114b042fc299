package dev.cetera.ctl.print;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.ctl.print.ClusterStatusPrinter.Width;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterStatusPrinterTest {
    private static final ClusterStatusResponse STATUS = ClusterStatusResponse.newBuilder()
            .addMembers(MemberStatus.newBuilder().setName("a").setLeaderPriority(-1))
            .addMembers(
                    MemberStatus.newBuilder().setName("b").setLeaderPriority(0).setPriorityObstacle("it is stopping"))
            .addMembers(MemberStatus.newBuilder().setName("c").setProgram(MemberStatus.Program.ETCD))
            .build();

    private static String print(ClusterStatusResponse status, Width width, Format format) throws Exception {
        var bytes = new ByteArrayOutputStream();
        var stream = new PrintStream(bytes, true, UTF_8);
        ClusterStatusPrinter.status(status, width)
                .print(format, new Output(stream, Output.Encoding.RAW, Output.KeyValueMode.KEYS_AND_VALUES));
        return bytes.toString(UTF_8);
    }

    @Test
    void theWideOutputShowsPrioritiesAndObstacles() throws Exception {
        assertThat(print(STATUS, Width.WIDE, Format.SIMPLE))
                .containsSubsequence("PRIORITY", " -1 |", " none |")
                .endsWith("- member b is preferred, but does not lead: it is stopping\n");
        assertThat(print(STATUS, Width.WIDE, Format.JSON))
                .contains("\"leaderPriority\":-1}", "\"leaderPriority\":0,\"priorityObstacle\":\"it is stopping\"}")
                .contains("\"program\":\"etcd\",\"commit\":\"\"}");
    }

    @Test
    void prioritiesDoNotChangeTheNormalOutput() throws Exception {
        var without = STATUS.toBuilder();
        without.getMembersBuilderList()
                .forEach(member -> member.clearLeaderPriority().clearPriorityObstacle());
        for (var format : List.of(Format.SIMPLE, Format.TABLE, Format.JSON)) {
            assertThat(print(STATUS, Width.NORMAL, format)).isEqualTo(print(without.build(), Width.NORMAL, format));
        }
    }
}
