package dev.cetera.config;

import dev.cetera.config.CommandLine.Outcome;
import dev.cetera.golang.GoStrconv;
import java.util.List;

/// Parses the arguments of `cetera dev`. Stateless.
final class DevCommand {
    static final String WORD = "dev";

    private static final int MAX_MEMBERS = 9;
    private static final int MAX_PORT = 65_535;
    private static final Setting<Long> MEMBERS = Setting.signed("members");
    private static final Setting<Long> PORT = Setting.signed("port");
    private static final Setting<String> DATA_DIR = Setting.text("data-dir");
    private static final Setting<Boolean> TLS = Setting.bool("tls");

    private static final List<FlagSpec> FLAGS = List.of(
            flag(MEMBERS, "3", "Number of members, from 1 to " + MAX_MEMBERS + "."),
            flag(PORT, "2379", "First port. Each member takes the next two, for clients and for peers."),
            flag(DATA_DIR, "", "Directory that keeps the data and logs; a temporary one if empty."),
            flag(TLS, "false", "Use mutual TLS, with a cluster CA file and a client certificate in that directory."));

    private DevCommand() {}

    private static FlagSpec flag(Setting<?> setting, String fallback, String help) {
        return FlagSpec.flag(setting, fallback, FlagSpec.Support.SERVED, help);
    }

    /// Parses the arguments after the command's name.
    static Outcome read(List<String> args) {
        var flags = new Flags(FLAGS);
        try {
            flags.parse(args);
            long members = flags.get(MEMBERS);
            long port = flags.get(PORT);
            if (!flags.rest().isEmpty() && !flags.rest().getFirst().startsWith("-")) {
                throw new Flags.BadFlag(
                        "unexpected argument " + GoStrconv.quote(flags.rest().getFirst()));
            }
            if (members < 1 || members > MAX_MEMBERS) {
                throw new Flags.BadFlag("--members=" + members + " is out of range, expected 1 to " + MAX_MEMBERS);
            }
            long highest = MAX_PORT - 2 * members + 1;
            if (port < 1 || port > highest) {
                throw new Flags.BadFlag("--port=" + port + " is out of range, expected 1 to " + highest);
            }
            return new Outcome.Dev(
                    (int) members, (int) port, flags.get(DATA_DIR), flags.get(TLS), List.copyOf(flags.rest()));
        } catch (Flags.HelpRequested _) {
            var out = new StringBuilder("""
                    usage: cetera dev [flags] [-- flags of each member]
                           Start a cluster with --autopilot on 127.0.0.1, for trying Cetera.

                    """);
            FLAGS.forEach(flag -> ServerFlags.help(flag, out));
            return new Outcome.Print(out.toString(), "");
        } catch (Flags.BadFlag bad) {
            return new Outcome.Fatal("etcdmain", bad.getMessage() + ". See 'cetera dev --help'.", 1, List.of());
        }
    }
}
