package dev.cetera.lab.interop.recipes;

import java.util.concurrent.CompletableFuture;

/// One implementation of the recipes, whose participants (actors) are numbered. Confined to the test's thread.
interface Recipes extends AutoCloseable {
    /// Starts one of the operations that [JavaRecipes] lists.
    CompletableFuture<String> start(int actor, String operation, String object, String argument);

    @Override
    void close();
}
