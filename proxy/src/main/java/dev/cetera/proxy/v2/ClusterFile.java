package dev.cetera.proxy.v2;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import com.google.gson.annotations.SerializedName;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoJson;
import dev.cetera.peer.client.PeerUrl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The file `proxy/cluster` of a data directory, in etcd's format. It stores the last known peer URLs, so that a
/// restarted proxy can find a cluster whose initial members are gone. Writes are atomic and durable. Confined to one
/// thread at a time.
public final class ClusterFile {
    private final Path directory;
    private final Path path;

    private record Content(
            @SerializedName("PeerURLs") @Nullable List<String> peerUrls) {}

    public ClusterFile(Path dataDir) {
        directory = dataDir.resolve("proxy");
        path = directory.resolve("cluster");
    }

    public Path path() {
        return path;
    }

    public boolean exists() {
        return Files.exists(path);
    }

    public List<String> read() throws IOException {
        try {
            var content = new Gson().fromJson(Files.readString(path), Content.class);
            var urls = content == null ? null : content.peerUrls();
            if (urls != null && !urls.contains(null) && PeerUrl.parseAll(urls) != null) {
                return List.copyOf(urls);
            }
            throw corruptFileError(null);
        } catch (JsonParseException e) {
            throw corruptFileError(e);
        }
    }

    private IOException corruptFileError(@Nullable Throwable cause) {
        return new IOException(path + " holds no list of peer URLs; delete it to use the flags again", cause);
    }

    /// Creates the directory that marks the data directory as belonging to a proxy.
    void createDirectory() throws IOException {
        Disk.real().createDirectories(directory);
    }

    void write(List<String> peerUrls) throws IOException {
        var json =
                GoJson.quoteAll(new StringBuilder("{\"PeerURLs\":"), peerUrls).append('}');
        Disk.real().replace(path, json.toString().getBytes(UTF_8));
    }
}
