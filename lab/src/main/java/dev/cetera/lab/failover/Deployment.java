package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.failover.Scenario.Auth;
import dev.cetera.lab.failover.Scenario.Tokens;
import dev.cetera.lab.failover.Scenario.Variant;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// The members of a [Scenario], with their flags and users. The first member is the victim. Confined to one thread
/// until it has started.
final class Deployment implements AutoCloseable {
    /// The lifetime of tokens that are meant to expire.
    static final Duration SHORT_TOKEN_TTL = Duration.ofSeconds(8);

    /// The common name in the certificate of [ClusterTls#generateEc].
    private static final String CERTIFICATE_USER = "training";

    final FailoverCluster faults;
    final @Nullable ClusterTls tls;

    private final Program program;
    private final Scenario scenario;
    private final Cluster cluster;

    Deployment(Scenario scenario, Program program, Path directory) throws IOException {
        this.scenario = scenario;
        this.program = program;
        tls = scenario.auth() == Auth.CERTIFICATES ? ClusterTls.generateEc(directory) : null;
        faults = new FailoverCluster(directory, scenario.voters(), flags(scenario, directory), tls);
        cluster = faults.cluster();
    }

    static Program etcd() {
        return Program.etcd("3.7");
    }

    private static List<String> flags(Scenario scenario, Path directory) throws IOException {
        long ttl = scenario.tokens() == Tokens.EXPIRED ? SHORT_TOKEN_TTL.toSeconds() : 3600;
        var flags = new ArrayList<>(List.of(
                "--bcrypt-cost=4",
                "--auth-token-ttl=" + ttl,
                "--strict-reconfig-check=false",
                "--election-timeout=" + scenario.electionTimeout().toMillis()));
        if (scenario.auth() == Auth.JWT) {
            var secret = Files.writeString(
                    directory.resolve("jwt.key"), UUID.randomUUID().toString());
            flags.add("--auth-token=jwt,sign-method=HS256,priv-key=" + secret + ",ttl=" + ttl + "s");
        }
        return flags;
    }

    void start() throws IOException, InterruptedException {
        var server = program.withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.7"));
        var programs = new ArrayList<>(Collections.nCopies(scenario.voters(), server));
        if (scenario.variant() == Variant.GO_MEMBER) {
            programs.set(programs.size() - 1, etcd());
        }
        var _ = faults.start(programs);
        cluster.eventually(
                "the cluster version is 3.7",
                () -> victim().get("/version").body().contains("\"etcdcluster\":\"3.7"));
        placeLeader();
        if (scenario.variant() == Variant.LEARNER) {
            faults.addLearner(server);
        }
        if (scenario.auth() != Auth.NONE) {
            enableAuth();
        }
    }

    private void enableAuth() {
        var user = Driver.Settings.USER;
        try (var client = CeteraDriver.connect(new Driver.Settings(List.of(victim().endpoint()), false, false, tls))) {
            var auth = client.auth().within(Cluster.WAIT_TIMEOUT);
            auth.addRole("root");
            for (var name : List.of(user, CERTIFICATE_USER)) {
                auth.addUser(name, Driver.Settings.PASSWORD);
                auth.grantRole(name, "root");
            }
            auth.enable();
        }
        cluster.members()
                .forEach(member -> cluster.connection(member)
                        .setMaintenanceUser(cluster.connection(victim()), user, Driver.Settings.PASSWORD));
    }

    /// Gives the victim the role that the fault names.
    void placeLeader() {
        cluster.moveLeader(scenario.fault().hitsLeader() ? victim() : lastVoter());
    }

    Member victim() {
        return cluster.member(0);
    }

    Member lastVoter() {
        return cluster.member(scenario.voters() - 1);
    }

    boolean isVoter(Member member) {
        return cluster.members().indexOf(member) < scenario.voters();
    }

    /// Returns the members whose endpoints clients may have, with a learner last.
    List<Member> clientMembers() {
        return scenario.fault() == MemberFault.LEADER_HOST_LOST ? cluster.membersExcept(victim()) : cluster.members();
    }

    Driver.Settings settings(List<String> endpoints, boolean requireLeader) {
        return new Driver.Settings(endpoints, requireLeader, scenario.auth().usesTokens(), tls);
    }

    @Override
    public void close() throws IOException {
        faults.close();
        for (var member : cluster.members()) {
            Directories.delete(member.dataDir());
        }
    }
}
