package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.cetera.client.Client;
import dev.cetera.client.GetOption;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.ctl.backup.RestorePoint;
import dev.cetera.ctl.backup.archive.ArchiveCatalog;
import dev.cetera.ctl.backup.archive.ObjectCache;
import dev.cetera.ctl.backup.store.Decryption;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.past.Meter;
import dev.cetera.ctl.past.StoredHistory;
import dev.cetera.ctl.print.RangeEnds;
import dev.cetera.disk.Disk;
import dev.cetera.lab.cluster.AgeKeyFile;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Minio;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Seeds;
import dev.cetera.testkit.TestScope;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Encrypted backups in a real MinIO. `-Dcetera.backup.faults=N` lengthens the random test, and repeats it on Go
/// etcd.
@Tag("interop")
@Tag("release")
class S3BackupInteropTest {
    private static final String BACKUP = Minio.BUCKET + "/cluster";
    private static final int FIXED_FAULTS = 4;
    private static final int FAULTS = Integer.getInteger("cetera.backup.faults", FIXED_FAULTS);

    /// Long enough for a standby that was superseded twice.
    private static final Duration TAKEOVER_TIMEOUT = Duration.ofMinutes(3);

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// A member, MinIO and a key, all running.
    private final class Fixture {
        final Path dir = scope.directory();
        final Minio minio = scope.closing(new Minio(dir)).start();
        final AgeKeyFile key = AgeKeyFile.create(dir.resolve("key.txt"));
        final Member member = scope.closing(Member.create(dir, "source"));
        final Client client;

        Fixture(Program program) throws IOException, InterruptedException {
            client = client(member.start(program));
        }

        BackupProcess startRecorder(String spool, String... flags) throws IOException {
            var command = BackupProcess.command(BACKUP, List.of(member), flags);
            command.command().addAll(List.of("--encrypt-to=" + key.recipient(), "--spool-dir=" + spool));
            var source = "--from=" + BACKUP + " --identity=" + key.file();
            return scope.closing(new BackupProcess(dir, command, minio.environment(), source));
        }

        Result ceteractl(String arguments) {
            return new CommandLines(member.endpoint(), dir).ceteractl(minio.environment(), Line.of(arguments));
        }

        ObjectStore store() throws IOException {
            return scope.closing(ObjectStore.forLocation(BACKUP, minio.environment()));
        }

        long revision() {
            return client.kv().get("any").header().revision();
        }
    }

    private Client client(Member member) {
        return scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect());
    }

    private static Program program(String name) {
        return Program.underTest(name).withFlags("--heartbeat-interval=20", "--election-timeout=200");
    }

    static List<String> servers() {
        return FAULTS > FIXED_FAULTS ? List.of("cetera", "etcd-3.7") : List.of("cetera");
    }

    @ParameterizedTest
    @MethodSource("servers")
    void everyRevisionRestoresAfterRandomRecorderAndS3Crashes(String name) throws Exception {
        var fixture = new Fixture(program(name));
        var random = new Random(Seeds.of(1)[0] + name.length());
        String[] flags = {"--snapshot-interval=4s", "--hash-interval=3s"};
        var recorders = new ArrayList<>(List.of(fixture.startRecorder("spool-0", flags)));
        recorders.getFirst().awaitRestorable(1, 1);
        recorders.add(fixture.startRecorder("spool-1", flags));
        var spools = new ArrayList<>(List.of("spool-0", "spool-1"));
        for (int fault = 0; fault < FAULTS; fault++) {
            for (int i = random.nextInt(150); i >= 0; i--) {
                write(fixture.client, random);
            }
            // The first ones restart the active recorder, with the store down and up.
            // A lost spool leads to a takeover, which takes 15 s.
            int faultKind = fault < FIXED_FAULTS ? fault % 2 * 3 : random.nextInt(8);
            int recorderIndex = fault < FIXED_FAULTS ? 0 : random.nextInt(2);
            if (faultKind >= 3) {
                recorders.get(recorderIndex).close();
                spools.set(recorderIndex, faultKind == 7 ? "spool-after-" + fault : spools.get(recorderIndex));
                recorders.set(recorderIndex, fixture.startRecorder(spools.get(recorderIndex), flags));
            } else if (fixture.minio.isRunning()) {
                fixture.minio.close();
            } else {
                fixture.minio.start();
            }
            restartExited(fixture, recorders, spools, flags);
        }
        if (!fixture.minio.isRunning()) {
            fixture.minio.start();
        }
        long lastRevision = fixture.revision();
        Await.await("the backup has revision " + lastRevision + "; see " + fixture.dir, TAKEOVER_TIMEOUT, () -> {
            restartExited(fixture, recorders, spools, flags);
            return recorders.getFirst().runOk("list").contains(", 1, " + lastRevision + ", ");
        });
        recorders.forEach(BackupProcess::close);

        var backup = recorders.getFirst();
        assertThat(backup.runOk("list").lines()).hasSize(1);
        assertThat(backup.runOk("verify")).contains("chain 1: ok");
        assertEveryRevisionIsExact(fixture, lastRevision);
        assertThat(fixture.ceteractl("space --from=" + BACKUP + " --identity=" + fixture.key.file())
                        .out())
                .startsWith("Revision " + lastRevision + ",");
        assertAllObjectsEncrypted(fixture.store());
        long targetRevision = 2 + random.nextLong(lastRevision - 1);
        var restored = scope.closing(Member.create(fixture.dir, "restored"));
        backup.restore(List.of(restored), "--to-revision=" + targetRevision);
        assertThat(client(restored.start(program(name)))
                        .kv()
                        .get(KeyRange.prefix(""))
                        .kvs())
                .isEqualTo(keysAt(fixture.client, targetRevision));
        System.out.println(
                name + ": " + FAULTS + " faults; " + backup.runOk("list").strip());
    }

    /// Acts as the supervisor. A recorder exits if it starts without a spool while the store is down.
    private static void restartExited(
            Fixture fixture, List<BackupProcess> recorders, List<String> spools, String... flags) throws IOException {
        for (int i = 0; i < recorders.size(); i++) {
            if (!recorders.get(i).isAlive() && fixture.minio.isRunning()) {
                assertThat(recorders.get(i).log()).contains("Error: " + BACKUP);
                recorders.set(i, fixture.startRecorder(spools.get(i), flags));
            }
        }
    }

    private static void write(Client client, Random random) throws InterruptedException {
        var key = "secret-key/" + random.nextInt(40);
        var value = "secret-value-" + random.nextInt();
        switch (random.nextInt(10)) {
            case 0 -> client.kv().delete(KeyRange.prefix(key));
            case 1, 2 -> client.kv().commit(Txn.of(Op.put(key + "/a", value), Op.delete(Key.of(key))));
            default -> client.kv().put(key, value);
        }
        Thread.sleep(20);
    }

    private static List<KeyValue> keysAt(Client client, long revision) {
        return client.kv()
                .get(KeyRange.prefix(""), GetOption.DEFAULTS.withRevision(revision))
                .kvs();
    }

    /// Replays each revision as `revert` does, and compares it with the member's own history.
    private static void assertEveryRevisionIsExact(Fixture fixture, long lastRevision) throws IOException {
        var store = fixture.store();
        var chains = ArchiveCatalog.read(store).restorable();
        try (var cache = new ObjectCache(
                Disk.real(), store, Decryption.ofIdentityFiles(List.of(fixture.key.file())), fixture.dir)) {
            for (long revision = 1; revision <= lastRevision; revision++) {
                var keys = new ArrayList<KeyValue>();
                var warnings = new ArrayList<String>();
                var point = RestorePoint.atRevision(chains, revision);
                try (var history = StoredHistory.ofBackup(cache, point, Meter.NONE, warnings::add)) {
                    history.forEachKey(
                            RangeEnds.NO_END,
                            RangeEnds.NO_END,
                            fixture.dir,
                            keyValue -> keys.add(new KeyValue(
                                    Key.of(keyValue.getKey().toByteArray()),
                                    Value.of(keyValue.getValue().toByteArray()),
                                    keyValue.getCreateRevision(),
                                    keyValue.getModRevision(),
                                    keyValue.getVersion(),
                                    keyValue.getLease())));
                }
                assertThat(keys).as("revision %d", revision).isEqualTo(keysAt(fixture.client, revision));
                assertThat(warnings).isEmpty();
            }
        }
    }

    /// The log is compressed, so a search alone would not find unencrypted keys in it.
    private static void assertAllObjectsEncrypted(ObjectStore store) throws IOException {
        for (var name : store.list("", "backup.format")) {
            try (var in = store.read(name)) {
                var text = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
                assertThat(text.contains("secret-")).as(name).isFalse();
                assertThat(text.indexOf("age-encryption.org/v1\n"))
                        .as(name)
                        .isEqualTo(name.startsWith("log-") ? 220 : 0);
            }
        }
    }

    @Test
    void standbyRecorderTakesOverAndRecoversFromAFullSpool() throws Exception {
        var fixture = new Fixture(program("cetera"));
        var first = fixture.startRecorder("first");
        first.awaitRestorable(1, 1);
        var second = fixture.startRecorder("second", "--spool-limit=1048576");
        second.awaitLog("standing by");
        first.close();
        fixture.client.kv().put("key", "1");
        second.awaitRestorable(1, 2);

        fixture.minio.close();
        var random = new Random(1);
        var value = new byte[600_000];
        for (int i = 0; i < 3; i++) {
            random.nextBytes(value);
            fixture.client.kv().put(Key.of("large"), Value.of(value));
        }
        second.awaitLog("the spool is full");
        fixture.client.kv().put("key", "2");
        fixture.minio.start();
        second.awaitRestorable(1, fixture.revision());

        assertThat(second.terminate()).as(second.log()).isZero();
        var third = fixture.startRecorder("third");
        third.awaitLog("recording chain 1");
        assertThat(third.log()).doesNotContain("standing by");
        assertThat(fixture.ceteractl("backup revert --yes --prefix=key --to-revision=2 --from=" + BACKUP
                                + " --identity=" + fixture.key.file())
                        .out())
                .endsWith("Reverted 1 key.\n");
    }

    @Test
    void multipartSnapshotRestoresWithCeteractlOrAgeAndEtcdutl() throws Exception {
        var fixture = new Fixture(program("etcd-3.7"));
        for (int i = 0; i < 9; i++) {
            fixture.client.kv().put("secret-key/" + i, "v".repeat(1_000_000));
        }
        var url = BACKUP + "/one.db.age";
        var otherKey = AgeKeyFile.create(fixture.dir.resolve("other.txt"));
        assertThat(fixture.ceteractl("snapshot save " + url + " --encrypt-to=" + fixture.key.recipient())
                        .out())
                .startsWith("Snapshot saved at " + url);
        var identity = " --identity=" + fixture.key.file();
        assertThat(fixture.ceteractl("snapshot status " + url + identity).out()).contains(", 10, ");
        assertThat(fixture.ceteractl("space --from=" + url + identity).out()).contains("9.0 MB in 9 keys");
        assertThat(fixture.ceteractl("space --from=" + url + "x").err())
                .contains("holds no backup, and is no snapshot");
        var restore = "snapshot restore " + url + " --data-dir=" + fixture.dir.resolve("data");
        assertThat(fixture.ceteractl(restore + " --identity=" + otherKey.file()).err())
                .isEqualTo("Error: wrong key: no identity in " + otherKey.file() + " decrypts one.db.age\n");
        assertThat(fixture.ceteractl(restore + identity).code()).isZero();
        assertThat(fixture.ceteractl("snapshot status " + url + "x").err()).contains(url + "x: no such file");

        var file = fixture.dir.resolve("one.db.age");
        try (var in = fixture.store().read("one.db.age")) {
            Files.copy(in, file);
        }
        var tools = new CommandLines("", fixture.dir);
        var decrypted = fixture.dir.resolve("one.db");
        var age = List.of(ReferencePrograms.path("age", "age").toString());
        assertThat(tools.runProcess(
                                age, Map.of(), Line.of("-d -i " + fixture.key.file() + " -o " + decrypted + " " + file))
                        .code())
                .isZero();
        var etcdutl = List.of(ReferencePrograms.path("etcdctl-3.7", "etcdutl").toString());
        var line = Line.of("snapshot restore " + decrypted + " --data-dir=" + fixture.dir.resolve("go"));
        assertThat(tools.runProcess(etcdutl, Map.of(), line).code()).isZero();
    }

    /// The SDK reads a web identity from the process's own environment. One mock plays both STS and the store.
    @Test
    void aWebIdentityIsExchangedForTheCredentialsOfTheStore() throws Exception {
        var requests = new CopyOnWriteArrayList<String>();
        var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", exchange -> {
            try (exchange) {
                var headers = exchange.getRequestHeaders();
                requests.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8) + " "
                        + headers.getFirst("Authorization") + " " + headers.getFirst("X-Amz-Security-Token"));
                boolean isSts = exchange.getRequestMethod().equals("POST");
                var body = isSts ? """
                        <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                        <AccessKeyId>issued-key</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
                        <SessionToken>issued-session</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
                        </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
                        """ : "<Error><Code>NoSuchKey</Code></Error>";
                exchange.sendResponseHeaders(isSts ? 200 : 404, 0);
                exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            }
        });
        server.start();
        scope.closing(() -> server.stop(0));
        var url = "http://127.0.0.1:" + server.getAddress().getPort();
        var dir = scope.directory();
        var command = new ProcessBuilder(
                Program.repository().resolve("bin/ceteractl").toString(),
                "snapshot",
                "status",
                "s3://bucket/absent.db");
        command.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
        var environment = Map.of(
                "AWS_ENDPOINT_URL",
                url,
                "AWS_ENDPOINT_URL_STS",
                url,
                "AWS_REGION",
                "us-east-1",
                "AWS_ROLE_ARN",
                "arn:aws:iam::000000000000:role/backup",
                "AWS_WEB_IDENTITY_TOKEN_FILE",
                Files.writeString(dir.resolve("token"), "the-identity").toString(),
                "AWS_EC2_METADATA_DISABLED",
                "true");

        var process = scope.closing(new BackupProcess(dir, command, environment, ""));

        assertThat(process.awaitExit()).isNotZero();
        assertThat(requests).as(process.log()).hasSizeGreaterThan(1);
        assertThat(requests.getFirst()).contains("AssumeRoleWithWebIdentity", "WebIdentityToken=the-identity");
        assertThat(requests.getLast()).contains("Credential=issued-key/").endsWith("issued-session");
    }

    @Test
    void s3UploadErrorsAreReportedAndArmoredAgeFilesAreRead() throws Exception {
        var fixture = new Fixture(program("cetera"));
        for (int i = 0; i < 3; i++) {
            fixture.client.kv().put("key/" + i, "v".repeat(1_000_000));
        }
        var cli = new CommandLines(fixture.member.endpoint(), fixture.dir);
        var wrongSecret = new HashMap<>(fixture.minio.environment());
        wrongSecret.put("AWS_SECRET_ACCESS_KEY", "wrong");
        assertThat(cli.ceteractl(wrongSecret, Line.of("snapshot save " + BACKUP + "/a.db"))
                        .err())
                .contains("(403 SignatureDoesNotMatch)");
        assertThat(fixture.ceteractl("snapshot save s3://missing/a.db").err()).contains("(404 NoSuchBucket)");

        var binary = fixture.dir.resolve("binary.age");
        var recipients =
                AgeKeyFile.create(fixture.dir.resolve("other.txt")).recipient() + "\n" + fixture.key.recipient();
        assertThat(cli.ceteractl(Line.of("snapshot save " + binary + " --encrypt-to=" + recipients))
                        .code())
                .isZero();
        var age = List.of(ReferencePrograms.path("age", "age").toString());
        var tools = new CommandLines("", fixture.dir);
        var decrypted = fixture.dir.resolve("plain.db");
        var armored = fixture.dir.resolve("armored.age");
        tools.runProcess(age, Map.of(), Line.of("-d -i " + fixture.key.file() + " -o " + decrypted + " " + binary));
        tools.runProcess(
                age, Map.of(), Line.of("-a -r " + fixture.key.recipient() + " -o " + armored + " " + decrypted));
        var postQuantumKey = fixture.dir.resolve("quantum.txt");
        tools.runProcess(
                List.of(ReferencePrograms.path("age", "age-keygen").toString()),
                Map.of(),
                Line.of("-pq -o " + postQuantumKey));
        var identities = (Files.readString(postQuantumKey) + Files.readString(fixture.key.file()))
                .getBytes(StandardCharsets.UTF_8);
        var status = "snapshot status " + armored + " --identity=";
        assertThat(cli.ceteractl(Map.of(), Line.of(status + "-"), new ByteArrayInputStream(identities))
                        .out())
                .contains(", 4, ")
                .isEqualTo(
                        cli.ceteractl(Line.of("snapshot status " + decrypted)).out());
        assertThat(cli.ceteractl(Line.of(status + postQuantumKey)).err()).contains("has no X25519 key");
    }

    @Test
    void awsSsoProfileFailsWithAnExplanation() throws Exception {
        var dir = scope.directory();
        var config = Files.writeString(dir.resolve("config"), """
                [profile dev]
                sso_session = s
                sso_account_id = 1
                sso_role_name = r
                [sso-session s]
                sso_start_url = http://127.0.0.1:1
                sso_region = us-east-1
                """);
        var command = new ProcessBuilder(
                Program.repository().resolve("bin/ceteractl").toString(), "backup", "list", "--from=" + BACKUP);
        command.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
        var environment = Map.of(
                "AWS_CONFIG_FILE", config.toString(),
                "AWS_PROFILE", "dev",
                "AWS_ENDPOINT_URL", "http://127.0.0.1:1",
                "AWS_EC2_METADATA_DISABLED", "true");
        var process = scope.closing(new BackupProcess(dir, command, environment, ""));

        assertThat(process.awaitExit()).isNotZero();
        assertThat(process.log()).contains("single sign-on", "export-credentials");
    }
}
