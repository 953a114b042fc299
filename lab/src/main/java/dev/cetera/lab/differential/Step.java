package dev.cetera.lab.differential;

import com.google.protobuf.Message;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/// One line of a [Script]. Members are numbered from 1.
sealed interface Step {
    /// A request to one member.
    ///
    /// Member IDs and peer URLs differ between clusters, so the request holds placeholders; see [Placeholders].
    record Call(int member, Caller caller, Rpc rpc, Message request) implements Step {}

    /// Starts some members at the same time, each with its program.
    record Launch(Mode mode, Map<Integer, Server> servers) implements Step {
        public Launch {
            servers = Collections.unmodifiableSortedMap(new TreeMap<>(servers));
        }
    }

    /// An operator's action on `member`.
    ///
    /// @param via the member that receives the action's request; `member` itself unless the membership changes
    record Operation(Action action, int member, int via) implements Step {
        Operation(Action action, int member) {
            this(action, member, member);
        }
    }

    enum Mode {
        /// Bootstraps, joins, restarts or takes over a data directory, depending on the member's state.
        START,
        /// Replaces the cluster with one that Go's tool restores from the last backup.
        RESTORE,
        /// Stops all members, and starts one of them with `--force-new-cluster`.
        FORCE_NEW_CLUSTER
    }

    enum Action {
        /// Stops the member with SIGTERM.
        STOP,
        /// Kills the member with SIGKILL.
        KILL,
        /// Makes the member the leader, now and after later elections.
        LEAD,
        ADD_VOTER,
        ADD_LEARNER,
        PROMOTE,
        REMOVE,
        /// Writes enough entries that a stopped member needs a snapshot to catch up.
        FILL,
        /// Lets a lease with a key expire.
        EXPIRE,
        /// Raises the cluster version to the release of the Go members, through this Cetera member.
        UPGRADE,
        /// Lowers the cluster version by etcd's downgrade protocol.
        DOWNGRADE,
        /// Saves a backup with the Snapshot call.
        BACKUP,
        /// Copies the backend file of a stopped member as the backup.
        COPY_BACKEND,
        /// Runs Go's offline defragmentation on a stopped member's directory.
        DEFRAG,
        /// Compares what Go's offline tools report about a stopped member's backend.
        INSPECT;

        boolean changesMembership() {
            return this == ADD_VOTER || this == ADD_LEARNER || this == PROMOTE || this == REMOVE;
        }
    }
}
