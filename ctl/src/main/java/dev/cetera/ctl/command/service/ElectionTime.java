package dev.cetera.ctl.command.service;

import dev.cetera.ctl.systemd.MemberProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Estimates for how long an election may keep a cluster from responding, from its member's settings. Stateless.
final class ElectionTime {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(1);

    /// A member campaigns after up to two timeouts, and the first vote may be split.
    private static final int TIMEOUTS = 4;

    /// Covers slow disks, and the requests that were sent to the old leader.
    private static final Duration MARGIN = Duration.ofSeconds(10);

    private static final Pattern KEY = Pattern.compile("(?m)^[^#\\n]*election-timeout[\"']?\\s*:\\s*(\\d+)");

    private ElectionTime() {}

    static Duration of(@Nullable MemberProcess process) {
        try {
            if (process != null) {
                var launch = process.launch();
                return of(new MemberSettings(launch.arguments(), launch.variables(), process::resolve));
            }
        } catch (IOException _) {
            // The process has ended, or its file is gone. A wait that is too short only causes a refusal.
        }
        return withTimeout(Optional.empty());
    }

    static Duration of(MemberSettings settings) throws IOException {
        var file = settings.configFile();
        return withTimeout(
                file.isPresent()
                        ? KEY.matcher(file.get())
                                .results()
                                .map(key -> key.group(1))
                                .findFirst()
                        : settings.value("election-timeout"));
    }

    private static Duration withTimeout(Optional<String> millis) {
        return millis.filter(text -> text.matches("\\d{1,9}"))
                .map(text -> Duration.ofMillis(Long.parseLong(text)))
                .orElse(DEFAULT_TIMEOUT)
                .multipliedBy(TIMEOUTS)
                .plus(MARGIN);
    }
}
