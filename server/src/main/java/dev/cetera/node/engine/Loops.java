package dev.cetera.node.engine;

import dev.cetera.loop.Loop;
import dev.cetera.node.apply.Applier;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.raft.WalReader;
import dev.cetera.node.raft.WalWriter;
import java.util.List;
import java.util.function.Consumer;

/// The five loops of a member. Each may enqueue work for any other. Thread-safe.
final class Loops {
    private final Loop<RaftLoop.Input> raft;
    private final Loop<WalWriter.Task> wal;
    private final Loop<Applier.Task> apply;
    private final Loop<Committer.Task> bolt;
    private final Loop<WalReader.Task> walRead;

    /// Creates the loops.
    ///
    /// @param onFatalError receives any exception that a loop throws
    Loops(Consumer<Throwable> onFatalError) {
        raft = Loop.nonBlocking("raft", onFatalError);
        wal = new Loop<>("wal", onFatalError);
        apply = new Loop<>("apply", onFatalError);
        bolt = new Loop<>("bolt", onFatalError);
        walRead = new Loop<>("wal-read", onFatalError);
    }

    /// Sets the handler of each loop. Called once, before the loops run.
    void setHandlers(
            RaftLoop raftLoop, WalWriter walWriter, Applier applier, Committer committer, WalReader walReader) {
        raft.setHandler(raftLoop);
        wal.setHandler(walWriter);
        apply.setHandler(applier);
        bolt.setHandler(committer);
        walRead.setHandler(walReader);
    }

    void raft(RaftLoop.Input input) {
        raft.offer(input);
    }

    /// Enqueues an input without waking the raft loop. It is processed with the next input, at the latest the next
    /// tick.
    void raftWithoutWakeup(RaftLoop.Input input) {
        raft.offerWithoutWakeup(input);
    }

    void wal(WalWriter.Task task) {
        wal.offer(task);
    }

    void apply(Applier.Task task) {
        apply.offer(task);
    }

    void bolt(Committer.Task task) {
        bolt.offer(task);
    }

    void continueCompaction() {
        bolt(new Committer.Task.CompactStep());
    }

    void walRead(WalReader.Task task) {
        walRead.offer(task);
    }

    /// Returns the loops in the order in which a request passes through them.
    List<Loop<?>> all() {
        return List.of(raft, wal, apply, bolt, walRead);
    }

    boolean runBatch(Engine.Stage stage) throws Exception {
        return switch (stage) {
            case RAFT -> raft.runBatch();
            case WAL -> wal.runBatch();
            case APPLY -> apply.runBatch();
            case BOLT -> bolt.runBatch();
            case WAL_READ -> walRead.runBatch();
        };
    }
}
