package dev.cetera.ctl.session;

/// Receives the progress of a long-running command.
public interface Progress extends AutoCloseable {
    /// Discards all progress.
    Progress UNSEEN = new Progress() {
        @Override
        public void add(long more) {}

        @Override
        public void close() {}
    };

    void add(long more);

    @Override
    void close();
}
