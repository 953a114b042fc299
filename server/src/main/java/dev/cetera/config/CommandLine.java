package dev.cetera.config;

import dev.cetera.config.FlagReader.ConflictException;
import dev.cetera.config.FlagReader.FatalConfigException;
import dev.cetera.version.Product;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Turns the server's arguments and environment into an [Outcome]. Stateless.
public final class CommandLine {
    /// What the program does next. Immutable.
    public sealed interface Outcome {
        /// Run a member.
        ///
        /// @param notes lines to log once logging is set up
        /// @param ignoredDirectories those in which a member prevents a bootstrap
        record Run(Config config, List<Note> notes, List<IgnoredDirectory> ignoredDirectories) implements Outcome {}

        /// Check the files that the settings name, and exit: `--check-config`.
        record Check(Config config, List<Note> notes) implements Outcome {}

        /// Run the gateway or the gRPC proxy.
        ///
        /// @param listenUrl the value of `--listen-addr`
        record Proxy(ProxyCommand command, Url listenUrl, Settings settings) implements Outcome {}

        /// Run a local cluster.
        ///
        /// @param dataDir empty for a temporary directory
        record Dev(int members, int firstPort, String dataDir, boolean tls, List<String> memberFlags)
                implements Outcome {}

        /// Print `out` on standard output and `err` on standard error, and exit with code 0.
        record Print(String out, String err) implements Outcome {}

        /// The arguments cannot be parsed: print the message and the usage on standard error, and exit with
        /// code 2.
        record UsageError(String message, String usage) implements Outcome {}

        /// Validation failed: log `error verifying flags, ...` and exit with code 1.
        ///
        /// @param notes lines to log first
        record InvalidConfig(String message, @Nullable String hint, List<Note> notes) implements Outcome {}

        /// Any other error that prevents a start: log a critical line and exit.
        ///
        /// @param source the etcd package name to log under
        /// @param exitCode   the exit code
        /// @param notes  lines to log first
        record Fatal(String source, String message, int exitCode, List<Note> notes) implements Outcome {}
    }

    private CommandLine() {}

    public static Outcome read(List<String> args, Map<String, String> environment) {
        if (!args.isEmpty() && args.getFirst().equals(DevCommand.NAME)) {
            return DevCommand.read(args.subList(1, args.size()));
        }
        var proxy = ProxyCommand.of(args);
        if (proxy != null) {
            return proxy.read(args.subList(1, args.size()));
        }
        var reader = new FlagReader();
        try {
            var config = Config.of(reader.read(args, environment));
            return reader.isCheckOnly()
                    ? new Outcome.Check(config, reader.notes())
                    : new Outcome.Run(config, reader.notes(), reader.suspectDirectories());
        } catch (FlagReader.VersionRequested e) {
            return new Outcome.Print(version(e.release), "");
        } catch (Flags.HelpRequested _) {
            return new Outcome.Print(ServerFlags.help(), ServerFlags.USAGE);
        } catch (Flags.BadFlag e) {
            return new Outcome.UsageError(message(e), ServerFlags.USAGE);
        } catch (ConflictException e) {
            return new Outcome.InvalidConfig(message(e), e.hint, reader.notes());
        } catch (FatalConfigException e) {
            return new Outcome.Fatal(e.source, message(e), e.exitCode, reader.notes());
        }
    }

    private static String message(Exception e) {
        return String.valueOf(e.getMessage());
    }

    private static String version(String release) {
        return "etcd Version: " + release
                + "\nGit SHA: " + Product.commit() + "\nGo Version: java"
                + Runtime.version().feature() + "\nGo OS/Arch: " + platform() + "\n" + Product.versionLine() + "\n";
    }

    /// Returns the platform in Go's notation, such as `linux/amd64`.
    public static String platform() {
        var osName = System.getProperty("os.name", "").toLowerCase(Locale.ROOT);
        var arch = System.getProperty("os.arch", "");
        return (osName.startsWith("mac") ? "darwin" : osName.startsWith("windows") ? "windows" : osName) + "/"
                + (arch.equals("aarch64") ? "arm64" : arch.equals("x86_64") ? "amd64" : arch);
    }
}
