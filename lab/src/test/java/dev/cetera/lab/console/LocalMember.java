package dev.cetera.lab.console;

import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A single member in this JVM, on free ports.
public record LocalMember(Cetera member, String endpoint) implements AutoCloseable {
    public static LocalMember start(Path directory, String... flags) throws Exception {
        var allFlags = new ArrayList<>(List.of(
                "--data-dir=" + directory.resolve("data"),
                "--listen-peer-urls=http://127.0.0.1:0",
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0"));
        allFlags.addAll(List.of(flags));
        var member = Cetera.start(Config.ofFlags(allFlags.toArray(String[]::new)), Throwable::printStackTrace);
        member.awaitServing(60_000);
        return new LocalMember(
                member,
                "http://127.0.0.1:" + member.clientAddresses().getFirst().getPort());
    }

    @Override
    public void close() {
        member.close();
    }
}
