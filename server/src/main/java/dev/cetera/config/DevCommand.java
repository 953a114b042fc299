package dev.cetera.config;

import dev.cetera.config.CommandLine.Outcome;
import dev.cetera.golang.GoStrconv;
import java.util.List;

/// Parses the arguments of `cetera dev`. Stateless.
final class DevCommand {
    static final String NAME = "dev";

    private static final int MAX_MEMBERS = 9;
    private static final int MAX_PORT = 65_535;

    private static final FlagGroup FLAGS = new FlagGroup();
    private static final Setting<Long> MEMBERS =
            FLAGS.signed("members", "3", "Number of members, from 1 to " + MAX_MEMBERS + ".");
    private static final Setting<Long> PORT =
            FLAGS.signed("port", "2379", "First port. Each member takes the next two, for clients and for peers.");
    private static final Setting<String> DATA_DIR =
            FLAGS.text("data-dir", "", "Directory that keeps the data and logs; a temporary one if empty.");
    private static final Setting<Boolean> TLS = FLAGS.bool(
            "tls", "false", "Use mutual TLS, with a cluster CA file and a client certificate in that directory.");

    private DevCommand() {}

    /// Parses the arguments after the command's name.
    static Outcome read(List<String> args) {
        var flags = new Flags(FLAGS.flags());
        try {
            flags.parse(args);
            long members = flags.get(MEMBERS);
            long port = flags.get(PORT);
            if (!flags.remainingArgs().isEmpty()
                    && !flags.remainingArgs().getFirst().startsWith("-")) {
                throw new Flags.BadFlag("unexpected argument "
                        + GoStrconv.quote(flags.remainingArgs().getFirst()));
            }
            if (members < 1 || members > MAX_MEMBERS) {
                throw new Flags.BadFlag("--members=" + members + " is out of range, expected 1 to " + MAX_MEMBERS);
            }
            long maxFirstPort = MAX_PORT - 2 * members + 1;
            if (port < 1 || port > maxFirstPort) {
                throw new Flags.BadFlag("--port=" + port + " is out of range, expected 1 to " + maxFirstPort);
            }
            return new Outcome.Dev(
                    (int) members, (int) port, flags.get(DATA_DIR), flags.get(TLS), List.copyOf(flags.remainingArgs()));
        } catch (Flags.HelpRequested _) {
            var out = new StringBuilder("""
                    usage: cetera dev [flags] [-- flags of each member]
                           Start a cluster with --autopilot on 127.0.0.1, for trying Cetera.

                    """);
            FLAGS.flags().forEach(flag -> ServerFlags.help(flag, out));
            return new Outcome.Print(out.toString(), "");
        } catch (Flags.BadFlag e) {
            return new Outcome.Fatal("etcdmain", e.getMessage() + ". See 'cetera dev --help'.", 1, List.of());
        }
    }
}
