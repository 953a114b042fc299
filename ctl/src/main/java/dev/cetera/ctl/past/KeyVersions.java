package dev.cetera.ctl.past;

import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.ctl.session.CommandException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The versions of one key that are left, newest first.
public interface KeyVersions {
    /// Returns the next older version, or null if none is left. A deletion has the version number 0, and its revision.
    @Nullable
    KeyValue next() throws CommandException, IOException;
}
