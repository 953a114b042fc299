package dev.cetera.ctl.session;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.ctl.line.CommandLine;
import dev.cetera.ctl.line.Flags;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.print.Output;
import dev.cetera.ctl.print.Printable;
import dev.cetera.ctl.print.ProgressBar;
import dev.cetera.ctl.rpc.CertificateUser;
import dev.cetera.ctl.rpc.ConnectionDiagnosis;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.golang.GoStrconv;
import dev.cetera.golang.RawText;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The context of one command invocation: its arguments, flags, terminal and connections. The connections close with
/// the session. Confined to the thread that runs the command.
public final class Session implements AutoCloseable {
    /// The name under which commands have the defaults of etcdctl.
    public static final String ETCDCTL = "etcdctl";

    /// The error messages that indicate that no member responded.
    private static final List<String> NO_RESPONSE_ERRORS = List.of("context deadline exceeded", "unhealthy cluster");

    private static final Duration DIAGNOSIS_TIMEOUT = Duration.ofSeconds(3);

    private final CommandLine<Session> line;
    private final List<String> rawArguments;
    private final Terminal terminal;
    private final List<Runnable> cleanups = new ArrayList<>();
    private final List<Target> targets = new ArrayList<>();
    private @Nullable Rpc rpc;
    private @Nullable Target target;
    private Version outputRelease = Releases.NEWEST;

    /// Creates a session for a parsed command line.
    ///
    /// @param rawArguments the unparsed command line
    public Session(CommandLine<Session> line, List<String> rawArguments, Terminal terminal) {
        this.line = line;
        this.rawArguments = List.copyOf(rawArguments);
        this.terminal = terminal;
    }

    /// Applies environment variables to the flags. Called once, before the command runs.
    public void readEnvironment(GlobalFlags.Warnings warnings) throws CommandException {
        GlobalFlags.fromEnvironment(flags(), terminal.environment(), warnings);
        outputRelease = GlobalFlags.outputRelease(flags());
    }

    /// Returns the etcdctl release whose columns and texts are printed.
    public Version outputRelease() {
        return outputRelease;
    }

    /// Returns whether the output release has a feature.
    public boolean has(Feature feature) {
        return feature.in(outputRelease);
    }

    public Flags flags() {
        return line.flags();
    }

    /// Returns the positional arguments as [RawText].
    public List<String> args() {
        return line.args();
    }

    /// Returns a positional argument as ordinary text. Not for keys or values, which may be binary.
    public String arg(int index) {
        return RawText.toDisplayString(line.args().get(index));
    }

    public CommandLine<Session> line() {
        return line;
    }

    public List<String> rawArguments() {
        return rawArguments;
    }

    public Terminal terminal() {
        return terminal;
    }

    public PasswordPrompt passwords() {
        return new PasswordPrompt(terminal);
    }

    /// Returns the timeout for short commands.
    public Duration timeout() {
        return flags().duration("command-timeout");
    }

    /// Returns the timeout of a call for which etcdctl has none. Under that name it is null, unless the user gave one.
    public @Nullable Duration optionalTimeout(Duration timeout) {
        return waitsAsEtcdctl() ? null : timeout;
    }

    private boolean waitsAsEtcdctl() {
        return line.command().root().name().equals(ETCDCTL) && !flags().hasValue("command-timeout");
    }

    public Format format() throws CommandException {
        return Format.named(flags().text("write-out"))
                .orElseThrow(() -> new CommandException(ExitCode.BAD_FEATURE, "unsupported output format"));
    }

    public Output out() {
        var bytes = flags().isTrue("hex") ? Output.Encoding.HEX : Output.Encoding.RAW;
        return new Output(terminal.out(), bytes, Output.KeyValueMode.KEYS_AND_VALUES, outputRelease);
    }

    public void println(String line) {
        terminal.out().println(line);
    }

    public void warn(String line) {
        terminal.out().flush();
        terminal.err().println(line);
    }

    /// Returns a progress bar, which is displayed only if the output is a terminal.
    ///
    /// @param formatter formats amounts
    public Progress progress(ProgressBar.Visibility visibility, long total, LongFunction<String> formatter) {
        if (terminal.console().get().isEmpty()) {
            return Progress.NONE;
        }
        var bar = new ProgressBar(terminal.out(), terminal.width().getAsInt(), visibility, total, formatter);
        return new Progress() {
            @Override
            public void add(long amount) {
                bar.add(amount);
            }

            @Override
            public void close() {
                bar.close();
            }
        };
    }

    /// Logs an informational line with [Terminal#log]. Scripts are not expected to parse it.
    public void log(String text) {
        terminal.log('I', text);
    }

    public void print(Printable printable) throws CommandException {
        print(printable, out());
    }

    public void print(Printable printable, Output out) throws CommandException {
        try {
            printable.print(format(), out);
        } catch (Printable.UnsupportedFormatException e) {
            throw new CommandException(ExitCode.BAD_FEATURE, e.getMessage());
        }
        // Java ignores SIGPIPE, and PrintStream swallows write errors.
        if (terminal.out().checkError()) {
            throw CommandException.alreadyReported(ExitCode.BROKEN_PIPE);
        }
    }

    // Cluster access

    public Target target() throws CommandException, IOException {
        if (target == null) {
            if (flags().isTrue("debug")) {
                GlobalFlags.debugLines(flags()).forEach(terminal.err()::println);
            }
            target = GlobalFlags.target(flags(), passwords());
            targets.add(target);
            if (target.endpoints().isEmpty()) {
                throw new CommandException(ExitCode.BAD_CONNECTION, "etcdclient: no available endpoints");
            }
            if (target.endpoints().size() > 1) {
                try {
                    var _ = EndpointAddress.parseUsable(target.endpoints(), error -> warn("Warning: " + error));
                } catch (IllegalArgumentException e) {
                    throw CommandException.badArguments(String.valueOf(e.getMessage()));
                }
            }
            if (GlobalFlags.hasIgnoredLine(flags())) {
                warn("Warning: --endpoints ends at its first line break; separate the endpoints with commas");
            }
            // Validate the output format before sending any request.
            var _ = format();
        }
        return target;
    }

    /// Returns the endpoints of the flags, or with `--cluster` the client URLs of all members, for a command that calls
    /// each. As in etcdctl, an empty element is one that fails, because it may stand for a member.
    public List<String> selectedEndpoints() throws CommandException, IOException {
        if (!flags().isTrue("cluster")) {
            var endpoints = new ArrayList<>(target().endpoints());
            if (GlobalFlags.hasEmptyEndpoint(flags())) {
                endpoints.add("");
            }
            return List.copyOf(endpoints);
        }
        try {
            return members().getMembersList().stream()
                    .flatMap(member -> member.getClientURLsList().stream())
                    .toList();
        } catch (RpcException e) {
            throw new CommandException(
                    ExitCode.ERROR, "failed to fetch endpoints from etcd cluster member list: " + e.getMessage());
        }
    }

    /// Lists the members, first without credentials, because authentication needs a quorum. Recent etcd releases
    /// require a user.
    private MemberListResponse members() throws CommandException, IOException {
        var method = ClusterGrpc.getMemberListMethod();
        var request = MemberListRequest.getDefaultInstance();
        try {
            return connect(target().withLogin(null)).call(method, request, RetryPolicy.ALWAYS, timeout());
        } catch (RpcException e) {
            if (!Refusal.USER_EMPTY.text().equals(e.getMessage())) {
                throw e;
            }
            return rpc().call(method, request, RetryPolicy.ALWAYS, timeout());
        }
    }

    /// Returns the connection to the cluster that the flags specify, creating it on first use.
    public Rpc rpc() throws CommandException, IOException {
        if (rpc == null) {
            rpc = connect(target());
        }
        return rpc;
    }

    /// Opens an additional connection, which closes with the session.
    public Rpc connect(Target destination) throws CommandException {
        try {
            var connection = Rpc.connect(destination);
            cleanups.add(connection::close);
            return connection;
        } catch (RpcException e) {
            throw new CommandException(ExitCode.BAD_CONNECTION, e.getMessage());
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        }
    }

    /// Opens a client for the same cluster, for watches, leases and locks.
    public Client client() throws CommandException, IOException {
        return client(target());
    }

    /// Like [#client()], but waits a limited time for a connection. For operations that would otherwise wait
    /// indefinitely, as they still do where [#optionalTimeout] is null.
    public Client connectedClient() throws CommandException, IOException {
        if (waitsAsEtcdctl()) {
            return client();
        }
        var dialTimeout = flags().duration("dial-timeout");
        var connectTimeout = dialTimeout.compareTo(timeout()) > 0 ? dialTimeout : timeout();
        return client(target(), destination -> destination.connectedClient(connectTimeout));
    }

    /// Opens a client for another target. It closes with the session.
    public Client client(Target destination) throws CommandException {
        return client(destination, Target::client);
    }

    private Client client(Target destination, Function<Target, Client> factory) throws CommandException {
        targets.add(destination);
        try {
            var connection = factory.apply(destination);
            cleanups.add(connection::close);
            return connection;
        } catch (RpcException e) {
            throw new CommandException(ExitCode.BAD_CONNECTION, e.getMessage());
        } catch (EtcdException e) {
            throw new CommandException(ExitCode.BAD_CONNECTION, RpcException.goMessage(e));
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        }
    }

    /// Returns one diagnosis per unreachable endpoint if the command failed for lack of a response, or the
    /// cause of a denial. Otherwise the list is empty.
    public List<String> diagnose(CommandException failure) throws InterruptedException {
        var message = String.valueOf(failure.getMessage());
        if (target != null && message.endsWith(Refusal.PERMISSION_DENIED.text())) {
            return CertificateUser.diagnose(target, timeout());
        }
        return NO_RESPONSE_ERRORS.stream().anyMatch(message::contains) ? diagnoseConnections() : List.of();
    }

    /// Includes the endpoints of another cluster in the diagnoses.
    public void diagnoseAlso(Target other) {
        targets.add(other);
    }

    /// Returns one diagnosis per endpoint that cannot be reached. Another thread may call this once all connections
    /// are open.
    public List<String> diagnoseConnections() throws InterruptedException {
        var diagnoses = new ArrayList<Supplier<Optional<String>>>();
        for (var usedTarget : new LinkedHashSet<>(targets)) {
            for (var endpoint : usedTarget.endpoints()) {
                diagnoses.add(() -> ConnectionDiagnosis.of(endpoint, usedTarget.encryption()));
            }
        }
        return ConnectionDiagnosis.runAll(DIAGNOSIS_TIMEOUT, diagnoses);
    }

    /// Registers an action to run when the session closes.
    public void onClose(Runnable cleanup) {
        cleanups.add(cleanup);
    }

    /// Makes an idempotent call, which may be retried.
    public <Q, A> A callIdempotent(MethodDescriptor<Q, A> method, Q request) throws CommandException, IOException {
        return call(method, request, RetryPolicy.ALWAYS, timeout(), ExitCode.ERROR);
    }

    /// Makes a non-idempotent call, which is retried only if it was not sent.
    public <Q, A> A callOnce(MethodDescriptor<Q, A> method, Q request) throws CommandException, IOException {
        return call(method, request, RetryPolicy.IF_NOT_SENT, timeout(), ExitCode.ERROR);
    }

    /// As [#callIdempotent], with an [#optionalTimeout].
    public <Q, A> A awaitIdempotent(MethodDescriptor<Q, A> method, Q request) throws CommandException, IOException {
        return call(method, request, RetryPolicy.ALWAYS, optionalTimeout(timeout()), ExitCode.ERROR);
    }

    /// As [#callOnce], with an [#optionalTimeout].
    public <Q, A> A awaitOnce(MethodDescriptor<Q, A> method, Q request) throws CommandException, IOException {
        return call(method, request, RetryPolicy.IF_NOT_SENT, optionalTimeout(timeout()), ExitCode.ERROR);
    }

    /// Makes a call with the given timeout, or none if it is null.
    ///
    /// @param failureCode the exit code if the call fails
    public <Q, A> A call(
            MethodDescriptor<Q, A> method,
            Q request,
            RetryPolicy retryPolicy,
            @Nullable Duration timeout,
            ExitCode failureCode)
            throws CommandException, IOException {
        try {
            return rpc().call(method, request, retryPolicy, timeout);
        } catch (RpcException e) {
            throw new CommandException(failureCode, e.getMessage());
        }
    }

    // Arguments

    /// Returns whether a `--consistency` value asks for a serializable read.
    public static boolean isSerializable(String consistency) throws CommandException {
        if (!consistency.equals("s") && !consistency.equals("l")) {
            throw new CommandException(
                    ExitCode.BAD_FEATURE, "unknown consistency flag " + GoStrconv.quote(consistency));
        }
        return consistency.equals("s");
    }

    public void require(boolean condition, String message) throws CommandException {
        if (!condition) {
            throw CommandException.badArguments(message);
        }
    }

    public static ByteString bytes(String argument) {
        return RawText.bytes(argument);
    }

    public static Key key(String argument) {
        return Key.of(bytes(argument).asReadOnlyByteBuffer());
    }

    public static long parseNumber(
            String text, ExitCode exitCode, String messagePrefix, String messageSuffix, int radix)
            throws CommandException {
        try {
            return GoStrconv.parseInt(text, radix);
        } catch (IllegalArgumentException e) {
            throw new CommandException(exitCode, messagePrefix + e.getMessage() + messageSuffix);
        }
    }

    @Override
    public void close() {
        terminal.out().flush();
        cleanups.reversed().forEach(Runnable::run);
        cleanups.clear();
    }
}
