package dev.cetera.client.restore;

import dev.cetera.client.Client;

/// Random use of one recipe by the clients of a [Scenario]. Its methods run on the scenario's thread.
interface Workload {
    /// Lets a client begin or complete one operation.
    void step(Client client);

    /// Checks what must hold at any time, whether or not a client has noticed a restore.
    default void checkSafety() {}

    /// Checks that the recipe reaches the state of the store, and makes progress.
    void checkRecovery();
}
