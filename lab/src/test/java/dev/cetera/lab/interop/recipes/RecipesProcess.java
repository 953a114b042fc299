package dev.cetera.lab.interop.recipes;

import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/// Recipes in a process that speaks the line protocol of `go-recipes`. Confined to the test's thread.
final class RecipesProcess implements Recipes {
    private final Process process;
    private final PrintWriter requests;
    private final List<CompletableFuture<String>> results = new CopyOnWriteArrayList<>();

    RecipesProcess(Process process) {
        this.process = process;
        requests = new PrintWriter(process.outputWriter(), true);
        Thread.ofPlatform().daemon().start(() -> process.inputReader().lines().forEach(this::complete));
    }

    private void complete(String line) {
        var fields = line.split(" ", 3);
        var result = results.get(Integer.parseInt(fields[0]));
        if (fields[1].equals("ok")) {
            result.complete(fields[2]);
        } else {
            result.completeExceptionally(new IllegalStateException(fields[2]));
        }
    }

    @Override
    public CompletableFuture<String> start(int actor, String operation, String object, String argument) {
        var result = new CompletableFuture<String>();
        results.add(result);
        requests.printf("%s %s %s %s %s%n", results.size() - 1, actor, operation, object, argument);
        return result;
    }

    @Override
    public void close() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }
}
