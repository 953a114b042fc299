package dev.cetera.lab.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

@Tag("release")
class CampaignCommandTest {
    @Test
    void missingServerBinaryIsAUsageError() {
        var err = new StringWriter();
        int code = new CommandLine(new CampaignCommand())
                .setErr(new PrintWriter(err))
                .execute("--server=/nowhere/etcd", "--minutes=0", "--round=1");
        assertThat(code).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(err.toString()).startsWith("--server /nowhere/etcd: ");
    }
}
