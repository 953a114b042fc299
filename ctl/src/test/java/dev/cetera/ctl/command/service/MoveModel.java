package dev.cetera.ctl.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.command.service.MovePlanner.Phase;
import dev.cetera.ctl.command.service.MovePlanner.Plan;
import dev.cetera.ctl.command.service.MovePlanner.Result;
import dev.cetera.ctl.command.service.StopPlanner.Reply;
import dev.cetera.ctl.command.service.StopPlanner.Requests;
import dev.cetera.ctl.command.service.StopPlanner.Step;
import dev.cetera.ctl.command.service.Switch.Program;
import dev.cetera.ctl.health.Endpoint.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// A cluster of units under systemd, on which commands take the steps that the planners choose. It fails the test when
/// a command stops a needed voter, or starts etcd on unchecked data. A tick is a second.
final class MoveModel {
    private static final Duration ELECTION_TIME = Duration.ofSeconds(14);

    final List<Host> hosts = new ArrayList<>();
    private final Random random;
    private long now;
    private long leaseExpiry;

    /// Until then the voters have no leader.
    long electionEnd;

    /// One in so many requests is lost; 0 for none.
    int lossInterval;

    MoveModel(Random random, int voters, Program program) {
        this.random = random;
        for (int id = 1; id <= voters; id++) {
            hosts.add(new Host(id, program));
        }
    }

    /// A unit with its files.
    final class Host {
        final int id;

        @Nullable
        Program process;

        Phase phase = Phase.ACTIVE;
        boolean hasDropIn;
        boolean hasRecord;

        /// The program that exits at its start, if any.
        @Nullable
        Program broken;

        boolean isDamaged;

        /// Whether Cetera has written to the data since the doctor last accepted it.
        private boolean isUnchecked;

        private boolean restarts;
        private long phaseEnd;

        Host(int id, Program program) {
            this.id = id;
            process = program;
            hasDropIn = program == Program.CETERA;
            isUnchecked = hasDropIn;
        }

        MovePlanner.Observation observe() {
            return new MovePlanner.Observation(process, phase, hasDropIn, hasRecord);
        }

        boolean runs() {
            return process != null && phase != Phase.DEACTIVATING;
        }

        void kill() {
            process = null;
            phase = Phase.STOPPED;
        }

        void start() {
            process = null;
            phase = Phase.ACTIVE;
            phaseEnd = now + 1 + random.nextInt(40);
        }

        private void queueStop(boolean restart) {
            restarts = restart;
            if (phase != Phase.DEACTIVATING) {
                phase = Phase.DEACTIVATING;
                phaseEnd = now + random.nextInt(4);
            }
        }

        private void tick() {
            if (now < phaseEnd) {
                return;
            }
            if (phase == Phase.DEACTIVATING) {
                kill();
                if (restarts) {
                    start();
                }
            } else if (phase == Phase.ACTIVE && process == null) {
                var program = hasDropIn ? Program.CETERA : Program.ETCD;
                assertThat(program == Program.ETCD && isUnchecked)
                        .as("etcd starts on the unchecked data of %d", id)
                        .isFalse();
                isUnchecked = program == Program.CETERA;
                if (program == broken) {
                    kill();
                } else {
                    process = program;
                }
            }
        }
    }

    void tick() {
        now++;
        hosts.forEach(Host::tick);
    }

    private boolean isMajority(long count) {
        return count > hosts.size() / 2;
    }

    private boolean hasLeader() {
        return now >= electionEnd
                && isMajority(hosts.stream().filter(Host::runs).count());
    }

    private boolean responds(Host host) {
        return host.runs() && (lossInterval == 0 || random.nextInt(lossInterval) > 0);
    }

    /// One run of `take-over` or `hand-back`.
    final class Command {
        final Host host;
        private final Program target;
        private final StopPlanner planner;
        private MovePlanner.@Nullable State state;
        private Requests requests = Requests.NONE;
        private long lastResponse = now;
        private boolean isWaiting;

        /// Empty until it has ended.
        String end = "";

        /// How many steps of the [MovePlanner] it has completed.
        int steps;

        Command(Host host, Program target) {
            this.host = host;
            this.target = target;
            planner = new StopPlanner(host.id, target == Program.CETERA, false, ELECTION_TIME);
        }

        void advance() {
            var current = state;
            if (!end.isEmpty()) {
                return;
            }
            if (current == null) {
                var plan = MovePlanner.plan(target, host.observe());
                if (plan == Plan.MOVE || plan == Plan.RESUME) {
                    state = MovePlanner.first(target, plan);
                } else {
                    host.hasDropIn &= plan != Plan.REMOVE_DROP_IN;
                    end = plan.name();
                }
                return;
            }
            var result = perform(current);
            if (result != null) {
                steps++;
                state = MovePlanner.next(current, result, host.observe());
            }
        }

        /// Returns null if the step goes on, or was the last.
        private @Nullable Result perform(MovePlanner.State current) {
            switch (current.step()) {
                case GET_PERMIT -> {
                    return getPermit();
                }
                case WRITE_RECORD -> host.hasRecord = true;
                case STOP -> {
                    if (!isWaiting) {
                        stop(false);
                    }
                    isWaiting = host.phase != Phase.STOPPED;
                    return isWaiting ? null : Result.DONE;
                }
                case RESTART -> stop(true);
                case EXAMINE -> {
                    host.isUnchecked &= host.isDamaged || host.process != null;
                    return host.isDamaged ? Result.OBJECTED : Result.DONE;
                }
                case INSTALL_DROP_IN -> host.hasDropIn = true;
                case DISABLE_DROP_IN -> host.hasDropIn = false;
                case AWAIT -> {
                    if (host.phase == Phase.STOPPED) {
                        return Result.EXITED;
                    }
                    if (!host.runs()) {
                        return null;
                    }
                    return host.process == current.goal() ? Result.DONE : Result.OTHER_PROGRAM;
                }
                case FINISH, FALL_BACK -> {
                    host.hasRecord = false;
                    return endWith(current.step().name());
                }
                case REFUSE, YIELD, LEAVE_DOWN -> {
                    return endWith(current.step().name());
                }
            }
            return Result.DONE;
        }

        private @Nullable Result endWith(String text) {
            end = text;
            return null;
        }

        private void stop(boolean restart) {
            assertThat(host.hasRecord).as("the record precedes a stop").isTrue();
            if (host.runs() && hosts.size() > 2) {
                assertThat(isMajority(hosts.stream().filter(Host::runs).count() - 1))
                        .as("the others keep a quorum without %d", host.id)
                        .isTrue();
            }
            host.queueStop(restart);
        }

        private @Nullable Result getPermit() {
            var serving = hasLeader() ? State.SERVING : State.NO_LEADER;
            var health = Clusters.health(hosts.stream()
                    .map(other -> responds(other) ? serving : State.SILENT)
                    .toList());
            var step = planner.next(new StopPlanner.Observation(
                    host.runs(), Clusters.url(host.id), health, requests, Duration.ofSeconds(now - lastResponse)));
            return switch (step) {
                case Step.GoOn _ -> restartRequests(Result.DONE);
                case Step.StopWithLease _, Step.StopOnRequest _ -> restartRequests(Result.PERMITTED);
                case Step.Refuse _ -> endWith("REFUSE");
                case Step.Wait _ -> null;
                case Step.RequestLease(var url) -> {
                    requests = requests.then(request(url), "");
                    lastResponse = requests.last() == Reply.FAILED ? lastResponse : now;
                    yield null;
                }
            };
        }

        private Result restartRequests(Result result) {
            requests = Requests.NONE;
            return result;
        }

        private Reply request(String url) {
            if (!hasLeader()
                    || hosts.stream().noneMatch(voter -> Clusters.url(voter.id).equals(url) && responds(voter))) {
                return Reply.FAILED;
            }
            if (now < leaseExpiry) {
                return Reply.HELD;
            }
            leaseExpiry = now + MoveLease.TTL.toSeconds();
            return Reply.GRANTED;
        }
    }
}
