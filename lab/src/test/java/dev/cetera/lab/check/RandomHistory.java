package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.model.State;
import dev.cetera.mvcc.Outcome.Success;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;

/// Generates a valid history from a seed. Clients make calls, the model executes each at some point before it returns,
/// some responses are lost, leases expire on time, and watches receive all events.
final class RandomHistory {
    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1_000 * MILLISECOND;
    static final TimeTolerance TOLERANCE = new TimeTolerance(0.001, SECOND, List.of());

    /// The size of a history.
    ///
    /// @param lostOneIn one in this many responses is lost; 0 for none
    record Profile(int clients, int operations, int keys, int watches, int lostOneIn) {
        static final Profile SMALL = new Profile(4, 60, 4, 3, 8);
        static final Profile MEDIUM = new Profile(8, 300, 8, 5, 15);
        static final Profile LARGE = new Profile(20, 5_000, 30, 20, 50);
    }

    private record ScheduledTask(long dueNanos, int number, Runnable action) {}

    private static final int MEMBERS = 3;

    private final Profile profile;
    private final Random random;
    private final PriorityQueue<ScheduledTask> tasks = new PriorityQueue<>(
            Comparator.comparingLong(ScheduledTask::dueNanos).thenComparingInt(ScheduledTask::number));
    private final List<Operation> operations = new ArrayList<>();
    private final Map<Long, Long> deadlines = new HashMap<>();
    private final Map<Long, Long> ttls = new HashMap<>();
    /// The newest revision that each member has returned to any client.
    private final Map<String, Long> exposedRevisions = new HashMap<>();

    private final List<IdealWatcher> watchers = new ArrayList<>();
    private State state = State.EMPTY;
    private long now;
    private int callCount;
    private int taskCount;
    private boolean finished;

    private RandomHistory(Profile profile, long seed) {
        this.profile = profile;
        this.random = new Random(seed);
    }

    static History history(Profile profile, long seed) {
        return new RandomHistory(profile, seed).run();
    }

    private History run() {
        for (int client = 0; client < profile.clients(); client++) {
            scheduleNextCall(client);
        }
        for (int i = 0; i < profile.watches(); i++) {
            var idealWatcher = new IdealWatcher(i, random);
            watchers.add(idealWatcher);
            schedule(random.nextLong(500 * MILLISECOND), () -> pollWatcher(idealWatcher));
        }
        while (!tasks.isEmpty()) {
            var task = tasks.remove();
            now = task.dueNanos();
            task.action().run();
        }
        watchers.forEach(idealWatcher -> idealWatcher.finish(now + SECOND, state));
        operations.sort(Comparator.comparingLong(Operation::startNanos));
        var numbered = new ArrayList<Operation>();
        for (var operation : operations) {
            numbered.add(new Operation(
                    numbered.size(),
                    operation.client(),
                    operation.member(),
                    operation.request(),
                    operation.startNanos(),
                    operation.endNanos(),
                    operation.outcome()));
        }
        return new History(numbered, watchers.stream().map(IdealWatcher::watch).toList(), true, MEMBERS);
    }

    private void schedule(long delay, Runnable action) {
        tasks.add(new ScheduledTask(now + delay, taskCount++, action));
    }

    // Clients

    private void scheduleNextCall(int client) {
        schedule(random.nextLong(40 * MILLISECOND), () -> {
            if (callCount++ < profile.operations()) {
                call(client, randomRequest());
            } else {
                finished = true;
            }
        });
    }

    private void call(int client, Message request) {
        long calledAt = now;
        var member = "m" + random.nextInt(MEMBERS);
        boolean isLost = profile.lostOneIn() > 0 && random.nextInt(profile.lostOneIn()) == 0;
        if (isLost) {
            operations.add(new Operation(
                    0, client, member, request, calledAt, Operation.NEVER, new Outcome.Unknown("made up")));
            if (random.nextBoolean()) {
                schedule(random.nextLong(200 * MILLISECOND), () -> execute(member, request));
            }
            schedule(50 * MILLISECOND, () -> scheduleNextCall(client));
            return;
        }
        schedule(random.nextLong(20 * MILLISECOND), () -> {
            var outcome = execute(member, request);
            schedule(random.nextLong(20 * MILLISECOND), () -> {
                operations.add(new Operation(0, client, member, request, calledAt, now, outcome));
                scheduleNextCall(client);
            });
        });
    }

    private Outcome execute(String member, Message request) {
        var outcome = applyToModel(member, request);
        if (outcome instanceof Outcome.Succeeded(var response)) {
            exposedRevisions.merge(member, Requests.header(response).getRevision(), Math::max);
        }
        return outcome;
    }

    private Outcome applyToModel(String member, Message request) {
        return switch (request) {
            case LeaseKeepAliveRequest renewal -> new Outcome.Succeeded(renew(renewal.getID()));
            case LeaseTimeToLiveRequest query -> new Outcome.Succeeded(timeToLive(query));
            case HashKVRequest query -> hash(query.getRevision());
            case RangeRequest range
            when range.getSerializable() -> {
                long staleRevision =
                        Math.max(exposedRevisions.getOrDefault(member, 1L), state.revision() - random.nextInt(4));
                yield outcome(state.asOf(staleRevision).apply(request), staleRevision);
            }
            default -> {
                var step = state.apply(request);
                boolean succeeded = step.outcome() instanceof Success;
                state = step.after();
                if (succeeded && request instanceof LeaseGrantRequest grant) {
                    ttls.put(grant.getID(), grant.getTTL());
                    extendLease(grant.getID());
                }
                if (succeeded && request instanceof LeaseRevokeRequest revoke) {
                    deadlines.remove(revoke.getID());
                }
                yield outcome(step, state.revision());
            }
        };
    }

    private static Outcome outcome(State.Step step, long revision) {
        return switch (step.outcome()) {
            case dev.cetera.mvcc.Outcome.Refused(var error) -> new Outcome.Rejected(error.code(), error.text());
            case Success(LeaseGrantResponse granted) ->
                new Outcome.Succeeded(
                        granted.toBuilder().setHeader(header(revision)).build());
            case Success(LeaseRevokeResponse revoked) ->
                new Outcome.Succeeded(
                        revoked.toBuilder().setHeader(header(revision)).build());
            case Success(var response) -> {
                var field = response.getDescriptorForType().findFieldByName("header");
                yield new Outcome.Succeeded(response.toBuilder()
                        .setField(field, header(Requests.header(response).getRevision()))
                        .build());
            }
        };
    }

    static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(77)
                .setRaftTerm(2)
                .setRevision(revision)
                .build();
    }

    private Outcome hash(long revision) {
        if (revision > state.revision()) {
            return new Outcome.Rejected(Refusal.FUTURE_REVISION.code(), Refusal.FUTURE_REVISION.text());
        }
        var hash = state.hash(revision == 0 ? state.revision() : revision, state.compactRevision());
        return new Outcome.Succeeded(HashKVResponse.newBuilder()
                .setHeader(header(state.revision()))
                .setHash(hash == null ? 4711 : hash)
                .setCompactRevision(state.compactRevision())
                .build());
    }

    // Leases

    private LeaseKeepAliveResponse renew(long lease) {
        var response = LeaseKeepAliveResponse.newBuilder()
                .setHeader(header(state.revision()))
                .setID(lease);
        if (state.hasLease(lease)) {
            extendLease(lease);
            response.setTTL(ttls.getOrDefault(lease, 0L));
        }
        return response.build();
    }

    private LeaseTimeToLiveResponse timeToLive(LeaseTimeToLiveRequest query) {
        long lease = query.getID();
        var response = LeaseTimeToLiveResponse.newBuilder()
                .setHeader(header(state.revision()))
                .setID(lease);
        if (!state.hasLease(lease)) {
            return response.setTTL(-1).build();
        }
        if (query.getKeys()) {
            response.addAllKeys(state.attachedKeys(lease));
        }
        return response.setTTL((deadlines.getOrDefault(lease, now) - now) / SECOND)
                .setGrantedTTL(ttls.getOrDefault(lease, 0L))
                .build();
    }

    private void extendLease(long lease) {
        long deadline = now + ttls.getOrDefault(lease, 0L) * SECOND;
        deadlines.put(lease, deadline);
        schedule(deadline - now + random.nextLong(300 * MILLISECOND), () -> {
            if (deadlines.getOrDefault(lease, Long.MAX_VALUE) <= now && state.hasLease(lease)) {
                deadlines.remove(lease);
                state = state.endLease(lease);
            }
        });
    }

    // Requests

    private Message randomRequest() {
        return switch (random.nextInt(24)) {
            case 0, 1, 2, 3, 4, 5 -> put(key());
            case 6, 7 -> delete();
            case 8, 9, 10 -> txn(2);
            case 11, 12, 13, 14 -> range();
            case 15 -> range().toBuilder().clearRevision().setSerializable(true).build();
            case 16 ->
                random.nextInt(3) == 0
                        ? CompactionRequest.newBuilder()
                                .setRevision(Math.max(1, state.revision() - 20 + random.nextInt(22)))
                                .build()
                        : range();
            case 17, 18 ->
                LeaseGrantRequest.newBuilder().setID(lease()).setTTL(2).build();
            case 19 -> LeaseRevokeRequest.newBuilder().setID(lease()).build();
            case 20, 21 -> LeaseKeepAliveRequest.newBuilder().setID(lease()).build();
            case 22 ->
                LeaseTimeToLiveRequest.newBuilder().setID(lease()).setKeys(true).build();
            default -> HashKVRequest.newBuilder().build();
        };
    }

    private PutRequest put(ByteString key) {
        var put = PutRequest.newBuilder().setKey(key).setPrevKv(random.nextBoolean());
        if (random.nextInt(12) == 0) {
            put.setIgnoreValue(true);
        } else {
            put.setValue(
                    ByteString.copyFromUtf8("v" + (random.nextInt(6) == 0 ? random.nextInt(3) : 1_000 + callCount)));
        }
        if (random.nextInt(12) == 0) {
            put.setIgnoreLease(true);
        } else if (random.nextInt(3) == 0) {
            put.setLease(lease());
        }
        return put.build();
    }

    private DeleteRangeRequest delete() {
        var delete = DeleteRangeRequest.newBuilder().setKey(key()).setPrevKv(random.nextBoolean());
        if (random.nextInt(3) == 0) {
            delete.setRangeEnd(key());
        }
        return delete.build();
    }

    private RangeRequest range() {
        var range = RangeRequest.newBuilder().setKey(key());
        if (random.nextBoolean()) {
            range.setRangeEnd(random.nextBoolean() ? key() : ByteString.copyFrom(new byte[1]));
        }
        if (random.nextInt(4) == 0) {
            range.setRevision(Math.max(1, state.revision() + 1 - random.nextInt(15)));
        }
        if (random.nextInt(6) == 0) {
            range.setLimit(random.nextInt(3)).setKeysOnly(random.nextBoolean()).setCountOnly(random.nextBoolean());
        }
        return range.build();
    }

    private TxnRequest txn(int depth) {
        var txn = TxnRequest.newBuilder();
        if (random.nextBoolean()) {
            var compare =
                    Compare.newBuilder().setKey(key()).setResult(Compare.CompareResult.forNumber(random.nextInt(4)));
            switch (random.nextInt(4)) {
                case 0 -> compare.setTarget(Compare.CompareTarget.VERSION).setVersion(random.nextInt(3));
                case 1 ->
                    compare.setTarget(Compare.CompareTarget.MOD).setModRevision(state.revision() - random.nextInt(5));
                case 2 -> compare.setTarget(Compare.CompareTarget.LEASE).setLease(lease());
                default -> compare.setTarget(Compare.CompareTarget.CREATE).setRangeEnd(key());
            }
            txn.addCompare(compare);
        }
        int first = random.nextInt(profile.keys());
        for (int i = 0; i < random.nextInt(4); i++) {
            txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(key((first + depth * 3 + i) % profile.keys()))));
            if (random.nextBoolean()) {
                txn.addSuccess(RequestOp.newBuilder().setRequestRange(range()));
            }
        }
        if (random.nextBoolean()) {
            txn.addFailure(RequestOp.newBuilder().setRequestDeleteRange(delete()));
        }
        if (depth > 1 && random.nextInt(3) == 0) {
            txn.addFailure(RequestOp.newBuilder()
                    .setRequestTxn(TxnRequest.newBuilder()
                            .addFailure(RequestOp.newBuilder().setRequestRange(range()))
                            .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete()))));
        }
        var built = txn.build();
        return RequestValidity.validate(built) == null
                ? built
                : txn.clearSuccess().build();
    }

    private ByteString key() {
        return key(random.nextInt(profile.keys()));
    }

    static ByteString key(int number) {
        return ByteString.copyFromUtf8("k%03d".formatted(number));
    }

    private long lease() {
        return 1 + random.nextLong(6);
    }

    // Watches

    private void pollWatcher(IdealWatcher idealWatcher) {
        idealWatcher.poll(now, state, !finished);
        if (!finished) {
            schedule(1 + random.nextLong(120 * MILLISECOND), () -> pollWatcher(idealWatcher));
        }
    }
}
