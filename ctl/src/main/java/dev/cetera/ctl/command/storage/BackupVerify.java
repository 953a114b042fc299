package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.Chain;
import dev.cetera.ctl.backup.Histories;
import dev.cetera.ctl.backup.Verification;
import dev.cetera.ctl.print.JsonPrinter;
import dev.cetera.ctl.print.Printable;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;

/// The `backup verify` command. Confined to the thread that runs it.
public final class BackupVerify {
    private static final int ATTEMPTS = 3;

    private final Session session;
    private final BackupSource source;
    private final Path scratch;
    private final boolean toLatest;

    private BackupVerify(Session session, BackupSource source) {
        this.session = session;
        this.source = source;
        this.scratch = session.terminal().temporaryDirectory();
        this.toLatest = session.flags().isTrue("to-latest");
    }

    /// Verifies the backup, and starts over if a running recorder deletes expired files concurrently.
    static void run(Session session) throws CommandException, IOException {
        var flags = session.flags();
        session.require(
                !flags.isSet("max-age") || flags.duration("max-age").isPositive(), "--max-age must be positive");
        var decryption = StoreFlags.decryption(session);
        for (int attempt = 1; ; attempt++) {
            try {
                // The age is taken at the time of the listing, because reading the files can take long.
                new BackupVerify(session, BackupSource.open(session, decryption)).verify(Instant.now());
                return;
            } catch (NoSuchFileException e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private void verify(Instant listingTime) throws CommandException, IOException {
        var catalog = source.catalog();
        var target = RestoreTarget.latest(session.flags().number("chain"));
        List<Chain> restorable;
        try {
            restorable = target.candidates(catalog);
        } catch (BackupException e) {
            throw new CommandException(ExitCode.INVALID_INPUT, e.getMessage());
        }
        var doubt = new Histories(catalog).doubtAboutLatest().filter(_ -> target.isNewest());
        if (doubt.isPresent()) {
            if (toLatest) {
                throw new CommandException(ExitCode.INVALID_INPUT, doubt.get());
            }
            warn("--to-latest is refused: " + doubt.get());
        }
        var latest = restorable.getLast();
        catalog.missingAuthChanges(latest.snapshots().getLast(), Long.MAX_VALUE).forEach(this::warn);
        var chains = target.isNewest() ? catalog.chains() : restorable;
        var results = toLatest ? new ArrayList<Verification.Result>() : verifyOlderChains(chains);
        var newest = verifyNewestChain(chains.getLast());
        results.add(ageProblem(latest, listingTime).map(newest::withProblem).orElse(newest));

        var lines = new ArrayList<String>();
        var json = new StringJoiner(",", "[", "]");
        int problems = 0;
        for (var result : results) {
            lines.add(summary(result));
            result.problems().forEach(problem -> lines.add("  " + problem));
            json.add(json(result));
            problems += result.problems().size();
        }
        session.print(new Printable(out -> lines.forEach(out::line), null, null, json::toString, null));
        if (problems > 0) {
            throw new CommandException(ExitCode.INVALID_INPUT, "the backup has " + pluralize(problems, "problem", "s"));
        }
    }

    /// A later chain has replaced each of these, so one without a snapshot is only a warning.
    private List<Verification.Result> verifyOlderChains(List<Chain> chains) throws IOException {
        var results = new ArrayList<Verification.Result>();
        for (var chain : chains.subList(0, chains.size() - 1)) {
            if (chain.snapshots().isEmpty()) {
                warn(chain.noSnapshotMessage());
            } else {
                results.add(Verification.of(source.disk(), chain, scratch));
            }
        }
        return results;
    }

    private Verification.Result verifyNewestChain(Chain chain) throws IOException {
        if (chain.snapshots().isEmpty()) {
            return Verification.Result.failed(chain, chain.noSnapshotMessage());
        }
        return toLatest
                ? Verification.ofEnd(source.disk(), chain, scratch, this::warn)
                : Verification.of(source.disk(), chain, scratch);
    }

    private void warn(String problem) {
        session.warn("Warning: " + problem);
    }

    private Optional<String> ageProblem(Chain chain, Instant now) {
        var maxAge = session.flags().duration("max-age");
        var lastTime = chain.ranges().getLast().lastTime();
        var age = Duration.between(lastTime, now);
        if (maxAge.isZero() || age.abs().compareTo(maxAge) <= 0) {
            return Optional.empty();
        }
        return Optional.of("the newest restorable moment, " + lastTime + ", is "
                + age.abs().toSeconds() + " s " + (age.isNegative() ? "ahead of this machine's clock" : "old")
                + ", which exceeds --max-age");
    }

    private static String summary(Verification.Result result) {
        return "chain " + result.chain() + ": " + (result.problems().isEmpty() ? "ok" : "FAILED") + "; read "
                + pluralize(result.snapshots(), "snapshot", "s") + " and "
                + pluralize(result.revisions(), "revision", "s")
                + "; " + pluralize(result.matchedHashes(), "hash", "es") + " matched"
                + (result.matchedHashes() == 0 ? "" : ", up to revision " + result.hashedRevision())
                + (result.skippedHashes() == 0 ? "" : "; " + result.skippedHashes() + " could not be compared");
    }

    public static String pluralize(long number, String noun, String plural) {
        return number + " " + noun + (number == 1 ? "" : plural);
    }

    private static String json(Verification.Result result) {
        var problems = new StringJoiner(",", "[", "]");
        result.problems()
                .forEach(problem -> problems.add(new JsonPrinter().text(problem).toString()));
        return new JsonPrinter()
                .open()
                .name("chain")
                .raw(result.chain())
                .name("snapshots")
                .raw(result.snapshots())
                .name("revisions")
                .raw(result.revisions())
                .name("matchedHashes")
                .raw(result.matchedHashes())
                .name("skippedHashes")
                .raw(result.skippedHashes())
                .name("hashedRevision")
                .raw(result.hashedRevision())
                .name("problems")
                .raw(problems)
                .close()
                .toString();
    }
}
