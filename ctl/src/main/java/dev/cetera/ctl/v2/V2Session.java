package dev.cetera.ctl.v2;

import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.line.Flags;
import dev.cetera.ctl.line.V2CommandLine;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InterruptibleWait;
import dev.cetera.ctl.session.PasswordPrompt;
import dev.cetera.ctl.session.Signals;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.ctl.session.Terminal;
import dev.cetera.endpoint.SrvRecord;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.golang.GoCaBundles;
import dev.cetera.golang.GoStrconv;
import dev.cetera.golang.RawText;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// The context of one v2 command: its arguments, the terminal, and the client that the global flags and their variables
/// describe. Confined to the thread that runs the command.
final class V2Session implements AutoCloseable {
    private static final String DEFAULT_ENDPOINTS = "http://127.0.0.1:2379,http://127.0.0.1:4001";

    static final List<Flag> FLAGS = List.of(
            Flag.bool("debug", false, "print each request as a curl command"),
            Flag.bool("no-sync", false, "use the given endpoints instead of those that the members advertise"),
            Flag.text("output", "simple", "output format: simple, extended or json")
                    .withShorthand("o"),
            Flag.text("discovery-srv", "", "domain whose SRV records name the endpoints")
                    .withShorthand("D"),
            Flag.bool("insecure-discovery", false, "also use discovered endpoints without TLS"),
            Flag.text("peers", "", "old name of --endpoints").withShorthand("C"),
            Flag.text("endpoint", "", "old name of --endpoints"),
            Flag.text("endpoints", "", "comma-separated client URLs (default: " + DEFAULT_ENDPOINTS + ")"),
            Flag.text("cert-file", "", "client certificate"),
            Flag.text("key-file", "", "private key of the client certificate"),
            Flag.text("ca-file", "", "CA certificates that verify the members"),
            Flag.text("username", "", "name[:password]; prompts if the password is omitted")
                    .withShorthand("u"),
            Flag.duration("timeout", "2s", "time for one endpoint to begin its response"),
            Flag.duration("total-timeout", "5s", "time for a request on all endpoints, except a watch"),
            Flag.bool("version", false, "print the version").withShorthand("v"));

    private final V2CommandLine<V2Session> line;
    private final Terminal terminal;
    private @Nullable V2Client client;

    V2Session(V2CommandLine<V2Session> line, Terminal terminal) {
        this.line = line;
        this.terminal = terminal;
    }

    Terminal terminal() {
        return terminal;
    }

    Flags flags() {
        return line.flags();
    }

    List<String> arguments() {
        return line.arguments();
    }

    /// Returns the arguments, or fails with `errorMessage` if there are not exactly `count`.
    List<String> arguments(int count, String errorMessage) throws IOException {
        if (arguments().size() != count) {
            throw new IOException(errorMessage);
        }
        return arguments();
    }

    /// Fails if an argument after the first `max` would be ignored, or if the arguments would change places.
    void rejectSurplusArguments(int max) throws ExitException {
        var error = SurplusArguments.describe(line.command().name(), arguments(), max);
        if (error.isPresent()) {
            throw ExitException.badArguments(error.get());
        }
        if (max > 1 && line.isReordered()) {
            throw ExitException.badArguments(
                    "a flag between the key and the value would swap them; put the flags before or after both");
        }
    }

    void requireNoArguments() throws IOException {
        var _ = arguments(0, "No arguments accepted");
    }

    String format() {
        return line.globals().text("output");
    }

    void println(String text) {
        terminal.out().println(text);
    }

    /// Flushes the output of a long-running command.
    ///
    /// @throws CommandException if the output is closed
    void flush() throws CommandException {
        if (terminal.out().checkError()) {
            throw CommandException.alreadyReported(ExitCode.BROKEN_PIPE);
        }
    }

    /// Runs a loop until a signal arrives, which counts as success.
    void untilSignal(InterruptibleWait.Step<Boolean> loop) throws IOException, CommandException {
        Signals.stopIgnoringInterrupts();
        try {
            var _ = InterruptibleWait.interruptibly(loop);
        } catch (InterruptedException _) {
            terminal.out().flush();
        }
    }

    /// Splits `name:password`, or prompts for the password.
    List<String> credentials(String userSpec, String prompt) throws IOException {
        return userSpec.contains(":") ? List.of(userSpec.split(":", 2)) : List.of(userSpec, password(prompt));
    }

    String password(String prompt) throws IOException {
        return new PasswordPrompt(terminal).readPassword(prompt);
    }

    V2Response send(V2Request request) throws IOException, InterruptedException {
        return client().send(request);
    }

    /// Returns the client, which uses the members' advertised URLs unless `--no-sync` is given.
    V2Client client() throws IOException, InterruptedException {
        if (client != null) {
            return client;
        }
        var newClient = create();
        if (!line.globals().isTrue("no-sync")) {
            debug("start to sync cluster using endpoints(" + String.join(",", newClient.endpoints()) + ")");
            sync(newClient);
            debug("got endpoints(" + String.join(",", newClient.endpoints()) + ") after sync");
        }
        return logEndpoints(newClient);
    }

    V2Client clientWithoutSync() throws IOException {
        return logEndpoints(create());
    }

    private V2Client logEndpoints(V2Client newClient) {
        debug("Cluster-Endpoints: " + String.join(", ", newClient.endpoints()));
        return newClient;
    }

    private void sync(V2Client newClient) throws ExitException, InterruptedException {
        List<String> urls;
        try {
            urls = MemberCommands.list(newClient).stream()
                    .flatMap(member -> member.clientURLs().stream())
                    .toList();
        } catch (IOException e) {
            if (e instanceof V2Client.DeadlineException
                    || (e instanceof V2Client.UnavailableException unavailable && unavailable.allConnectsFailed())) {
                throw ExitException.error(ExitException.BAD_CONNECTION, e);
            }
            return; // the given endpoints may still be able to serve the command
        }
        if (urls.isEmpty()) {
            terminal.err().println("etcd cluster has no published client endpoints.");
            terminal.err()
                    .println("Try '--no-sync' if you want to access non-published client endpoints("
                            + String.join(",", newClient.endpoints()) + ").");
            throw ExitException.error(ExitException.SERVER_ERROR, new IOException("client: no endpoints available"));
        }
        newClient.setEndpoints(urls);
    }

    private V2Client create() throws IOException {
        var endpoints = endpoints();
        var totalTimeout = line.globals().duration("total-timeout");
        var options =
                new V2Client.Options(authorization(), line.globals().duration("timeout"), totalTimeout, this::debug);
        var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(tls());
        if (totalTimeout.isPositive()) {
            http.connectTimeout(totalTimeout);
        }
        var newClient = new V2Client(http.build(), options);
        newClient.setEndpoints(endpoints);
        client = newClient;
        return newClient;
    }

    private List<String> endpoints() throws IOException {
        var discovered = discoverEndpoints();
        if (!discovered.isEmpty()) {
            return discovered;
        }
        var configured = Stream.of("endpoints", "endpoint", "peers")
                .map(this::setting)
                .filter(value -> !value.isEmpty())
                .findFirst()
                .orElse(DEFAULT_ENDPOINTS);
        return Stream.of(configured.split(",", -1))
                .map(url -> url.contains("://") ? url : "http://" + url)
                .toList();
    }

    private List<String> discoverEndpoints() throws IOException {
        var domain = setting("discovery-srv");
        var urls = new ArrayList<String>();
        for (var record : domain.isEmpty() ? List.<SrvRecord>of() : SrvRecord.clients(domain, "")) {
            if (record.scheme().equals("https") || isDiscoveryInsecure()) {
                urls.add(record.url());
            } else {
                terminal.err().println("ignoring discovered insecure endpoint " + GoStrconv.quote(record.url()));
            }
        }
        return urls;
    }

    private boolean isDiscoveryInsecure() {
        return line.globals().isTrue("insecure-discovery")
                || !variable("insecure-discovery").isEmpty();
    }

    private SSLContext tls() throws IOException {
        var certificate = path("cert-file");
        var key = path("key-file");
        if ((certificate == null) != (key == null)) {
            throw new IOException("KeyFile and CertFile must both be present[key: " + setting("key-file") + ", cert: "
                    + setting("cert-file") + "]");
        }
        // SRV records can be forged, so the members must prove that they belong to the domain.
        var serverName = isDiscoveryInsecure() ? "" : setting("discovery-srv");
        try {
            return GoCaBundles.context(path("ca-file"), certificate, key, TlsContexts.Checks.ALL, serverName);
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private @Nullable Path path(String flag) {
        return setting(flag).isEmpty() ? null : Path.of(setting(flag));
    }

    private String authorization() throws IOException {
        if (setting("username").isEmpty()) {
            return "";
        }
        var userAndPassword = String.join(":", credentials(setting("username"), "Password: "));
        return "Basic "
                + Base64.getEncoder()
                        .encodeToString(RawText.bytes(userAndPassword).toByteArray());
    }

    /// Returns a global flag, or its environment variable if the flag is empty.
    private String setting(String flag) {
        var flagValue = line.globals().text(flag);
        return flagValue.isEmpty() ? variable(flag) : flagValue;
    }

    private String variable(String flag) {
        var name = "ETCDCTL_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
        return terminal.environment().getOrDefault(name, "");
    }

    private void debug(String text) {
        if (line.globals().isTrue("debug")) {
            terminal.err().println(text);
        }
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
    }
}
