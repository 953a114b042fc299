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
    final CountDownLatch ended = new CountDownLatch(1);
    private final List<RawConnection> members;
    private final WriteLog writeLog;
    private final Random random;
    private final Duration deadline;
    private int current;

    /// The revision of each put by sequence number, or [#UNKNOWN] if it was not acknowledged.
    private long[] puts = new long[1 << 10];

    private int putCount;
    private final long[] acknowledged = new long[COUNTERS];
    private final long[] tried = new long[COUNTERS];

    Writer(int number, List<RawConnection> members, WriteLog writeLog, Random random, Duration deadline) {
        this.number = number;
        this.members = members;
        this.writeLog = writeLog;
        this.random = random;
        this.deadline = deadline;
        this.current = number % members.size();
    }

    static ByteString putKey(int writer, int put) {
        return ByteString.copyFromUtf8("put/" + writer + "/" + put);
    }

    static ByteString counterKey(int counter) {
        return ByteString.copyFromUtf8("counter/" + counter);
    }

    /// Returns the key that counts this writer's applied increments of the counter. It is written in the same
    /// transaction as the counter.
    static ByteString doneKey(int counter, int writer) {
        return ByteString.copyFromUtf8("done/" + counter + "/" + writer);
    }

    long acknowledged(int counter) {
        return acknowledged[counter];
    }

    long tried(int counter) {
        return tried[counter];
    }

    /// Performs one read, put or increment.
    void step() {
        RawConnection member = members.get(current);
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
                writeLog.failed(status.getCode() + (deadlineExceeded ? "" : " " + status.getDescription()));
            } else {
                writeLog.broken("writer " + number + " got an unexpected error: " + status);
            }
            current = (current + 1) % members.size();
        }
    }

    private void read(RawConnection member) {
        long floor = writeLog.newestRevision();
        long seen = Writers.read(member, deadline, counterKey(0));
        if (seen < floor) {
            writeLog.broken("writer " + number + " read at revision " + seen + ", expected at least " + floor);
        }
    }

    private void put(RawConnection member) {
        if (putCount == puts.length) {
            puts = Arrays.copyOf(puts, putCount * 2);
        }
        int put = putCount++;
        puts[put] = UNKNOWN;
        long sent = System.nanoTime();
        long revision = member.kv(deadline)
                .put(PutRequest.newBuilder()
                        .setKey(putKey(number, put))
                        .setValue(value(put))
                        .build())
                .getHeader()
                .getRevision();
        puts[put] = revision;
        writeLog.acknowledged(sent, System.nanoTime(), revision);
    }

    private static ByteString value(long value) {
        return ByteString.copyFromUtf8(Long.toString(value));
    }

    /// Increments a counter exactly once, even though an attempt without a response may be applied later. Each
    /// attempt compares the counter with the value that it read, and a counter never repeats a value. The next
    /// attempt writes the same increment count unless it finds that the previous one was applied.
    private void increment(RawConnection member, int counter) {
        ByteString counterKey = counterKey(counter);
        ByteString doneKey = doneKey(counter, number);
        TxnResponse now = member.kv(deadline)
                .txn(TxnRequest.newBuilder()
                        .addSuccess(get(counterKey))
                        .addSuccess(get(doneKey))
                        .build());
        long done = value(now, 1);
        if (done < acknowledged[counter] || done > tried[counter]) {
            writeLog.broken("writer " + number + " finds " + done + " increments of counter " + counter
                    + ", acknowledged " + acknowledged[counter] + ", tried " + tried[counter]);
        }
        acknowledged[counter] = done;
        tried[counter] = done + 1;
        long before = value(now, 0);
        var compare = Compare.newBuilder().setKey(counterKey).setResult(Compare.CompareResult.EQUAL);
        if (before == 0) {
            compare.setTarget(Compare.CompareTarget.VERSION).setVersion(0);
        } else {
            compare.setTarget(Compare.CompareTarget.VALUE).setValue(value(before));
        }
        long sent = System.nanoTime();
        TxnResponse swapped = member.kv(deadline)
                .txn(TxnRequest.newBuilder()
                        .addCompare(compare)
                        .addSuccess(set(counterKey, before + 1))
                        .addSuccess(set(doneKey, done + 1))
                        .build());
        if (swapped.getSucceeded()) {
            acknowledged[counter] = done + 1;
            writeLog.acknowledged(sent, System.nanoTime(), swapped.getHeader().getRevision());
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
        for (int put = 0; put < putCount; put++) {
            ByteString key = putKey(number, put);
            long revision = keyReadback.revision(key);
            if (puts[put] != UNKNOWN && revision != puts[put]) {
                problem.accept(key.toStringUtf8() + " was acknowledged at revision " + puts[put] + ", is "
                        + (revision == 0 ? "not there" : "at " + revision));
            }
            if (revision != 0 && (keyReadback.value(key) != put || keyReadback.version(key) != 1)) {
                problem.accept(key.toStringUtf8() + " is " + keyReadback.value(key) + " in version "
                        + keyReadback.version(key));
            }
        }
    }
}
