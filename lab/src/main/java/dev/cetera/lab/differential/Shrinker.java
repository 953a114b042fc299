package dev.cetera.lab.differential;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.cetera.lab.differential.Step.Call;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/// Shortens a failing script by delta debugging.
///
/// A trial starts two clusters and takes seconds, so the coarse reductions come first, and the search can stop at any
/// time with a script that fails. Not thread-safe.
final class Shrinker {
    private final Predicate<Script> fails;
    private final BooleanSupplier timeIsUp;
    private Script best;

    private Shrinker(Script failing, Predicate<Script> fails, BooleanSupplier timeIsUp) {
        this.best = failing;
        this.fails = fails;
        this.timeIsUp = timeIsUp;
    }

    static Script shrink(Script failing, Predicate<Script> fails, BooleanSupplier timeIsUp) {
        return new Shrinker(failing, fails, timeIsUp).shrink();
    }

    private Script shrink() {
        dropCalls(_ -> true);
        dropCalls(call -> !call.rpc().isAuth());
        dropCalls(call -> call.rpc().isReadOnly());
        for (int size = Math.max(1, best.steps().size() / 2); size >= 1; size /= 2) {
            dropChunks(size);
        }
        for (Script.Option option : Script.Option.values()) {
            var options = EnumSet.noneOf(Script.Option.class);
            options.addAll(best.options());
            options.remove(option);
            attempt(new Script(best.release(), best.initialMembers(), options, best.steps()));
        }
        for (int i = best.steps().size() - 1; i >= 0; i--) {
            simplifyRequest(i);
        }
        return best;
    }

    /// Drops all calls of a kind at once, except the last step, which shows the failure.
    private void dropCalls(Predicate<Call> filter) {
        var steps = new ArrayList<>(best.steps());
        if (!steps.isEmpty()) {
            steps.subList(0, steps.size() - 1).removeIf(step -> step instanceof Call call && filter.test(call));
            attempt(best.withSteps(steps));
        }
    }

    /// Tries to drop chunks of `size` steps, starting from the end because later steps depend on earlier ones.
    private void dropChunks(int size) {
        for (int end = best.steps().size();
                end > 0;
                end = Math.min(end - size, best.steps().size())) {
            var steps = new ArrayList<>(best.steps());
            steps.subList(Math.max(0, end - size), end).clear();
            attempt(best.withSteps(steps));
        }
    }

    private void simplifyRequest(int index) {
        boolean simplified = true;
        while (simplified && best.steps().get(index) instanceof Call call) {
            simplified = simplifications(call.request()).stream().anyMatch(request -> {
                var steps = new ArrayList<>(best.steps());
                steps.set(index, new Call(call.member(), call.caller(), call.rpc(), request));
                return attempt(best.withSteps(steps));
            });
        }
    }

    /// Returns every variant of `message` with one element of a repeated field removed, at any depth.
    private static List<Message> simplifications(Message message) {
        var simpler = new ArrayList<Message>();
        message.getAllFields().forEach((field, value) -> {
            if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
                return;
            }
            if (value instanceof Message nested) {
                simplifications(nested)
                        .forEach(part -> simpler.add(
                                message.toBuilder().setField(field, part).build()));
                return;
            }
            List<?> elements = (List<?>) value;
            for (int i = 0; i < elements.size(); i++) {
                var remaining = new ArrayList<>(elements);
                Message dropped = (Message) remaining.remove(i);
                simpler.add(message.toBuilder().setField(field, remaining).build());
                for (Message part : simplifications(dropped)) {
                    simpler.add(
                            message.toBuilder().setRepeatedField(field, i, part).build());
                }
            }
        });
        return simpler;
    }

    private boolean attempt(Script candidate) {
        Script valid = withoutImpossibleSteps(candidate);
        if (valid.equals(best) || valid.steps().isEmpty() || timeIsUp.getAsBoolean() || !fails.test(valid)) {
            return false;
        }
        best = valid;
        return true;
    }

    private static Script withoutImpossibleSteps(Script script) {
        var topology = new Topology(script.release(), script.initialMembers());
        var steps = new ArrayList<Step>();
        for (Step step : script.steps()) {
            if (topology.allows(step)) {
                topology.apply(step);
                steps.add(step);
            }
        }
        return script.withSteps(steps);
    }
}
