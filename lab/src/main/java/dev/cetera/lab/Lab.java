package dev.cetera.lab;

import dev.cetera.lab.campaign.CampaignCommand;
import dev.cetera.lab.clientbench.ClientsCommand;
import dev.cetera.lab.compare.CompareCommand;
import dev.cetera.lab.differential.DifferentialCommand;
import dev.cetera.lab.failover.FailoverCommand;
import dev.cetera.lab.fuzz.FuzzCommand;
import dev.cetera.lab.load.Footprint;
import dev.cetera.lab.load.Pauses;
import dev.cetera.lab.micro.MicroCommand;
import dev.cetera.lab.sim.runner.SimCommand;
import java.io.IOException;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// The entry point of `bin/lab`: simulations, fault injection, fuzzing and benchmarks.
@Command(
        name = "lab",
        description = "Runs simulations, fault injection, fuzzing and benchmarks for Cetera.",
        mixinStandardHelpOptions = true,
        version = "Cetera lab 0.1.0",
        subcommands = {
            CampaignCommand.class,
            ClientsCommand.class,
            CompareCommand.class,
            DifferentialCommand.class,
            FailoverCommand.class,
            Footprint.class,
            FuzzCommand.class,
            MicroCommand.class,
            Pauses.class,
            SimCommand.class
        },
        footer = "%nSee 'bin/lab test --help' for running the seeded tests with a fresh seed.",
        synopsisSubcommandLabel = "COMMAND")
public final class Lab {
    private Lab() {}

    static void main(String[] arguments) {
        System.exit(run(arguments));
    }

    /// Runs the given command line.
    ///
    /// @return 0 on success, 1 if a guarantee was violated, 2 for an invalid command line, 3 if the lab itself
    ///     failed
    static int run(String... arguments) {
        var commandLine = new CommandLine(new Lab());
        // Print only the error and a pointer to --help, not the full usage text.
        commandLine.setParameterExceptionHandler((error, _) -> {
            var err = error.getCommandLine().getErr();
            err.println(error.getMessage());
            err.println("See '" + error.getCommandLine().getCommandSpec().qualifiedName() + " --help'.");
            return CommandLine.ExitCode.USAGE;
        });
        commandLine.setExecutionExceptionHandler((error, command, _) -> {
            var err = command.getErr();
            err.println("the lab failed: " + error);
            if (!(error instanceof IOException)) {
                error.printStackTrace(err);
            }
            return 3;
        });
        return commandLine.execute(arguments);
    }
}
