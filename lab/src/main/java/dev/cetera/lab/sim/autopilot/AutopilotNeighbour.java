package dev.cetera.lab.sim.autopilot;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An unrelated deployment on the same network. Its members get the addresses that the first deployment gives up. It
/// differs from that in its token, its names or both. Confined to the simulation thread.
final class AutopilotNeighbour {
    private static final int MAX_PROCESSES = 3;

    private final AutopilotWorld world;
    private final AutopilotDeployment primary;
    private @Nullable AutopilotDeployment deployment;

    AutopilotNeighbour(AutopilotWorld world, AutopilotDeployment primary) {
        this.world = world;
        this.primary = primary;
    }

    /// Starts an initial member at an address, or a member that joins if the deployment exists.
    void reuseAddress(String peerUrl) {
        boolean withoutTokens = primary.token().equals(AutopilotFlags.DEFAULT_TOKEN);
        if (withoutTokens
                && !primary.processesWhere(process -> process.flags().join().contains(peerUrl))
                        .isEmpty()) {
            return; // such a process cannot know that its --join now leads to another cluster
        }
        if (deployment == null) {
            var urls = new ArrayList<>(List.of(peerUrl));
            if (world.oneIn(3)) {
                urls.add(world.random.nextInt(2), world.newAddress());
            }
            var namePrefix = withoutTokens || world.oneIn(2) ? "n" : "m";
            deployment = new AutopilotDeployment(
                    world, "n", namePrefix, withoutTokens ? primary.token() : "neighbour", urls, false);
        } else if (deployment.processes().size() < MAX_PROCESSES
                && deployment.invariants.quorumSurvives(
                        null, deployment.processes().size())) {
            world.scheduleWithin(1_000, deployment.addJoiner(peerUrl)::enable);
        } else {
            return;
        }
        world.record(deployment, "ADDRESS_REUSED");
    }

    void applyRemedies() {
        if (deployment != null) {
            new AutopilotRemedies(world, deployment).unblockBootstrap();
        }
    }
}
