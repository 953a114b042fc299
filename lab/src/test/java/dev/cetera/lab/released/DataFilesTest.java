package dev.cetera.lab.released;

import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import dev.cetera.ca.ClusterCaFile;
import dev.cetera.cluster.Member;
import dev.cetera.config.CommandLine;
import dev.cetera.config.Config;
import dev.cetera.ctl.Ctl;
import dev.cetera.ctl.session.Terminal;
import dev.cetera.disk.Disk;
import dev.cetera.embed.Cetera;
import dev.cetera.index.load.IndexSettings;
import dev.cetera.mvcc.Store;
import dev.cetera.mvcc.StoreLimits;
import dev.cetera.node.apply.RemovalHandler;
import dev.cetera.node.bootstrap.AutopilotFile;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.bootstrap.FormerMembers;
import dev.cetera.node.snapshot.WalHistoryFile;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.schema.Backend;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.ReleasedApi;
import dev.cetera.tls.MemberCertificates;
import dev.cetera.version.Product;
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
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;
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
/// The other fixtures got the same requests and the lease ID of `6b7a59f8`, through the JSON gateway, so they share its
/// expected contents:
///
/// - `6b7a59f8/3.4` to `3.6` have that release.
/// - `00a95e71` and `257a48b1` have release 3.7 and `--autopilot`. Their continuous backups are encrypted, and so have
///   format 2, whose objects are the same in S3. `257a48b1` also had `--catch-up-wal-bytes`, for its `wal-history`.
/// - `3d4bf894`, `cf4599a7`, `738051a7`, `edd2b6e3`, `b1448aad`, `1d39273d` and `9916b65f` were made like `257a48b1`.
/// - In `257a48b1/rebuilding`, the key index was deleted, and its rebuild with small limits was stopped in the merge.
/// - `00a95e71/autopilot` is from a member that joined a cluster of one.
/// - `257a48b1/cluster.pem` is from `ceteractl ca init`. Its key protects nothing.
///
/// A data directory in `recovering` is of one of two members, at revision 2. It was killed during `cluster recover
/// --bump-revision=1000000000`: in `3d4bf894` when its WAL had the removal and its backend did not, and in `cf4599a7`
/// when it had just accepted the plan. The latter queries its lost peer, at the loopback ports 11402 and 11403.
///
/// Each `dropped-cas` is from a rotation of `257a48b1/cluster.pem`, and `cf4599a7/cluster.pem` has both CAs of one. In
/// `cf4599a7`, `dropped-cas-rotating` is from loading only that file, and `dropped-cas` from loading only its new CA.
///
/// `738051a7/former-members` is from `--force-new-cluster` on one of two members, and `removed` from the other.
///
/// `1d39273d/console-export.json` is the console's export of all keys at revision 11. The interrupted move of that
/// commit is with `MoveRecordTest` in `ctl`.
///
/// These are in `9916b65f`:
///
/// - `new-log`, `lost-log` and `diverged` have the directory of the first of three members, with the marker of that
///   name. It started alone; it returned empty beside one other member; it was restored from `backup.db`, and the
///   others from revision 12. The peer URLs are Unix sockets, such as `unix://m1:2380`.
/// - In `kept-chain.zip`, chain 1 is the usual backup without encryption. Chains 2 and 3 are of two new clusters.
///   Retention has deleted the start of chain 2, and that chain was released.
/// - `export.json` has the prefix `txn/`. `undo.json` is from an import into a copy of the data directory, which
///   changed `txn/a`, deleted `txn/b` and created `txn/c`.
/// - `ReleasedBackupInteropTest` describes `spool.zip` and `spool-s3.zip`.
///
/// Never regenerate these fixtures with newer code. Add new ones for a later release.
@Timeout(120)
class DataFilesTest {
    static final List<String> FIXTURES = List.of(
            "441248d/",
            "6b7a59f8/3.4/",
            "6b7a59f8/3.5/",
            "6b7a59f8/3.6/",
            "6b7a59f8/",
            "00a95e71/",
            "257a48b1/",
            "3d4bf894/",
            "cf4599a7/",
            "738051a7/",
            "edd2b6e3/",
            "b1448aad/",
            "1d39273d/",
            "9916b65f/");

    static final List<String> WITH_BACKUP = since("6b7a59f8/");
    static final List<String> WITH_INDEX = since("00a95e71/");
    static final List<String> WITH_HISTORY = since("257a48b1/");

    private static final Path RESOURCES = Path.of("src/test/resources/dev/cetera/lab/released");
    private static final String PEER_URL = "http://127.0.0.1:24401";
    private static final String IDENTITY = "../ctl/src/test/resources/dev/cetera/ctl/backup-format-2.key";

    @TempDir
    Path directory;

    private static List<String> since(String first) {
        return FIXTURES.subList(FIXTURES.indexOf(first), FIXTURES.size());
    }

    /// Prints the contents of the member that listens on the given loopback port.
    public static void main(String[] args) {
        dump(Integer.parseInt(args[0])).forEach(System.out::println);
    }

    @ParameterizedTest
    @FieldSource("FIXTURES")
    void releasedDataDirOfAKilledMemberOpensWithAllContents(String fixtures) throws Exception {
        unzipDataDir(fixtures);

        assertContents(directory, fixtures, "data-dir.txt");
    }

    @ParameterizedTest
    @FieldSource("FIXTURES")
    void releasedDataDirKeepsItsReleaseWithoutTheFileThatRecordsIt(String fixtures) throws Exception {
        boolean hadFile = Files.deleteIfExists(unzipDataDir(fixtures).resolve("initial-release"));
        assertThat(hadFile).isEqualTo(!release(fixtures).equals("3.3"));

        assertContents(directory, fixtures, "data-dir.txt");
    }

    @ParameterizedTest
    @FieldSource("FIXTURES")
    void releasedSnapshotRestoresWithAllContents(String fixtures) throws Exception {
        var backup = directory.resolve("backup.db");
        try (var in = new GZIPInputStream(Fixtures.open(fixtures + "backup.db.gz"))) {
            Files.copy(in, backup);
        }
        var data = directory.resolve("data");

        ceteractl("snapshot", "restore", backup.toString(), "--bump-revision=0", "--data-dir=" + data);

        assertContents(data, fixtures, "backup.txt");
    }

    @ParameterizedTest
    @FieldSource("WITH_BACKUP")
    void releasedContinuousBackupVerifiesAndRestoresWithAllContents(String fixtures) throws Exception {
        var backup = directory.resolve("continuous");
        unzip(Fixtures.open(fixtures + "continuous.zip"), Files.createDirectory(backup));
        var identity = "--identity=" + IDENTITY;
        var data = directory.resolve("data");

        ceteractl("backup", "verify", "--from=" + backup, identity);
        ceteractl(
                "backup",
                "restore",
                "--from=" + backup,
                identity,
                "--to-revision=11",
                "--bump-revision=0",
                "--data-dir=" + data);

        assertContents(data, fixtures, "backup.txt");
    }

    @Test
    void releasedKeptChainIsStillKeptAndRestoresWithAllContents() throws Exception {
        var backup = Files.createDirectory(directory.resolve("kept"));
        unzip(Fixtures.open("9916b65f/kept-chain.zip"), backup);
        var from = "--from=" + backup;
        var data = directory.resolve("data");

        assertThat(ceteractl("backup", "list", from, "--write-out=json"))
                .containsOnlyOnce("\"kept\":true")
                .contains("chain 1 (5 keys at revision 11, ", "because chain 2 began another history at revision 1;");
        assertThat(ceteractl("backup", "verify", from)).contains("chain 1: ok", "chain 2: ok", "chain 3: ok");
        assertThat(ceteractl(3, "backup", "restore", from, "--to-latest", "--data-dir=" + data))
                .contains("chain 3 began at a lower revision (1) after chain 1");
        ceteractl("backup", "restore", from, "--to-latest", "--chain=1", "--bump-revision=0", "--data-dir=" + data);

        assertContents(data, "9916b65f/", "backup.txt");
    }

    @Test
    void releasedExportAndUndoFileAreImported() throws Exception {
        unzipDataDir("9916b65f/");
        var released = RESOURCES.resolve("9916b65f");
        try (var member = start(directory)) {
            member.awaitServing(30_000);
            var original = asRoot(member, "get", "--prefix", "txn/", "--hex");
            var undoFile = "--undo-file=" + directory.resolve("undo");

            asRoot(member, "del", "--prefix", "txn/");
            asRoot(member, "import", released + "/export.json", "--prefix=txn/", "--prune", "--yes", undoFile + 1);
            assertThat(asRoot(member, "get", "--prefix", "txn/", "--hex")).isEqualTo(original);

            // Without --force, the rollback needs the file's cluster ID and hashes to match.
            asRoot(member, "put", "txn/a", "changed");
            asRoot(member, "del", "txn/b");
            asRoot(member, "put", "txn/c", "new");
            asRoot(member, "import", released + "/undo.json", "--prefix=txn/", "--yes", undoFile + 2);
            assertThat(asRoot(member, "get", "--prefix", "txn/", "--hex")).isEqualTo(original);
        }
    }

    // A member ignores derived files that it cannot read, so its contents alone do not show that they open.

    @ParameterizedTest
    @FieldSource("WITH_INDEX")
    void releasedKeyIndexOpensWithoutARebuild(String fixtures) throws Exception {
        var memberDir = unzipDataDir(fixtures);

        assertThat(memberDir.resolve("index")).isDirectoryContaining("glob:**.run");
        assertThat(logOfOpeningTheIndex(memberDir)).isEmpty();
    }

    @Test
    void releasedIndexRebuildResumes() throws Exception {
        var memberDir = unzipDataDir("257a48b1/rebuilding/");

        assertThat(logOfOpeningTheIndex(memberDir)).first().asString().startsWith("resuming the rebuild");
        assertContents(directory, "257a48b1/", "data-dir.txt");
    }

    @Test
    void releasedAutopilotFileIsRead() throws Exception {
        var file = AutopilotFile.read(Disk.real(), RESOURCES.resolve("00a95e71"));

        assertThat(file.knownPeerUrls()).contains(PEER_URL);
        assertThat(file.members())
                .flatMap(Member::peerUrls)
                .containsExactlyInAnyOrder(PEER_URL, "http://127.0.0.1:24403");
    }

    @ParameterizedTest
    @FieldSource("WITH_HISTORY")
    void releasedHistoryFilesAreRead(String fixtures) throws Exception {
        var memberDir = unzipDataDir(fixtures);

        var history = ClusterHistory.read(Disk.real(), memberDir);
        var peerUrl = fixtures.equals("9916b65f/") ? "http://127.0.0.1:26371" : PEER_URL;
        assertThat(history.hasMember("default", List.of(peerUrl))).isTrue();
        assertThat(history.tokenHashes()).containsExactly(ClusterHistory.tokenHash("etcd-cluster"));
        // Without the file, the floor is the index of the snapshot.
        assertThat(new WalHistoryFile(Disk.real(), memberDir, 22, () -> 0).floorAtStart())
                .isEqualTo(0);
    }

    @Test
    void releasedClusterCaFileIsRead() throws Exception {
        var file = RESOURCES.resolve("257a48b1/cluster.pem");

        assertThat(ClusterCaFile.read(file).activeId()).isEqualTo("7bc8b554");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3d4bf894/", "cf4599a7/"})
    void releasedRecoveryThatWasInterruptedIsCompleted(String fixtures) throws Exception {
        var files = new RecoveryFiles(unzipDataDir(fixtures + "recovering/"));

        try (var member = start(directory)) {
            member.awaitServing(30_000);
            assertThat(ceteractl(endpoints(member), "--command-timeout=30s", "get", "owner", "--write-out=json"))
                    .contains("\"revision\":1000000002,", "\"count\":1");
        }
        assertThat(files.readFailure()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"3d4bf894, 2026-12-31T12:54:53.928288160Z", "cf4599a7, 2027-01-02T05:52:40.551911341Z"})
    void releasedRequestAndResponseOfARecoveryAreRead(String commit, Instant time) throws Exception {
        var released = RESOURCES.resolve(commit);
        var request = new RecoveryFiles.Request(time, true, 1_000_000_000);
        var files = new RecoveryFiles(directory);
        Files.copy(released.resolve("recovery-response"), directory.resolve("recovery-response"));
        // A request is valid only with the inode and the creation time of its own file.
        var file = Files.createFile(directory.resolve("recovery-request"));
        var created = (FileTime) Files.getAttribute(file, "creationTime");
        var identity = "fileIdentity=" + Files.getAttribute(file, "unix:ino") + "/" + created.toMillis();
        Files.writeString(
                file, Files.readString(released.resolve("recovery-request")).replaceFirst("fileIdentity=.*", identity));
        Files.setLastModifiedTime(file, created);

        assertThat(files.readRequest(request.time())).isEqualTo(request);
        var response = Objects.requireNonNull(files.takeResponse(request));
        assertThat(response.plan()).contains("becomes the only member");
    }

    @Test
    void releasedResultAndSettingsOfARecoveryAreRead() throws Exception {
        // A result that cannot be read counts as a failure.
        assertThat(new RecoveryFiles(RESOURCES.resolve("cf4599a7")).readFailure())
                .isEmpty();
        assertThat(new RecoveryFiles(RESOURCES.resolve("3d4bf894")).readSettings())
                .isEqualTo(new RecoveryFiles.Settings("/wal", "/etc/cluster.pem", "", ""));
    }

    @Test
    void releasedListOfFormerMembersIsRead() throws Exception {
        var members = new FormerMembers(Disk.real(), RESOURCES.resolve("738051a7"));

        members.onCall(0x727f8e6a0e54b9b4L, 0);
        members.onCall(1, 0);

        assertThat(members.recentCallers(0)).containsExactly(0x727f8e6a0e54b9b4L);
    }

    /// A member deletes the marker that it has recognized once it serves again.
    @Test
    void releasedRemovalMarkerIsRecognized() throws Exception {
        var marker = Files.copy(
                RESOURCES.resolve("738051a7/removed"), unzipDataDir("738051a7/").resolve("removed"));
        assertThat(marker).hasFileName(RemovalHandler.MARKER_FILE);

        assertContents(directory, "738051a7/", "data-dir.txt");

        assertThat(marker).doesNotExist();
    }

    /// The marker stays until the member has a log that counts, here as the only voter.
    @Test
    void releasedNewLogIsRecognized() throws Exception {
        var marker = unzipDataDir("9916b65f/new-log/").resolve("new-log");

        start(directory).close();
        assertThat(marker).exists();

        try (var member = start(directory, "--force-new-cluster")) {
            member.awaitServing(30_000);
            assertThat(ceteractl(endpoints(member), "--command-timeout=30s", "member", "list"))
                    .startsWith("1156fe9175e39b97, started, ")
                    .hasLineCount(1);
        }
        assertThat(marker).doesNotExist();
    }

    @Test
    void releasedLostLogIsRecognized() throws Exception {
        var marker = unzipDataDir("9916b65f/lost-log/").resolve("lost-log");

        try (var member = start(directory)) {
            Await.await(
                    "the member reports that it abstains",
                    Duration.ofSeconds(30),
                    () -> get(member, "/health").contains("lost its data"));
        }

        assertThat(marker).exists();
    }

    /// The verdict outlasts a start, and ends with a recovery.
    @Test
    void releasedVerdictOfDivergenceHoldsAndItsDataCanBeRead() throws Exception {
        var marker = unzipDataDir("9916b65f/diverged/").resolve("diverged");

        start(directory).close();
        assertThat(ceteractl(11, "cluster", "doctor", "--data-dir=" + directory))
                .contains("member-diverged (m1)");

        var gates = "--feature-gates=ForceNewClusterBumpRevision=false";
        assertContents(directory, "9916b65f/", "backup.txt", "--force-new-cluster", gates);
        assertThat(marker).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({"3d4bf894/dropped-cas, 257a48b1/cluster.pem", "cf4599a7/dropped-cas, cf4599a7/cluster.pem"})
    void releasedListOfDroppedCasIsEnforced(String list, String outdatedFile) throws Exception {
        var dropped = Files.copy(RESOURCES.resolve(list), directory.resolve("dropped-cas"));

        assertThatThrownBy(() -> loadCas(RESOURCES.resolve(outdatedFile), dropped))
                .hasMessageContaining("dropped CA 7bc8b554");
    }

    @Test
    void releasedRecordOfARotationDropsTheOldCaAtItsEnd() throws Exception {
        var dropped = Files.copy(RESOURCES.resolve("cf4599a7/dropped-cas-rotating"), directory.resolve("dropped-cas"));
        var rotated = directory.resolve("cluster.pem");
        ClusterCaFile.create(
                rotated,
                ClusterCaFile.read(RESOURCES.resolve("cf4599a7/cluster.pem")).dropRetiring());

        loadCas(rotated, dropped);

        assertThatThrownBy(() -> loadCas(RESOURCES.resolve("257a48b1/cluster.pem"), dropped))
                .hasMessageContaining("dropped CA 7bc8b554");
    }

    private static void loadCas(Path file, Path dropped) throws Exception {
        var now = ClusterCaFile.read(file).firstExpiry().minusSeconds(60);
        var _ = new MemberCertificates(file, dropped, "a", List.of(), Duration.ofHours(1), () -> now);
    }

    /// Runs each `$` line of the transcript on a released data directory and backup.
    @Test
    void ceteractlPrintsItsReleasedOutput() throws Exception {
        unzipDataDir("6b7a59f8/");
        var backup = Files.createDirectory(directory.resolve("continuous"));
        unzip(Fixtures.open("6b7a59f8/continuous.zip"), backup);
        var released = ReleasedApi.section("ceteractl-output");
        var current = new ArrayList<String>();
        try (var member = start(directory)) {
            member.awaitServing(30_000);
            var endpoint = "127.0.0.1:" + member.clientAddresses().getFirst().getPort();
            for (var line : released) {
                if (line.startsWith("$ ")) {
                    var command = "--output-release=3.3 --user=root:root-password --command-timeout=30s --endpoints="
                            + endpoint + line.substring(1);
                    var output = ceteractl(Stream.of(command.split(" ", -1))
                            .map(argument -> argument.replace("BACKUP", backup.toString()))
                            .toArray(String[]::new));
                    current.add(line);
                    output.replace(endpoint, "ENDPOINT")
                            .replaceAll("(?i)(term\" ?: ?)\\d+", "$1TERM")
                            .lines()
                            .filter(text -> !text.isBlank())
                            .forEach(current::add);
                }
            }
        }
        ReleasedApi.assertUnchanged("ceteractl-output", current);
    }

    private static String release(String fixtures) {
        return fixtures.equals("441248d/") ? "3.3" : fixtures.contains("/3.") ? fixtures.split("/", -1)[1] : "3.7";
    }

    private static List<String> expected(String fixtures, String name) throws IOException {
        // RoleGet lists the implicit permission of root only from release 3.6.
        boolean listsRootPermission = !fixtures.endsWith("/3.4/") && !fixtures.endsWith("/3.5/");
        return Fixtures.read((fixtures.equals("441248d/") ? fixtures : "6b7a59f8/") + name).stream()
                .map(line -> line.startsWith("role root:") && !listsRootPermission ? "role root: []" : line)
                .toList();
    }

    private static List<String> logOfOpeningTheIndex(Path memberDir) throws IOException {
        var log = new ArrayList<String>();
        try (var backend = Backend.open(Disk.real(), memberDir.resolve("snap/db"))) {
            Store.restore(backend, StoreLimits.DEFAULTS, new IndexSettings(memberDir.resolve("index"), log::add))
                    .store()
                    .close();
        }
        return log;
    }

    /// Returns the directory `member`.
    private Path unzipDataDir(String fixtures) throws IOException {
        unzip(new GZIPInputStream(Fixtures.open(fixtures + "data-dir.zip.gz")), directory);
        return directory.resolve("member");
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

    private static String endpoints(Cetera member) {
        return "--endpoints=127.0.0.1:" + member.clientAddresses().getFirst().getPort();
    }

    /// Returns the body of the response, whatever its status.
    private static String get(Cetera member, String path) throws IOException, InterruptedException {
        var url = "http://127.0.0.1:" + member.clientAddresses().getFirst().getPort() + path;
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return http.send(HttpRequest.newBuilder(URI.create(url)).build(), BodyHandlers.ofString())
                    .body();
        }
    }

    private static String asRoot(Cetera member, String... arguments) {
        var flags = Stream.of(endpoints(member), "--user=root:root-password", "--command-timeout=30s");
        return ceteractl(Stream.concat(flags, Stream.of(arguments)).toArray(String[]::new));
    }

    private static String ceteractl(String... arguments) {
        return ceteractl(0, arguments);
    }

    private static String ceteractl(int expectedExitCode, String... arguments) {
        var output = new ByteArrayOutputStream();
        var out = new PrintStream(output, true, UTF_8);
        var variables = Map.of("ETCDCTL_DIAL_TIMEOUT", "30s");
        var terminal = new Terminal(
                InputStream.nullInputStream(), out, out, variables, Optional::empty, _ -> {}, () -> 80, () -> false);

        int exitCode = new Ctl(terminal).run(List.of(arguments));

        assertThat(exitCode).as("%s", output.toString(UTF_8)).isEqualTo(expectedExitCode);
        return output.toString(UTF_8);
    }

    /// Starts a member without a flag for the release, with the configuration that both of its names give it.
    private static Cetera start(Path data, String... furtherFlags) throws Exception {
        var flags = new ArrayList<>(List.of(
                "--data-dir=" + data,
                "--heartbeat-interval=20",
                "--election-timeout=200",
                "--listen-peer-urls=http://127.0.0.1:0",
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0"));
        flags.addAll(List.of(furtherFlags));
        var config = Config.ofFlags(flags.toArray(String[]::new));
        for (var name : List.of("cetera", "etcd")) {
            var run = (CommandLine.Outcome.Run) CommandLine.read(flags, Map.of(Product.PROGRAM_VARIABLE, name));
            assertThat(run.config()).isEqualTo(config);
        }
        return Cetera.start(config, cause -> System.err.println("the member stopped: " + cause));
    }

    private static void assertContents(Path data, String fixtures, String listing, String... flags) throws Exception {
        try (var member = start(data, flags)) {
            member.awaitServing(30_000);
            int port = member.clientAddresses().getFirst().getPort();
            assertThat(dump(port)).containsExactlyElementsOf(expected(fixtures, listing));
            try (var version =
                    URI.create("http://127.0.0.1:" + port + "/version").toURL().openStream()) {
                assertThat(version)
                        .asString(UTF_8)
                        .contains("\"etcdserver\":\"" + release(fixtures), "\"etcdcluster\":\"" + release(fixtures));
            }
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
