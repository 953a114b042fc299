/// Raft consensus as a pure state machine.
module dev.cetera.raft {
    requires static org.jspecify;

    exports dev.cetera.raft;
}
