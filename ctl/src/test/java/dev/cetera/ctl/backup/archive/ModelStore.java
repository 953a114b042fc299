package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.backup.store.StoreException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/// An object store in memory, whose requests can fail before or after their effect. Confined to one thread.
final class ModelStore implements ObjectStore {
    final TreeMap<String, byte[]> objects = new TreeMap<>();
    int requests;
    int envelopeReads;
    String endpoint = "https://a.example";
    boolean down;
    boolean ignoresConditions;

    /// The number of the request that fails, starting at 1.
    int failingRequest;

    boolean failsAfterEffect;

    private <T> T request(Supplier<T> effect) throws IOException {
        boolean fails = ++requests == failingRequest;
        if (down || (fails && !failsAfterEffect)) {
            throw new StoreException("connection refused", true);
        }
        var result = effect.get();
        if (fails) {
            throw new StoreException("connection reset", true);
        }
        return result;
    }

    private byte[] get(String name) throws IOException {
        return request(() -> Optional.ofNullable(objects.get(name))).orElseThrow(() -> new NoSuchFileException(name));
    }

    List<String> logNames() {
        return objects.keySet().stream().filter(name -> name.startsWith("log-")).toList();
    }

    @Override
    public String location() {
        return "s3://model";
    }

    @Override
    public String endpoint() {
        return endpoint;
    }

    @Override
    public List<String> list(String prefix, String after) throws IOException {
        return request(() -> objects.tailMap(after, false).keySet().stream()
                .filter(name -> name.startsWith(prefix))
                .toList());
    }

    @Override
    public InputStream read(String name) throws IOException {
        return new ByteArrayInputStream(get(name));
    }

    @Override
    public byte[] readStart(String name, int length) throws IOException {
        envelopeReads++;
        return read(name).readNBytes(length);
    }

    @Override
    public boolean create(String name, Source source) throws IOException {
        var bytes = source.stream().get().readAllBytes();
        return request(() -> objects.putIfAbsent(name, bytes) == null || ignoresConditions);
    }

    @Override
    public void put(String name, long expectedSize, Content content) throws IOException {
        var bytes = new ByteArrayOutputStream();
        content.writeTo(bytes);
        var _ = request(() -> objects.put(name, bytes.toByteArray()) == null);
    }

    @Override
    public void delete(String name) throws IOException {
        var _ = request(() -> objects.remove(name) != null);
    }

    @Override
    public void removeUnfinished(String prefix) {}

    @Override
    public void close() {}
}
