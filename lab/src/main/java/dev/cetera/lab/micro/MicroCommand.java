package dev.cetera.lab.micro;

import java.io.IOException;
import java.util.concurrent.Callable;
import org.openjdk.jmh.Main;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/// The `bin/lab micro` command, which passes its arguments to JMH.
@Command(
        name = "micro",
        description = "Runs JMH with the *Bench classes in the tests of raft, storage and state. -h lists its options.")
public final class MicroCommand implements Callable<Integer> {
    @Unmatched
    private String[] arguments = {};

    @Override
    public Integer call() throws IOException {
        Main.main(arguments);
        return 0;
    }
}
