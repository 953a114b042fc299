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
    /// @param fatal receives any exception that a loop throws
    Loops(Consumer<Throwable> fatal) {
        raft = Loop.nonBlocking("raft", fatal);
        wal = new Loop<>("wal", fatal);
        apply = new Loop<>("apply", fatal);
        bolt = new Loop<>("bolt", fatal);
        walRead = new Loop<>("wal-read", fatal);
    }

    /// Sets the handler of each loop. Called once, before the loops run.
    void connect(RaftLoop raftLoop, WalWriter walWriter, Applier applier, Committer committer, WalReader walReader) {
        raft.does(raftLoop);
        wal.does(walWriter);
        apply.does(applier);
        bolt.does(committer);
        walRead.does(walReader);
    }

    void raft(RaftLoop.Input input) {
        raft.offer(input);
    }

    /// Enqueues an input without waking the raft loop. It is processed with the next input, at the latest the next
    /// tick.
    void raftWithoutWakeup(RaftLoop.Input input) {
        raft.mention(input);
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
        bolt(new Committer.Task.Continue());
    }

    void walRead(WalReader.Task task) {
        walRead.offer(task);
    }

    /// Returns the loops in the order in which a request passes through them.
    List<Loop<?>> all() {
        return List.of(raft, wal, apply, bolt, walRead);
    }

    boolean turn(Engine.Stage stage) throws Exception {
        return switch (stage) {
            case RAFT -> raft.turn();
            case WAL -> wal.turn();
            case APPLY -> apply.turn();
            case BOLT -> bolt.turn();
            case WAL_READ -> walRead.turn();
        };
    }
}
