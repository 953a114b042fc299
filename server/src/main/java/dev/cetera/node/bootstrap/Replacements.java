package dev.cetera.node.bootstrap;

import com.google.gson.JsonObject;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/// How often in a row a damaged directory was replaced. It is the file `autopilot-replacements` of the directory that
/// was last set aside, so that deleting that copy resets the count. Immutable.
///
/// @param lastUnixNanos when the last one was set aside
public record Replacements(int count, long lastUnixNanos) {
    private static final String NAME = "autopilot-replacements";
    private static final Replacements NONE = new Replacements(0, 0);

    /// A directory that lasts this long ends the row.
    private static final long RESET_AFTER_NANOS = TimeUnit.DAYS.toNanos(1);

    /// Returns the row that has not ended at this time.
    public static Replacements read(Disk disk, Path copyDir, long unixNanos) throws IOException {
        var stored = new JsonFile(disk, copyDir, NAME)
                .read(
                        json -> new Replacements(
                                json.get("count").getAsInt(),
                                json.get("lastUnixNanos").getAsLong()),
                        NONE);
        return unixNanos - stored.lastUnixNanos < RESET_AFTER_NANOS ? stored : NONE;
    }

    public void write(Disk disk, Path memberDir) throws IOException {
        var json = new JsonObject();
        json.addProperty("count", count);
        json.addProperty("lastUnixNanos", lastUnixNanos);
        new JsonFile(disk, memberDir, NAME).write(json);
    }
}
