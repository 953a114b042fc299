package dev.cetera.node.engine;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.config.Clustering;
import dev.cetera.config.Retention;
import dev.cetera.disk.FakeDisk;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.node.Callback;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// An engine with its own disk, whose loops the test steps explicitly. Confined to the test thread.
public final class SteppedEngine implements AutoCloseable {
    public static final Path DATA_DIR = Path.of("/data");
    public static final Path WAL_DIR = DATA_DIR.resolve("member/wal");
    public static final Path SNAP_DIR = DATA_DIR.resolve("member/snap");
    public static final Path DB_FILE = SNAP_DIR.resolve("db");

    /// What a test changes of a member's settings.
    public record Settings(
            long snapshotCount,
            long quotaBytes,
            long maxRequestBytes,
            String initialCluster,
            String token,
            Retention retention,
            ShrinkPolicy shrinkPolicy) {
        public static final Settings DEFAULTS = new Settings(
                1_000, 0, 1_500_000, "one=http://127.0.0.1:2380", "token", Retention.ALL, ShrinkPolicy.NEVER);

        public Settings withRetention(Retention newRetention) {
            return new Settings(
                    snapshotCount, quotaBytes, maxRequestBytes, initialCluster, token, newRetention, shrinkPolicy);
        }

        Settings withShrinkPolicy(ShrinkPolicy policy) {
            return new Settings(snapshotCount, quotaBytes, maxRequestBytes, initialCluster, token, retention, policy);
        }

        public Settings withSnapshotCount(long count) {
            return new Settings(count, quotaBytes, maxRequestBytes, initialCluster, token, retention, shrinkPolicy);
        }

        public Settings withQuotaBytes(long bytes) {
            return new Settings(snapshotCount, bytes, maxRequestBytes, initialCluster, token, retention, shrinkPolicy);
        }

        Settings withMaxRequestBytes(long bytes) {
            return new Settings(snapshotCount, quotaBytes, bytes, initialCluster, token, retention, shrinkPolicy);
        }

        public Settings withInitialCluster(String cluster) {
            return new Settings(snapshotCount, quotaBytes, maxRequestBytes, cluster, token, retention, shrinkPolicy);
        }

        public Settings withToken(String newToken) {
            return new Settings(
                    snapshotCount, quotaBytes, maxRequestBytes, initialCluster, newToken, retention, shrinkPolicy);
        }

        public MemberConfig config() {
            return config("one", "http://127.0.0.1:2380");
        }

        public MemberConfig config(String name, String peerUrl) {
            return config(name, peerUrl, null);
        }

        public MemberConfig config(String name, String peerUrl, @Nullable Path walDir) {
            return new MemberConfig(
                    name,
                    DATA_DIR,
                    walDir,
                    List.of("http://127.0.0.1:2379"),
                    List.of(peerUrl),
                    initialCluster,
                    token,
                    100,
                    10,
                    true,
                    snapshotCount,
                    5,
                    5,
                    quotaBytes,
                    maxRequestBytes,
                    Clustering.DEFAULTS,
                    retention,
                    shrinkPolicy,
                    dev.cetera.config.Settings.DEFAULTS.with("initial-cluster-release", "3.3"));
        }
    }

    /// Records its results and errors.
    public static final class RecordingCallback<T> implements Callback<T> {
        public final List<T> values = new ArrayList<>();
        public final List<Refusal> refusals = new ArrayList<>();

        @Override
        public void onSuccess(T value) {
            values.add(value);
        }

        @Override
        public void onError(Refusal refusal) {
            refusals.add(refusal);
        }

        public boolean isPending() {
            return values.isEmpty() && refusals.isEmpty();
        }
    }

    private static final class ManualClock implements TimeSource {
        private long nanos = 1_000_000_000_000L;

        @Override
        public long nanos() {
            return nanos;
        }

        @Override
        public long unixNanos() {
            return 1_700_000_000_000_000_000L + nanos;
        }
    }

    public final Engine engine;
    public final List<Throwable> fatalErrors = new ArrayList<>();
    public int publishCount;
    private final ManualClock time = new ManualClock();
    private boolean compactionDue;

    /// Opens the engine without running any loop.
    public SteppedEngine(FakeDisk disk, Settings settings) throws IOException {
        this(disk, settings, _ -> {}, environment -> environment);
    }

    /// Like the other constructor, with a change listener and a customized environment.
    public SteppedEngine(
            FakeDisk disk, Settings settings, ChangeListener watchers, UnaryOperator<NodeEnvironment> customizer)
            throws IOException {
        engine = Engine.open(
                disk,
                settings.config(),
                watchers,
                customizer.apply(NodeEnvironment.of(
                                time,
                                RaftTransport.NONE,
                                PeerClient.NONE,
                                new Metrics(Metrics.Detail.BASIC),
                                1,
                                fatalErrors::add)
                        .withWalOptions(new WalOptions(20_000))
                        .withCompactionScheduler(_ -> compactionDue = true)
                        .withOnPublished(() -> publishCount++)));
    }

    public TimeSource time() {
        return time;
    }

    /// An engine that serves.
    public static SteppedEngine started(FakeDisk disk, Settings settings) throws Exception {
        var member = new SteppedEngine(disk, settings);
        member.engine.timers().tick();
        member.runUntilIdle();
        return member;
    }

    public static SteppedEngine started(FakeDisk disk) throws Exception {
        return started(disk, Settings.DEFAULTS);
    }

    /// Runs all loops, in order, until all are idle.
    public void runUntilIdle() throws Exception {
        boolean progressed = true;
        while (progressed) {
            progressed = false;
            for (var stage : Engine.Stage.values()) {
                progressed |= engine.runBatch(stage);
            }
            if (compactionDue) {
                compactionDue = false;
                engine.timers().continueCompaction();
                progressed = true;
            }
        }
    }

    public void advanceTime(long millis) {
        time.nanos += millis * 1_000_000;
    }

    public RecordingCallback<Outcome<?>> propose(InternalRaftRequest.Builder request) {
        var callback = new RecordingCallback<Outcome<?>>();
        engine.proposer().propose(request, callback);
        return callback;
    }

    public RecordingCallback<Outcome<?>> put(String key, String value) {
        return propose(put(key, value, 0));
    }

    public RecordingCallback<Outcome<?>> compact(long revision) {
        return propose(InternalRaftRequest.newBuilder()
                .setCompaction(CompactionRequest.newBuilder().setRevision(revision)));
    }

    public static InternalRaftRequest.Builder put(String key, String value, long lease) {
        return InternalRaftRequest.newBuilder()
                .setPut(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8(value))
                        .setLease(lease));
    }

    public static InternalRaftRequest.Builder grant(long id, long ttlSeconds) {
        return InternalRaftRequest.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds));
    }

    /// The value of a key, null when there is none.
    public @Nullable String get(String key) throws IOException {
        return get(engine, key);
    }

    static @Nullable String get(Engine engine, String key) throws IOException {
        var query = RangeQuery.between(key.getBytes(StandardCharsets.UTF_8), new byte[0]);
        if (!(engine.machine().store().range(query) instanceof Outcome.Success<RangeResult>(var result))) {
            throw new AssertionError("the newest revision can't be read");
        }
        return result.kvs().isEmpty()
                ? null
                : new String(result.kvs().getFirst().value(), StandardCharsets.UTF_8);
    }

    @Override
    public void close() throws IOException {
        engine.shutdown().rejectRequests();
        engine.close();
    }
}
