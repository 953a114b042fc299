package dev.cetera.ctl.command.cluster;

import dev.cetera.ctl.doctor.Doctor;
import dev.cetera.ctl.doctor.FindingsPrinter;
import dev.cetera.ctl.doctor.Severity;
import dev.cetera.ctl.print.Format;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The action of `cluster doctor`: prints the findings, and exits with the code of their highest severity. Stateless.
final class DoctorCommand {
    private DoctorCommand() {}

    static void run(Session session) throws CommandException, IOException, InterruptedException {
        session.needs(session.words().isEmpty(), "cluster doctor takes no arguments");
        var format = session.format();
        if (format != Format.SIMPLE && format != Format.JSON) {
            throw new CommandException(ExitCode.BAD_FEATURE, format.flag() + " not supported as output format");
        }
        var target = target(session);
        var findings = Doctor.examine(session, target);
        session.print(FindingsPrinter.report(findings, target));
        switch (Severity.highest(findings)) {
            case INFO -> {}
            case WARNING -> throw CommandException.told(ExitCode.DOCTOR_WARNING);
            case UNSAFE -> throw CommandException.told(ExitCode.DOCTOR_UNSAFE);
        }
    }

    private static @Nullable Version target(Session session) throws CommandException {
        var name = session.flags().text("target");
        var release = Releases.named(name);
        session.needs(
                release != null || !session.flags().isGiven("target"),
                "unsupported --target " + GoStrconv.quote(name) + ": expected " + Releases.DEFAULT.shortText() + " to "
                        + Releases.NEWEST.shortText() + ", or latest");
        return release;
    }
}
