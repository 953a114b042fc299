package dev.cetera.lab.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;

/// A cluster and a fault. Immutable.
record Scenario(int voters, Variant variant, Auth auth, Tokens tokens, MemberFault fault, Length length) {
    enum Variant {
        PLAIN,
        LEARNER,
        /// The last voter runs etcd. It leads unless the fault hits the leader.
        GO_MEMBER,
        LONG_ELECTION;

        @Override
        public String toString() {
            return Labels.of(this);
        }
    }

    enum Auth {
        NONE,
        SIMPLE,
        JWT,
        CERTIFICATES;

        boolean usesTokens() {
            return this == SIMPLE || this == JWT;
        }

        @Override
        public String toString() {
            return Labels.of(this);
        }
    }

    /// The state, when the fault starts, of the tokens that opened the streams.
    enum Tokens {
        VALID,
        EXPIRED;

        @Override
        public String toString() {
            return Labels.of(this);
        }
    }

    enum Length {
        /// Below the election timeout.
        BRIEF,
        /// Above the longest randomized election timeout, and below the request timeout.
        MEDIUM,
        /// Above the request timeout and the TTL of the held locks.
        LONG;

        @Override
        public String toString() {
            return Labels.of(this);
        }
    }

    boolean isValid() {
        boolean needsPeer = fault.needsPeer() || variant == Variant.GO_MEMBER;
        return voters >= (needsPeer ? 2 : 1) && (tokens == Tokens.VALID || auth.usesTokens());
    }

    /// Returns the value of each dimension.
    List<Object> values() {
        return List.of(voters, variant, auth, tokens, fault, length);
    }

    /// Returns every route that the scenario supports.
    List<Route> routes() {
        return Route.ALL.stream().filter(this::supports).toList();
    }

    /// Returns a few routes that have each client and each path. Scenarios differ in how they pair these.
    @SuppressWarnings("EnumOrdinal") // any consecutive numbering would do
    List<Route> coveringRoutes() {
        var candidates = new ArrayList<>(routes());
        candidates.sort(Comparator.comparingInt(route -> Math.floorMod(
                route.client().ordinal() - route.path().ordinal() - fault.ordinal() - 2 * auth.ordinal(),
                Route.ClientKind.values().length)));
        var covered = new HashSet<Object>();
        var chosen = new ArrayList<Route>();
        for (var route : candidates) {
            if (covered.addAll(List.of(route.client(), route.path()))) {
                chosen.add(route);
            }
        }
        return chosen;
    }

    private boolean supports(Route route) {
        // Neither the gateway nor a gRPC proxy passes a client's certificate on.
        if (auth == Auth.CERTIFICATES
                && (route.client() == Route.ClientKind.GATEWAY || route.path().isGrpcProxy())) {
            return false;
        }
        // etcd's proxy opens all watches with its first client's token, so it fails without a fault once that expires.
        if (tokens == Tokens.EXPIRED && route.path() == Route.PathKind.ETCD_PROXY) {
            return false;
        }
        return voters > 1 || route.path() != Route.PathKind.TWO_ENDPOINTS;
    }

    /// Returns whether `route` has a second application, which requires a leader. To save CPU time a third of the
    /// routes do, among them some of each client and each path. Scenarios differ in which third that is.
    @SuppressWarnings("EnumOrdinal") // any consecutive numbering would do
    boolean alsoRequiresLeader(Route route) {
        // etcd's proxy ignores the requirement, so without a quorum it is no baseline for a proxy that meets it.
        if (route.path() == Route.PathKind.CETERA_PROXY && (voters <= 2 || fault == MemberFault.QUORUM_LOST)) {
            return false;
        }
        return (route.client().ordinal() + route.path().ordinal() + fault.ordinal() + auth.ordinal()) % 3 == 0;
    }

    Duration electionTimeout() {
        return Duration.ofSeconds(variant == Variant.LONG_ELECTION ? 3 : 1);
    }

    /// Returns the time after which every member has noticed a silent leader.
    Duration detectionTime() {
        return electionTimeout().multipliedBy(2).plusMillis(500);
    }

    Duration faultDuration() {
        return switch (length) {
            case BRIEF -> electionTimeout().dividedBy(2);
            case MEDIUM -> detectionTime().plusMillis(1500);
            case LONG -> Duration.ofSeconds(26);
        };
    }

    Duration lockTtl() {
        return Duration.ofSeconds(variant == Variant.LONG_ELECTION ? 20 : 10);
    }

    /// Returns whether one member is cut off from a quorum for long enough to fill a [GainTable].
    boolean measuresGains() {
        return voters >= 3
                && length == Length.LONG
                && (fault == MemberFault.FOLLOWER_ISOLATED || fault == MemberFault.LEADER_ISOLATED);
    }

    /// Returns whether `route` has a [LateClient]. Where calls are balanced one by one, such a client blocks a lock
    /// with etcd too, depending on the balancer's choices.
    boolean hasLateClient(Route route) {
        return measuresGains()
                && (route.path() == Route.PathKind.ONE_ENDPOINT || route.path() == Route.PathKind.HAPROXY_TCP);
    }

    /// Returns the options that select this scenario.
    @Override
    public String toString() {
        return "--voters %s --variant %s --auth %s --tokens %s --fault %s --length %s"
                .formatted(voters, variant, auth, tokens, fault, length);
    }
}
