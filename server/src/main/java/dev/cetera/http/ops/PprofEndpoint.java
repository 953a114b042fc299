package dev.cetera.http.ops;

import dev.cetera.http.HttpRouter.Handler;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.text.ParseException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.management.JMException;
import javax.management.ObjectName;

/// Serves `/debug/pprof/` with the JVM's equivalents of Go's profiles. Each profile is produced on its own thread,
/// because it may take a long time. Thread-safe.
final class PprofEndpoint implements Handler {
    private static final Log LOG = Log.of("embed");
    static final String ROOT = "/debug/pprof/";
    private static final long DEFAULT_SECONDS = 30;
    private static final long MAX_SECONDS = 300;

    private static final String INDEX = """
            <html><head><title>/debug/pprof/</title></head><body>
            <p>/debug/pprof/</p>
            <table>
            <tr><td><a href="profile?seconds=30">profile</a></td>
                <td>a JDK Flight Recorder recording of the given number of seconds</td></tr>
            <tr><td><a href="goroutine?debug=2">goroutine</a></td><td>the stacks of all threads</td></tr>
            <tr><td><a href="heap?debug=1">heap</a></td>
                <td>objects by class; gc=1 runs a garbage collection first, which pauses the member</td></tr>
            </table></body></html>
            """;

    private final AtomicBoolean recording = new AtomicBoolean();

    @Override
    public void serve(Request request, Consumer<Response> reply) {
        var _ = Thread.ofVirtual().name("profile").start(() -> reply.accept(handle(request)));
    }

    private Response handle(Request request) {
        try {
            return switch (request.path().substring(ROOT.length())) {
                case "" -> Response.of(200, "text/html; charset=utf-8", INDEX);
                case "cmdline" -> Response.text(200, ""); // see DebugVarsEndpoint
                case "goroutine" -> Response.text(200, runDiagnosticCommand("threadPrint", "-l"));
                case "heap", "allocs" -> Response.text(200, heapHistogram(request));
                case "profile" -> profile(request);
                default -> Response.error(404, "Unknown profile").withHeader("X-Go-Pprof", "1");
            };
        } catch (IOException | JMException | ParseException e) {
            LOG.warning("cannot create a profile (" + e + ")");
            return Response.error(500, "Could not create the profile: the server log has the reason");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Response.error(503, "The member is stopping");
        }
    }

    private static String parameter(Request request, String name, String defaultValue) {
        var values = request.parameters(name);
        return values.isEmpty() ? defaultValue : values.getFirst();
    }

    private static String heapHistogram(Request request) throws JMException {
        boolean runGc = !parameter(request, "gc", "0").equals("0");
        return runGc ? runDiagnosticCommand("gcClassHistogram") : runDiagnosticCommand("gcClassHistogram", "-all");
    }

    /// Runs a JVM diagnostic command, as `jcmd` does.
    private static String runDiagnosticCommand(String command, String... arguments) throws JMException {
        var output = ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        command,
                        new Object[] {arguments},
                        new String[] {String[].class.getName()});
        return String.valueOf(output);
    }

    private Response profile(Request request) throws IOException, ParseException, InterruptedException {
        var requested = parameter(request, "seconds", String.valueOf(DEFAULT_SECONDS));
        if (!requested.matches("[0-9]{1,4}")) {
            return Response.error(400, "seconds=" + requested + " is not a valid number of seconds");
        }
        long seconds = requested.equals("0") ? DEFAULT_SECONDS : Math.min(MAX_SECONDS, Long.parseLong(requested));
        if (!recording.compareAndSet(false, true)) {
            return Response.error(500, "Could not create the profile: another one is in progress");
        }
        try {
            return new Response(
                    200,
                    "application/octet-stream",
                    FlightRecording.take(Duration.ofSeconds(seconds)),
                    Map.of("Content-Disposition", "attachment; filename=\"profile.jfr\""));
        } finally {
            recording.set(false);
        }
    }
}
