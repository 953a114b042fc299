package dev.cetera.client;

/// Options for a watch.
///
/// @param startRevision the first revision to deliver events for; 0 for events after the watch is created
/// @param events the event types to deliver
/// @param previous whether events include the previous key-value pair
/// @param progress whether an idle watch receives periodic progress notifications, as batches without events
/// @param fragments whether the member may split a large batch into fragments, which the client reassembles
/// @param leader whether the member that serves the watch must have a leader
public record WatchOption(
        long startRevision, Events events, Previous previous, Progress progress, Fragments fragments, Leader leader) {
    /// All future events, without previous values or progress notifications. Fragments are allowed, and no leader is
    /// required.
    public static final WatchOption DEFAULTS =
            new WatchOption(0, Events.ALL, Previous.LEFT_OUT, Progress.SILENT, Fragments.ALLOWED, Leader.NOT_REQUIRED);

    /// The event types to deliver.
    public enum Events {
        ALL,
        PUTS,
        DELETES
    }

    /// Whether progress notifications are delivered (etcd's `progress_notify`).
    public enum Progress {
        SILENT,
        TOLD
    }

    /// Whether the member may fragment large batches.
    public enum Fragments {
        FORBIDDEN,
        ALLOWED
    }

    /// Whether the member that serves the watch must have a leader.
    public enum Leader {
        NOT_REQUIRED,
        REQUIRED
    }

    /// Returns a copy that starts at `revision`, inclusive.
    public WatchOption withStartRevision(long revision) {
        return new WatchOption(revision, events, previous, progress, fragments, leader);
    }

    /// Returns a copy that delivers only the given event types.
    public WatchOption withOnly(Events kinds) {
        return new WatchOption(startRevision, kinds, previous, progress, fragments, leader);
    }

    /// Returns a copy whose events include the previous key-value pair.
    public WatchOption withPrevious() {
        return new WatchOption(startRevision, events, Previous.RETURNED, progress, fragments, leader);
    }

    /// Returns a copy that delivers progress notifications.
    public WatchOption withProgress() {
        return new WatchOption(startRevision, events, previous, Progress.TOLD, fragments, leader);
    }

    /// Returns a copy that forbids the member to fragment batches.
    public WatchOption withoutFragments() {
        return new WatchOption(startRevision, events, previous, progress, Fragments.FORBIDDEN, leader);
    }

    /// Returns a copy that only a member with a leader serves. Any watch leaves a member that is cut off from the
    /// others; without this option, a watch can also read history while no member has a leader.
    public WatchOption requiringLeader() {
        return new WatchOption(startRevision, events, previous, progress, fragments, Leader.REQUIRED);
    }
}
