package dev.cetera.lab.released;

import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleListRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.config.Config;
import dev.cetera.ctl.Ctl;
import dev.cetera.ctl.session.Terminal;
import dev.cetera.embed.Cetera;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The data directories and backups that the released commits wrote open with all their contents.
///
/// The script below made the fixtures, and recorded the expected contents from the released server. It runs in Bash
/// in an empty directory. `REL` is a built checkout of the release, `PORT` is a free port, `URL` is
/// `http://127.0.0.1:$PORT`, and `dump` runs this class's `main` method on the test class path. The data directory is
/// compressed twice, because one pass leaves 64 KB for each preallocated WAL segment.
///
/// ```sh
/// ctl() { "$REL/bin/ceteractl" --endpoints="$URL" "$@"; }
/// serve() {
///   "$REL/bin/cetera" --data-dir="$1" --snapshot-count=10 --listen-peer-urls=http://127.0.0.1:0 \
///     --listen-client-urls="$URL" --advertise-client-urls="$URL" & pid=$!
///   until curl -sf "$URL/health"; do sleep 0.2; done
/// }
/// serve data
/// for v in 1 2 3 4; do ctl put app/config "v$v"; done
/// ctl put app/deleted gone; ctl compaction --physical 4; ctl del app/deleted
/// lease=$(ctl lease grant 31536000 | cut -d' ' -f2)
/// ctl put --lease="$lease" leased/a 1; ctl put --lease="$lease" leased/b 2
/// printf '\nput txn/a 1\nput txn/b "\\x00\\xff"\n\n\n' | ctl txn
/// ctl user add root:root-password; ctl role add root; ctl user grant-role root root
/// ctl user add alice:alice-password; ctl role add app; ctl user grant-role alice app
/// ctl role grant-permission --prefix app readwrite app/; ctl role grant-permission app read txn/a
/// ctl auth enable
/// ctl --user=alice:alice-password put app/config v5
/// ctl --user=root:root-password snapshot save backup.db
/// dump "$PORT" > backup.txt
/// # The last write is in the WAL only: the kill comes before the next backend commit.
/// token=$(curl -s "$URL/v3/auth/authenticate" -d '{"name":"root","password":"root-password"}' |
///   sed 's/.*"token":"\([^"]*\)".*/\1/')
/// curl -s "$URL/v3/kv/put" -H "Authorization: $token" -d '{"key":"bGFzdA==","value":"d2Fs"}'
/// kill -9 "$pid"; wait "$pid" || true
/// cp -a data copy; serve copy; dump "$PORT" > data-dir.txt; kill "$pid"; wait "$pid" || true
/// jar cMf data-dir.zip -C data member; gzip -9n data-dir.zip backup.db
/// ```
///
/// For the fixtures in `6b7a59f8`, `serve` also had `--initial-cluster-release=3.7`. After `ctl auth enable`, the
/// command `ctl --user=root:root-password backup run --to=continuous &` ran until after `dump "$PORT" > backup.txt`,
/// and `jar cMf continuous.zip -C continuous .` packed its files.
///
/// Never regenerate these fixtures with newer code. Add new ones for a later release.
@Timeout(120)
class DataFilesTest {
    @TempDir
    Path directory;

    /// Prints the contents of the member that listens on the given loopback port.
    public static void main(String[] args) {
        dump(Integer.parseInt(args[0])).forEach(System.out::println);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "6b7a59f8/"})
    void releasedDataDirOfAKilledMemberOpensWithAllContents(String fixtures) throws Exception {
        unzip(new GZIPInputStream(Baselines.open(fixtures + "data-dir.zip.gz")), directory);

        assertContents(directory, fixtures + "data-dir.txt");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "6b7a59f8/"})
    void releasedSnapshotRestoresWithAllContents(String fixtures) throws Exception {
        var backup = directory.resolve("backup.db");
        try (var in = new GZIPInputStream(Baselines.open(fixtures + "backup.db.gz"))) {
            Files.copy(in, backup);
        }
        var data = directory.resolve("data");

        ceteractl("snapshot", "restore", backup.toString(), "--data-dir=" + data);

        assertContents(data, fixtures + "backup.txt");
    }

    @Test
    void releasedContinuousBackupVerifiesAndRestoresWithAllContents() throws Exception {
        var backup = directory.resolve("continuous");
        unzip(Baselines.open("6b7a59f8/continuous.zip"), Files.createDirectory(backup));
        var data = directory.resolve("data");

        ceteractl("backup", "verify", "--from=" + backup);
        ceteractl(
                "backup", "restore", "--from=" + backup, "--to-revision=11", "--bump-revision=0", "--data-dir=" + data);

        assertContents(data, "6b7a59f8/backup.txt");
    }

    private static void unzip(InputStream archive, Path target) throws IOException {
        try (var zip = new ZipInputStream(archive)) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                var path = target.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(path);
                } else {
                    Files.copy(zip, path);
                }
            }
        }
    }

    private static void ceteractl(String... arguments) {
        var output = new ByteArrayOutputStream();
        var out = new PrintStream(output, true, UTF_8);
        var terminal =
                new Terminal(InputStream.nullInputStream(), out, out, Map.of(), Optional::empty, _ -> {}, () -> 80);

        int exitCode = new Ctl(terminal).run(List.of(arguments));

        assertThat(exitCode).as("%s", output.toString(UTF_8)).isZero();
    }

    private static void assertContents(Path data, String expected) throws Exception {
        var config = Config.ofFlags(
                "--data-dir=" + data,
                "--heartbeat-interval=20",
                "--election-timeout=200",
                "--listen-peer-urls=http://127.0.0.1:0",
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0");
        try (var member = Cetera.start(config, cause -> System.err.println("the member stopped: " + cause))) {
            member.awaitServing(30_000);
            assertThat(dump(member.clientAddresses().getFirst().getPort()))
                    .containsExactlyElementsOf(Baselines.read(expected));
        }
    }

    private static List<String> dump(int port) {
        var anonymous = ManagedChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .build();
        try {
            var lines = new ArrayList<String>();
            var root = login(anonymous, "root");
            dumpKeys(root, lines);
            dumpLeases(root, lines);
            dumpUsersAndRoles(root, lines);
            var alice = login(anonymous, "alice");
            for (var key : List.of("app/config", "txn/a", "txn/b")) {
                var request = RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .build();
                range(alice, request, "as alice " + key, lines);
                range(anonymous, request, "anonymous " + key, lines);
            }
            return lines;
        } finally {
            anonymous.shutdownNow();
        }
    }

    /// Lists all keys at every revision, including the errors below the compaction point.
    private static void dumpKeys(Channel root, List<String> lines) {
        var zero = ByteString.copyFrom(new byte[1]);
        var rangeAll = RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero);
        long revision =
                KVGrpc.newBlockingStub(root).range(rangeAll.build()).getHeader().getRevision();
        var hash = MaintenanceGrpc.newBlockingStub(root).hashKV(HashKVRequest.getDefaultInstance());
        lines.add("revision " + revision + ", compacted at " + hash.getCompactRevision() + ", HashKV "
                + Integer.toUnsignedString(hash.getHash()));
        for (long readRevision = 1; readRevision <= revision; readRevision++) {
            range(root, rangeAll.setRevision(readRevision).build(), "at " + readRevision, lines);
        }
    }

    private static void dumpLeases(Channel root, List<String> lines) {
        var leases = LeaseGrpc.newBlockingStub(root);
        for (var lease :
                leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList()) {
            var status = leases.leaseTimeToLive(timeToLiveWithKeysRequest(lease.getID()));
            var keys =
                    status.getKeysList().stream().map(ByteString::toStringUtf8).sorted();
            lines.add("lease " + lease.getID() + ": granted TTL " + status.getGrantedTTL() + ", keys " + keys.toList());
        }
    }

    private static void dumpUsersAndRoles(Channel root, List<String> lines) {
        var auth = AuthGrpc.newBlockingStub(root);
        for (var user : auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersList()) {
            var response =
                    auth.userGet(AuthUserGetRequest.newBuilder().setName(user).build());
            lines.add("user " + user + ": " + response.getRolesList());
        }
        for (var role : auth.roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList()) {
            var response =
                    auth.roleGet(AuthRoleGetRequest.newBuilder().setRole(role).build());
            lines.add("role " + role + ": "
                    + response.getPermList().stream().map(DataFilesTest::text).toList());
        }
    }

    private static void range(Channel channel, RangeRequest request, String label, List<String> lines) {
        try {
            KVGrpc.newBlockingStub(channel)
                    .range(request)
                    .getKvsList()
                    .forEach(kv -> lines.add(label + ": " + text(kv)));
        } catch (StatusRuntimeException e) {
            lines.add(label + ": " + e.getMessage());
        }
    }

    private static Channel login(Channel channel, String user) {
        var request = AuthenticateRequest.newBuilder().setName(user).setPassword(user + "-password");
        var token =
                AuthGrpc.newBlockingStub(channel).authenticate(request.build()).getToken();
        var headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static String text(Message message) {
        return TextFormat.printer().printToString(message).strip().replace('\n', ' ');
    }
}
