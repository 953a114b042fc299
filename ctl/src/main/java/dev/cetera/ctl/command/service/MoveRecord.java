package dev.cetera.ctl.command.service;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import dev.cetera.ctl.doctor.DataDirectory;
import dev.cetera.ctl.systemd.DropInDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// What a move has found before it stopped the member, and can no longer find afterwards. It is stored beside the
/// unit's drop-ins until the move ends. Immutable.
///
/// @param program the path of etcd's program
/// @param revision the lowest revision that the member may serve; 0 if it is unknown
/// @param members the IDs of all members; empty if they are unknown
/// @param servingMembers the IDs of the healthy voters, and of this member if it served
/// @param dependents the units that stop with this one
record MoveRecord(
        String program,
        String dataDir,
        String walDir,
        long memberId,
        long clusterId,
        long revision,
        List<Long> members,
        List<Long> servingMembers,
        List<String> dependents) {
    static final String FILE_NAME = "cetera-move.json";

    static Optional<MoveRecord> read(DropInDirectory directory) throws IOException {
        if (!directory.has(FILE_NAME)) {
            return Optional.empty();
        }
        try {
            var record = new Gson().fromJson(directory.read(FILE_NAME), MoveRecord.class);
            if (record != null
                    && Stream.of(
                                    record.program,
                                    record.dataDir,
                                    record.walDir,
                                    record.members,
                                    record.servingMembers,
                                    record.dependents)
                            .allMatch(field -> field != null)) {
                return Optional.of(record);
            }
        } catch (JsonParseException _) {
            // Reported below.
        }
        throw new IOException(directory.path().resolve(FILE_NAME) + " is damaged; delete it, and repeat the command");
    }

    void write(DropInDirectory directory) throws IOException {
        directory.write(FILE_NAME, new Gson().toJson(this) + "\n");
    }

    static void delete(DropInDirectory directory) throws IOException {
        directory.delete(FILE_NAME);
    }

    DataDirectory directory() {
        return new DataDirectory(Path.of(dataDir), Path.of(walDir));
    }

    Path programPath() {
        return Path.of(program);
    }
}
