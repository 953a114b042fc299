package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.DefragmentResponse;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.HashResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.auth.Authorization;
import dev.cetera.disk.DiskFullException;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Answer;
import dev.cetera.node.LongWork;
import dev.cetera.node.SnapshotSource;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.snapshot.BackendImage;
import dev.cetera.raft.Status;

/// What operators ask of a member: its state, its file, its alarms. Shared: it has no state.
final class Maintenance {
    private static final Log LOG = Log.of("etcdserver/api/v3rpc");

    private final Engine engine;
    private final Requests requests;
    private final LongWork keyHashes;
    private final LongWork writing;

    /// @param keyHashes for hashes of all keys
    /// @param writing   for what writes to the backend file, and so may have to wait for the end of a
    ///     defragmentation
    Maintenance(Engine engine, Requests requests, LongWork keyHashes, LongWork writing) {
        this.engine = engine;
        this.requests = requests;
        this.keyHashes = keyHashes;
        this.writing = writing;
    }

    void alarm(Door door, AlarmRequest request, Answer<AlarmResponse> answer) {
        if (raisesNothing(request)) {
            requests.enter(door, Authorization::root, answer, _ -> answer.done(AlarmResponse.getDefaultInstance()));
            return;
        }
        requests.propose(door, InternalRaftRequest.newBuilder().setAlarm(request), AlarmResponse.class, answer);
    }

    /// No alarm, of nobody. It encodes to nothing, and members of etcd would store it under that: their file takes
    /// no empty key, so the entry would end them, and again at each start.
    private static boolean raisesNothing(AlarmRequest request) {
        return request.getAction() == AlarmAction.ACTIVATE
                && request.getAlarm() == AlarmType.NONE
                && request.getMemberID() == 0;
    }

    void status(Answer<StatusResponse> answer) {
        Status status = engine.status();
        var backend = engine.machine().backend();
        var response = StatusResponse.newBuilder()
                .setDbSize(backend.size())
                .setDbSizeInUse(backend.sizeInUse())
                .setLeader(status.leader())
                .setRaftIndex(engine.appliedIndex())
                .setRaftAppliedIndex(engine.appliedIndex())
                .setRaftTerm(status.term());
        if (status.leader() == 0) {
            response.addErrors(Refusal.NO_LEADER.text());
        }
        for (var alarm : engine.machine().alarms().list()) {
            response.addErrors(
                    "memberID:" + Long.toUnsignedString(alarm.getMemberID()) + " alarm:" + alarm.getAlarm() + " ");
        }
        answer.done(response.build());
    }

    void defragment(Answer<DefragmentResponse> answer) {
        write("defragment the storage backend", answer, () -> {
            long began = engine.time().nanos();
            engine.machine().backend().defragment();
            engine.meters().defragmented(engine.time().nanos() - began);
            answer.done(DefragmentResponse.getDefaultInstance());
        });
    }

    void hash(Answer<HashResponse> answer) {
        write("hash the storage backend", answer, () -> {
            long began = engine.time().nanos();
            int hash = engine.machine().backend().hash();
            engine.meters().hashed(engine.time().nanos() - began);
            answer.done(HashResponse.newBuilder().setHash(hash).build());
        });
    }

    void hashKv(long revision, Answer<HashKVResponse> answer) {
        // Whoever asks for the hash of now learns only from the header when that was.
        boolean current = revision <= 0;
        keyHashes.later(answer, () -> {
            long began = engine.time().nanos();
            var hash = engine.machine().store().hashKv(revision);
            engine.meters().hashedKeys(engine.time().nanos() - began);
            switch (hash) {
                case Outcome.Done<KvHash>(var found) ->
                    answer.done(HashKVResponse.newBuilder()
                            .setHeader(ResponseHeader.newBuilder().setRevision(current ? found.revision() : 0))
                            .setHash(found.hash())
                            .setCompactRevision(found.compactRevision())
                            .build());
                case Outcome.Refused<KvHash>(var why) -> answer.refused(why);
            }
        });
    }

    void snapshot(Answer<SnapshotSource> answer) {
        write("take a snapshot of the storage backend", answer, () -> {
            engine.machine().backend().commit();
            answer.done(new BackendImage(engine.machine().backend().snapshot(), _ -> {}, engine::fail));
        });
    }

    /// Where there is no room for it, only the client is told: the file is as it was before, and in use.
    private void write(String what, Answer<?> answer, LongWork.Job job) {
        writing.later(answer, () -> {
            try {
                job.run();
            } catch (DiskFullException full) {
                if (!engine.machine().backend().isWritable()) {
                    throw full;
                }
                LOG.error("failed to " + what + " (" + full.getMessage() + ")");
                answer.refused(Refusal.NO_SPACE);
            }
        });
    }
}
