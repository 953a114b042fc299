package dev.cetera.lab.cluster;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/// One client of [Writers]. Confined to its thread until that thread exits.
final class Writer {
    static final int COUNTERS = 3;

    /// The prefixes of all written keys, up to the first slash.
    static final List<String> PREFIXES = List.of("put", "counter", "done");

    private static final long UNKNOWN = 0;

    final int number;
    final CountDownLatch stopped = new CountDownLatch(1);
    private final List<RawConnection> members;
    private final WriteLog writeLog;
    private final Random random;
    private final Duration deadline;
    private int memberIndex;

    /// The revision of each put by sequence number, or [#UNKNOWN] if it was not acknowledged.
    private long[] putRevisions = new long[1 << 10];

    private int putCount;
    private final long[] ackedIncrements = new long[COUNTERS];
    private final long[] attemptedIncrements = new long[COUNTERS];

    Writer(int number, List<RawConnection> members, WriteLog writeLog, Random random, Duration deadline) {
        this.number = number;
        this.members = members;
        this.writeLog = writeLog;
        this.random = random;
        this.deadline = deadline;
        this.memberIndex = number % members.size();
    }

    static ByteString putKey(int writer, int sequence) {
        return ByteString.copyFromUtf8("put/" + writer + "/" + sequence);
    }

    static ByteString counterKey(int counter) {
        return ByteString.copyFromUtf8("counter/" + counter);
    }

    /// Returns the key that counts this writer's applied increments of the counter. It is written in the same
    /// transaction as the counter.
    static ByteString incrementsKey(int counter, int writer) {
        return ByteString.copyFromUtf8("done/" + counter + "/" + writer);
    }

    long ackedIncrements(int counter) {
        return ackedIncrements[counter];
    }

    long attemptedIncrements(int counter) {
        return attemptedIncrements[counter];
    }

    /// Performs one read, put or increment.
    void step() {
        RawConnection member = members.get(memberIndex);
        try {
            switch (random.nextInt(5)) {
                case 0 -> read(member);
                case 1 -> increment(member, random.nextInt(COUNTERS));
                default -> put(member);
            }
        } catch (StatusRuntimeException e) {
            Status status = e.getStatus();
            if (Writers.isTransient(e)) {
                // The description of an exceeded deadline differs on every call.
                boolean deadlineExceeded = status.getCode() == Status.Code.DEADLINE_EXCEEDED;
                writeLog.recordFailure(status.getCode() + (deadlineExceeded ? "" : " " + status.getDescription()));
            } else {
                writeLog.recordViolation("writer " + number + " got an unexpected error: " + status);
            }
            memberIndex = (memberIndex + 1) % members.size();
        }
    }

    private void read(RawConnection member) {
        long minRevision = writeLog.newestRevision();
        long readRevision = Writers.read(member, deadline, counterKey(0));
        if (readRevision < minRevision) {
            writeLog.recordViolation(
                    "writer " + number + " read at revision " + readRevision + ", expected at least " + minRevision);
        }
    }

    private void put(RawConnection member) {
        if (putCount == putRevisions.length) {
            putRevisions = Arrays.copyOf(putRevisions, putCount * 2);
        }
        int sequence = putCount++;
        putRevisions[sequence] = UNKNOWN;
        long sentNanos = System.nanoTime();
        long revision = member.kv(deadline)
                .put(PutRequest.newBuilder()
                        .setKey(putKey(number, sequence))
                        .setValue(value(sequence))
                        .build())
                .getHeader()
                .getRevision();
        putRevisions[sequence] = revision;
        writeLog.recordAck(sentNanos, System.nanoTime(), revision);
    }

    private static ByteString value(long value) {
        return ByteString.copyFromUtf8(Long.toString(value));
    }

    /// Increments a counter exactly once, even though an attempt without a response may be applied later. Each
    /// attempt compares the counter with the value that it read, and a counter never repeats a value. The next
    /// attempt writes the same increment count unless it finds that the previous one was applied.
    private void increment(RawConnection member, int counter) {
        ByteString counterKey = counterKey(counter);
        ByteString incrementsKey = incrementsKey(counter, number);
        TxnResponse snapshot = member.kv(deadline)
                .txn(TxnRequest.newBuilder()
                        .addSuccess(get(counterKey))
                        .addSuccess(get(incrementsKey))
                        .build());
        long increments = value(snapshot, 1);
        if (increments < ackedIncrements[counter] || increments > attemptedIncrements[counter]) {
            writeLog.recordViolation("writer " + number + " finds " + increments + " increments of counter " + counter
                    + ", acknowledged " + ackedIncrements[counter] + ", tried " + attemptedIncrements[counter]);
        }
        ackedIncrements[counter] = increments;
        attemptedIncrements[counter] = increments + 1;
        long counterValue = value(snapshot, 0);
        var compare = Compare.newBuilder().setKey(counterKey).setResult(Compare.CompareResult.EQUAL);
        if (counterValue == 0) {
            compare.setTarget(Compare.CompareTarget.VERSION).setVersion(0);
        } else {
            compare.setTarget(Compare.CompareTarget.VALUE).setValue(value(counterValue));
        }
        long sentNanos = System.nanoTime();
        TxnResponse casResponse = member.kv(deadline)
                .txn(TxnRequest.newBuilder()
                        .addCompare(compare)
                        .addSuccess(set(counterKey, counterValue + 1))
                        .addSuccess(set(incrementsKey, increments + 1))
                        .build());
        if (casResponse.getSucceeded()) {
            ackedIncrements[counter] = increments + 1;
            writeLog.recordAck(
                    sentNanos, System.nanoTime(), casResponse.getHeader().getRevision());
        }
    }

    private static RequestOp get(ByteString key) {
        return RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(key))
                .build();
    }

    private static RequestOp set(ByteString key, long value) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value(value)))
                .build();
    }

    /// Returns the value read by the range at the given index, or 0 if the key does not exist.
    private static long value(TxnResponse response, int index) {
        var range = response.getResponses(index).getResponseRange();
        return range.getKvsCount() == 0
                ? 0
                : Long.parseLong(range.getKvs(0).getValue().toStringUtf8());
    }

    /// Reports to `problem` each put whose stored state differs from what was acknowledged.
    void verifyPuts(KeyReadback keyReadback, Consumer<String> problem) {
        for (int sequence = 0; sequence < putCount; sequence++) {
            ByteString key = putKey(number, sequence);
            long revision = keyReadback.revision(key);
            if (putRevisions[sequence] != UNKNOWN && revision != putRevisions[sequence]) {
                problem.accept(key.toStringUtf8() + " was acknowledged at revision " + putRevisions[sequence] + ", is "
                        + (revision == 0 ? "not there" : "at " + revision));
            }
            if (revision != 0 && (keyReadback.value(key) != sequence || keyReadback.version(key) != 1)) {
                problem.accept(key.toStringUtf8() + " is " + keyReadback.value(key) + " in version "
                        + keyReadback.version(key));
            }
        }
    }
}
