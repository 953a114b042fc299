package dev.cetera.ctl.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.command.service.MoveModel.Command;
import dev.cetera.ctl.command.service.MoveModel.Host;
import dev.cetera.ctl.command.service.MovePlanner.Knowledge;
import dev.cetera.ctl.command.service.MovePlanner.Observation;
import dev.cetera.ctl.command.service.MovePlanner.Phase;
import dev.cetera.ctl.command.service.MovePlanner.Result;
import dev.cetera.ctl.command.service.MovePlanner.State;
import dev.cetera.ctl.command.service.MovePlanner.Step;
import dev.cetera.ctl.command.service.Switch.Program;
import dev.cetera.testkit.Seeds;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Runs the planners on a [MoveModel], which checks each stop and each start of etcd.
class MovePlannerTest {
    private static final int MAX_TICKS = 1000;

    private static Program anyProgram(Random random) {
        return random.nextBoolean() ? Program.ETCD : Program.CETERA;
    }

    /// Runs commands at once, each until it ends or has completed some steps.
    private static void run(MoveModel model, int maxSteps, Command... commands) {
        for (int tick = 0; ; tick++) {
            var running = List.of(commands).stream()
                    .filter(command -> command.end.isEmpty() && command.steps < maxSteps)
                    .toList();
            if (running.isEmpty()) {
                return;
            }
            assertThat(tick).as("the commands end").isLessThan(MAX_TICKS);
            running.forEach(Command::advance);
            model.tick();
        }
    }

    private static String finish(MoveModel model, Host host, Program target) {
        var command = model.new Command(host, target);
        run(model, Integer.MAX_VALUE, command);
        return command.end;
    }

    private static void idle(MoveModel model, int ticks) {
        for (int tick = 0; tick < ticks; tick++) {
            model.tick();
        }
    }

    @Test
    void twoCommandsAtOnceStopNoNeededVoter() {
        var ends = new HashSet<String>();
        Seeds.forEach(600, seed -> {
            var random = new Random(seed * 7919);
            var target = anyProgram(random);
            var model = new MoveModel(random, 3 + random.nextInt(3), target.other());
            model.electionEnd = random.nextBoolean() ? random.nextInt(30) : 0;
            model.lossInterval = random.nextInt(3) * 5;
            if (random.nextBoolean()) {
                model.hosts.getLast().kill();
            }
            var first = model.new Command(model.hosts.get(0), target);
            var second = model.new Command(model.hosts.get(1), target);
            first.host.broken = random.nextInt(4) == 0 ? target : null;

            run(model, random.nextInt(12), first, second);
            run(model, Integer.MAX_VALUE, model.new Command(first.host, target), second);

            ends.add(second.end);
        });
        assertThat(ends).contains("FINISH", "REFUSE");
    }

    @Test
    void bothOfTwoCommandsFinishIfTheClusterCanSpareThem() {
        Seeds.forEach(100, seed -> {
            var random = new Random(seed * 7919);
            var model = new MoveModel(random, 5, Program.CETERA);
            model.electionEnd = random.nextInt(12);
            var first = model.new Command(model.hosts.get(0), Program.ETCD);
            var second = model.new Command(model.hosts.get(1), Program.ETCD);

            run(model, Integer.MAX_VALUE, first, second);

            assertThat(List.of(first.end, second.end)).containsOnly("FINISH");
        });
    }

    @Test
    void afterAnInterruptionAtAnyStepEitherCommandFinishes() {
        var ends = new HashSet<String>();
        for (int steps = 0; steps < 14; steps++) {
            int interruption = steps;
            Seeds.forEach(100, seed -> {
                var random = new Random(seed * 7919 + interruption);
                var interrupted = anyProgram(random);
                var model = new MoveModel(random, 1 + 2 * random.nextInt(2), interrupted.other());
                var host = model.hosts.getFirst();
                host.broken = random.nextInt(3) == 0 ? interrupted : null;
                host.isDamaged = random.nextInt(4) == 0;
                var command = model.new Command(host, interrupted);
                run(model, interruption, command);
                ends.add(command.end);
                if (command.end.equals("FALL_BACK")) {
                    assertThat(host.process).isEqualTo(interrupted.other());
                } else if (command.end.equals("LEAVE_DOWN")) {
                    assertThat(host.process).isNull();
                }
                if (random.nextInt(3) == 0) {
                    host.start(); // the host has crashed too
                    idle(model, 41);
                }
                idle(model, random.nextInt(3) * random.nextInt(20));
                host.broken = null;
                host.isDamaged = false;

                var target = random.nextInt(3) == 0 ? interrupted.other() : interrupted;
                assertThat(finish(model, host, target)).isIn("FINISH", "VERIFY", "REMOVE_DROP_IN");

                assertThat(host.observe())
                        .isEqualTo(new Observation(target, Phase.ACTIVE, target == Program.CETERA, false));
            });
        }
        assertThat(ends).contains("", "FINISH", "FALL_BACK", "LEAVE_DOWN");
    }

    @Test
    void aMemberThatIsDownGoesBackWithoutAQuorumUnlessItsDataIsDamaged() {
        var model = new MoveModel(new Random(1), 3, Program.CETERA);
        model.hosts.forEach(Host::kill);
        var host = model.hosts.getFirst();

        host.isDamaged = true;
        assertThat(finish(model, host, Program.ETCD)).isEqualTo("REFUSE");
        assertThat(host.observe()).isEqualTo(new Observation(null, Phase.STOPPED, true, false));
        host.isDamaged = false;
        assertThat(finish(model, host, Program.ETCD)).isEqualTo("FINISH");
    }

    @Test
    void aMemberThatHasStartedMeanwhileIsNeitherStoppedWithoutAPermitNorTakenForExamined() {
        var running = new Observation(Program.CETERA, Phase.ACTIVE, true, true);
        var handBack = new State(Program.ETCD, Program.ETCD, Step.WRITE_RECORD, Knowledge.NONE, null);
        var takeOver = new State(Program.CETERA, Program.CETERA, Step.AWAIT, Knowledge.PERMITTED, null);

        assertThat(MovePlanner.next(handBack, Result.DONE, running).step()).isEqualTo(Step.GET_PERMIT);
        assertThat(MovePlanner.next(takeOver, Result.EXITED, running).step()).isEqualTo(Step.GET_PERMIT);
        assertThat(MovePlanner.next(handBack.then(Step.EXAMINE), Result.DONE, running)
                        .step())
                .isEqualTo(Step.YIELD);
        assertThat(MovePlanner.next(takeOver, Result.NO_DATA, running).step()).isEqualTo(Step.LEAVE_DOWN);
    }
}
