package dev.cetera.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.logging.LogManager;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class LogsTest {
    /// Restores the handlers for later tests.
    @AfterEach
    void restoreLogConfiguration() throws IOException {
        LogManager.getLogManager().readConfiguration();
    }

    private static String captureLog(Logs.Format format, Runnable logging) {
        var out = new ByteArrayOutputStream();
        var logs = Logs.install(List.of(LogOutput.of(out)), Logs.Reader.PLAIN, Logs.Format.TEXT, Duration.ofDays(1));
        logging.run();
        logs.setFormat(format);
        logs.flush();
        return out.toString(StandardCharsets.UTF_8)
                .replaceAll("\\d{4}-\\d\\d-\\d\\dT[\\d:]{8}\\.\\d{6}(Z|[-+]\\d{4})", "TS")
                .replaceAll("java:\\d+", "java:N");
    }

    @Test
    void recordsFromBeforeTheInstallationGetItsFormatAndLevels() {
        Logs.bufferUntilInstalled();
        Logger.getLogger("io.netty.util").warning("no hardware address");
        Logger.getLogger("library").warning("early");

        assertThat(captureLog(Logs.Format.JSON, () -> {}))
                .hasLineCount(1)
                .startsWith("{\"level\":\"warn\"")
                .contains("\"msg\":\"early\"");
        assertThat(captureLog(Logs.Format.JSON, () -> {})).isEmpty();
    }

    @Test
    void heldLinesAreWrittenInTheFormatThatIsChosenLater() {
        Runnable logging = () -> Log.of("raft")
                .info(
                        "as text",
                        LogEvent.of("as event").withId("id", -1).with("n", 7).withDuration("took", 1500));
        assertThat(captureLog(Logs.Format.TEXT, logging)).endsWith(" I | raft: as text\n");
        assertThat(captureLog(Logs.Format.JSON, logging))
                .isEqualTo("{'level':'info','ts':'TS','logger':'raft','caller':'logs/LogsTest.java:N',"
                                .replace('\'', '"')
                        + "'msg':'as event','id':'ffffffffffffffff','n':7,'took':'1.5µs'}\n".replace('\'', '"'));
        assertThat(captureLog(Logs.Format.CONSOLE, logging))
                .startsWith("TS\tinfo\traft\tlogs/LogsTest.java:N\tas event\t{\"id\":");
    }

    @Test
    void everyStructuredLineForTheJournalHasItsPriority() {
        for (var format : List.of(Logs.Format.JSON, Logs.Format.CONSOLE)) {
            var out = new ByteArrayOutputStream();
            var logs = Logs.install(List.of(LogOutput.of(out)), Logs.Reader.JOURNAL, format, Duration.ZERO);
            Log.of("etcdserver").error("first\n<0>second");
            logs.flush();
            assertThat(out.toString(StandardCharsets.UTF_8).lines())
                    .isNotEmpty()
                    .allMatch(line -> line.startsWith(format == Logs.Format.JSON ? "<3>{" : "<3>"));
        }
    }

    @Test
    void anyTextStaysInsideOneJsonLine() {
        var text = "a\"}\n{\\\u0001<é";
        var line = captureLog(Logs.Format.JSON, () -> Log.of("etcdserver").error(text));
        assertThat(line).hasLineCount(1);
        var fields = JsonParser.parseString(line).getAsJsonObject();
        assertThat(fields.get("msg").getAsString()).isEqualTo(text);
        assertThat(fields.get("stacktrace").getAsString()).startsWith(LogsTest.class.getName());
    }

    @Test
    void repeatedLevelChangesRetainNoExtraLoggers() {
        var logs = Logs.install(OutputStream.nullOutputStream(), Logs.Reader.PLAIN);
        int initialCount = logs.retainedLoggers.size();
        logs.setLevel(LogLevel.DEBUG);
        logs.setLevel(LogLevel.INFO);
        assertThat(logs.retainedLoggers).hasSize(initialCount);
    }
}
