package dev.cetera.lab.campaign;

import dev.cetera.lab.cluster.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/// Runs rounds in sequence until the time limit is reached or a guarantee is violated. Each [Round] uses a new cluster
/// and the previous round's seed plus one.
///
/// Confined to the thread that runs it, except for [#status].
public final class Campaign {
    private final Settings settings;
    private final Consumer<String> log;
    private final long beginNanos = System.nanoTime();
    private volatile CampaignStats campaignStats = CampaignStats.NONE;
    private volatile String roundStatus = "";

    private Campaign(Settings settings, Consumer<String> log) {
        this.settings = settings;
        this.log = log;
    }

    /// Runs the campaign and returns a table of its statistics. Progress messages go to `progress`.
    ///
    /// @throws AssertionError if a round fails; the message names the violated guarantee or other error, and the
    ///     evidence directory
    public static String run(Settings settings, Consumer<String> progress) throws IOException, InterruptedException {
        return new Campaign(settings, progress).run();
    }

    /// Runs the campaign with a status line on the terminal.
    static String run(Settings settings, Progress progress) throws IOException, InterruptedException {
        var campaign = new Campaign(settings, progress::println);
        progress.show(campaign::status);
        return campaign.run();
    }

    private String run() throws IOException, InterruptedException {
        for (int i = 0;
                i == 0 || System.nanoTime() - beginNanos < settings.duration().toNanos();
                i++) {
            long seed = settings.seed() + i;
            Path directory = Files.createDirectories(settings.directory().resolve("round-" + seed));
            log.accept("round " + (i + 1) + ", seed " + seed);
            CampaignStats roundStats;
            try {
                roundStats = Round.run(settings, seed, directory, log, line -> roundStatus = line);
            } catch (AssertionError failure) {
                throw new AssertionError(
                        "round " + (i + 1) + " failed: " + failure.getMessage() + "\nthe evidence is in " + directory
                                + "; to reproduce: " + settings.replayCommand(seed),
                        failure);
            }
            campaignStats = campaignStats.plus(roundStats);
            if (settings.fileRetention() == Settings.FileRetention.DELETED) {
                Directories.delete(directory);
            }
        }
        return Report.of(campaignStats);
    }

    private String status() {
        long seconds = (System.nanoTime() - beginNanos) / 1_000_000_000;
        return String.format(
                "%3d:%02d  %d rounds done  %s", seconds / 60, seconds % 60, campaignStats.rounds(), roundStatus);
    }
}
