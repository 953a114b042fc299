package dev.cetera.lab.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.cetera.lab.differential.Step.Action;
import dev.cetera.lab.differential.Step.Call;
import dev.cetera.lab.differential.Step.Launch;
import dev.cetera.lab.differential.Step.Mode;
import dev.cetera.lab.differential.Step.Operation;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class HistoryGeneratorTest {
    private static final List<Script> SCRIPTS = Release.ALL.stream()
            .flatMap(release -> LongStream.range(0, 20).mapToObj(seed -> HistoryGenerator.generate(release, seed)))
            .toList();

    private static <T extends Step> Stream<T> steps(Class<T> type) {
        return SCRIPTS.stream()
                .flatMap(script -> script.steps().stream())
                .filter(type::isInstance)
                .map(type::cast);
    }

    @Test
    void releaseAndSeedDetermineTheScript() {
        assertThat(HistoryGenerator.generate(Release.V3_3, 7)).isEqualTo(SCRIPTS.get(7));
        assertThat(SCRIPTS).doesNotHaveDuplicates();
    }

    @Test
    void aReplaySkipsNoGeneratedStep() {
        for (Script script : SCRIPTS) {
            var topology = new Topology(script.release(), script.initialMembers());
            for (Step step : script.steps()) {
                assertThat(topology.allows(step)).as("%s", step).isTrue();
                topology.apply(step);
            }
        }
    }

    @Test
    void everyLifeCycleStepOccurs() {
        assertThat(steps(Operation.class).map(Operation::action).distinct()).containsOnly(Action.values());
        assertThat(steps(Launch.class).map(Launch::mode).distinct()).containsOnly(Mode.values());
    }

    @Test
    void everyMethodAndRequestFieldOccurs() {
        assertThat(steps(Call.class).map(Call::rpc).distinct()).containsExactlyInAnyOrderElementsOf(Rpc.all());

        var unused = new HashSet<FieldDescriptor>();
        Rpc.all().forEach(rpc -> addFields(rpc.newRequest().getDescriptorForType(), unused));
        steps(Call.class)
                .flatMap(call -> Messages.find(call.request(), Message.class).stream())
                .forEach(message -> message.getAllFields().keySet().forEach(unused::remove));
        // A script opens a watch with one request, and its replay ends it.
        assertThat(unused.stream().map(FieldDescriptor::getFullName))
                .containsOnly(
                        "etcdserverpb.WatchRequest.cancel_request",
                        "etcdserverpb.WatchCancelRequest.watch_id",
                        "etcdserverpb.WatchRequest.progress_request");
    }

    private static void addFields(Descriptor type, Set<FieldDescriptor> fields) {
        for (FieldDescriptor field : type.getFields()) {
            if (fields.add(field) && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                addFields(field.getMessageType(), fields);
            }
        }
    }
}
