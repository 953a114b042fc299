package dev.cetera.lab.mutation;

import dev.cetera.lab.sim.ClusterSimulation;
import dev.cetera.lab.sim.FileSimulation;
import dev.cetera.lab.sim.Simulation;
import dev.cetera.lab.sim.autopilot.AutopilotSimulation;
import dev.cetera.lab.sim.wipe.WipeSimulation;
import java.util.List;
import java.util.regex.Pattern;

/// A deliberate bug in the product, and the check that must detect it.
///
/// @param name a unique, hyphenated name
/// @param area the area of the product, which names the file that defines the mutation
/// @param description a description of the bug, and of its occurrence in etcd, if any
/// @param members the size of the simulated cluster; 1 selects a storage simulation
/// @param maxSeeds the maximum number of seeds within which it must be detected
/// @param expectedFailure the pattern that the failure message must contain
/// @param edits the edits to the product's source
record Mutation(
        String name,
        String area,
        String description,
        int members,
        int maxSeeds,
        Pattern expectedFailure,
        List<Edit> edits) {
    Mutation {
        edits = List.copyOf(edits);
    }

    /// Returns the simulation that must detect this bug.
    Class<?> simulation() {
        if (members == 1) {
            return area.equals("bolt") ? FileSimulation.class : Simulation.class;
        }
        return switch (area) {
            case "autopilot" -> AutopilotSimulation.class;
            case "wipe" -> WipeSimulation.class;
            default -> ClusterSimulation.class;
        };
    }

    /// Returns the edits that are not part of the bug, but make every seed use a variation of the simulator.
    List<Edit> simulatorEdits() {
        return edits.stream().filter(edit -> edit.file().startsWith("lab/")).toList();
    }

    /// A replacement of lines in a source file.
    ///
    /// @param file the file's path in the repository
    /// @param before the lines to replace, which must occur exactly once
    /// @param after the replacement lines
    record Edit(String file, String before, String after) {
        /// Applies the edit to `source`.
        ///
        /// @throws MutationException if the lines do not occur exactly once
        String applyTo(String source) {
            int index = source.indexOf(before);
            if (index < 0) {
                throw new MutationException(file + " does not contain:\n" + before);
            }
            if (source.indexOf(before, index + 1) >= 0) {
                throw new MutationException(file + " contains more than once:\n" + before);
            }
            return source.substring(0, index) + after + source.substring(index + before.length());
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
