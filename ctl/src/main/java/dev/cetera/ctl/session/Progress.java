package dev.cetera.ctl.session;

/// Receives the progress of a long-running command.
public interface Progress extends AutoCloseable {
    /// Discards all progress.
    Progress NONE = new Progress() {
        @Override
        public void add(long amount) {}

        @Override
        public void close() {}
    };

    void add(long amount);

    @Override
    void close();
}
