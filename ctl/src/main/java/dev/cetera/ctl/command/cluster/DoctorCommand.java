package dev.cetera.ctl.command.cluster;

import dev.cetera.ctl.doctor.ConnectionFlags;
import dev.cetera.ctl.doctor.DataDirectory;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The action of `cluster doctor`: prints the findings, and exits with the code of their highest severity. Stateless.
final class DoctorCommand {
    private DoctorCommand() {}

    static void run(Session session) throws CommandException, IOException, InterruptedException {
        session.require(session.args().isEmpty(), "cluster doctor takes no arguments");
        var format = session.format();
        if (format != Format.SIMPLE && format != Format.JSON) {
            throw new CommandException(ExitCode.BAD_FEATURE, format.flag() + " not supported as output format");
        }
        var target = target(session);
        var directories = directories(session);
        var findings = directories.isEmpty()
                ? Doctor.examine(session, target).stream()
                        .map(finding -> ConnectionFlags.addTo(finding, session.flags()))
                        .toList()
                : Doctor.examine(directories, target, session.terminal().temporaryDirectory());
        session.print(FindingsPrinter.report(findings, target));
        switch (Severity.highest(findings)) {
            case INFO -> {}
            case WARNING -> throw CommandException.alreadyReported(ExitCode.DOCTOR_WARNING);
            case UNSAFE -> throw CommandException.alreadyReported(ExitCode.DOCTOR_UNSAFE);
        }
    }

    private static List<DataDirectory> directories(Session session) throws CommandException, IOException {
        var dataDirs = paths(session, "data-dir");
        var walDirs = paths(session, "wal-dir");
        session.require(
                walDirs.isEmpty() || walDirs.size() == dataDirs.size(),
                "--wal-dir must be given once for each --data-dir");
        return IntStream.range(0, dataDirs.size())
                .mapToObj(i -> walDirs.isEmpty()
                        ? DataDirectory.of(dataDirs.get(i))
                        : new DataDirectory(dataDirs.get(i), walDirs.get(i)))
                .distinct()
                .toList();
    }

    /// An empty value, as from an unset shell variable, must not select the live cluster or the working directory.
    private static List<Path> paths(Session session, String flag) throws CommandException, IOException {
        if (!session.flags().isSet(flag)) {
            return List.of();
        }
        var text = session.flags().text(flag);
        var names = Files.isDirectory(Path.of(text)) ? List.of(text) : List.of(text.split(",", -1));
        session.require(!names.contains(""), "empty string is passed to --" + flag + " option");
        var paths = new ArrayList<Path>();
        for (var name : names) {
            // The recovery steps copy and rename these paths, which must not be links.
            var path = Path.of(name);
            paths.add(Files.exists(path) ? path.toRealPath() : path);
        }
        return List.copyOf(paths);
    }

    private static @Nullable Version target(Session session) throws CommandException {
        var name = session.flags().text("target");
        var release = Releases.byName(name);
        session.require(
                release != null || !session.flags().isSet("target"),
                "unsupported --target " + GoStrconv.quote(name) + ": expected " + Releases.OLDEST.shortText() + " to "
                        + Releases.NEWEST.shortText() + ", or latest");
        return release;
    }
}
