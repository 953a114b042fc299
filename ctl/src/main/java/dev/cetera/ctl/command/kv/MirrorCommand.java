package dev.cetera.ctl.command.kv;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.WatchBatch;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.client.mirror.Mirror;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.line.Flags;
import dev.cetera.ctl.print.RangeEnds;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.GlobalFlags;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The `make-mirror` command, which copies the existing keys to another cluster and then replicates every change for as
/// long as it runs. Each source revision becomes one revision at the destination, unless `--max-txn-ops`
/// splits it.
public final class MirrorCommand {
    private static final long ETCD_MAX_TXN_OPS = 128;
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(30);

    public static final Command<Session> MAKE_MIRROR = Command.of(
            "make-mirror [options] <destination>",
            "Continuously copies keys to another cluster",
            MirrorCommand::run,
            Flag.text("prefix", "", "copy only the keys with this prefix"),
            Flag.text("dest-prefix", "", "replace --prefix with this prefix at the destination"),
            Flag.bool("no-dest-prefix", false, "strip --prefix from the keys at the destination"),
            Flag.number("rev", 0, "skip the initial copy and replicate changes from this revision on"),
            Flag.number(
                    "max-txn-ops", ETCD_MAX_TXN_OPS, "split a revision into transactions of this size; 0 for no limit"),
            Flag.text("dest-user", "", "authenticate at the destination as name[:password]"),
            Flag.text("dest-password", "", "password for --dest-user, which is then only the name"),
            Flag.text("dest-cert", "", "client certificate file for the destination"),
            Flag.text("dest-key", "", "private key file for --dest-cert"),
            Flag.text("dest-cacert", "", "CA bundle for verifying the destination's certificates"),
            Flag.bool("dest-insecure-transport", true, "allow connections to the destination without TLS"));

    private final Rpc destination;
    private final int prefixLength;
    private final Key newPrefix;
    /// The maximum number of operations per transaction; 0 for no limit.
    private final long maxTxnOps;

    private final AtomicLong copiedKeys = new AtomicLong();

    private MirrorCommand(Rpc destination, Key prefix, Key newPrefix, long maxTxnOps) {
        this.maxTxnOps = maxTxnOps;
        this.destination = destination;
        this.prefixLength = prefix.length();
        this.newPrefix = newPrefix;
    }

    private static void run(Session session) throws CommandException, IOException {
        var flags = session.flags();
        session.require(session.args().size() == 1, "make-mirror takes one destination argument.");
        session.require(
                !flags.isTrue("no-dest-prefix") || flags.text("dest-prefix").isEmpty(),
                "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one.");
        var prefix = Session.key(flags.rawText("prefix"));
        var newPrefix =
                flags.isTrue("no-dest-prefix") || !flags.text("dest-prefix").isEmpty()
                        ? Session.key(flags.rawText("dest-prefix"))
                        : prefix;
        long maxTxnOps = flags.number("max-txn-ops");
        session.require(maxTxnOps >= 0, "--max-txn-ops must not be negative");
        var destinationTarget = destinationTarget(session);
        session.diagnoseAlso(destinationTarget);
        var destination = session.connect(destinationTarget);
        var source = session.client();
        var mirror = new MirrorCommand(destination, prefix, newPrefix, maxTxnOps);
        var _ = Thread.ofVirtual().name("mirror-count").start(() -> mirror.reportProgress(session));
        try {
            long revision = flags.number("rev");
            var keys = KeyRange.prefix(prefix);
            // Revision 1 is the empty store, whose history may be compacted, so etcdctl does a full copy for it.
            if (revision > 1) {
                mirror.follow(Mirror.at(source, keys, revision - 1));
            } else {
                var base = Mirror.of(source, keys);
                mirror.copy(base);
                mirror.reportCopy(session, base.revision());
                mirror.follow(base);
            }
        } catch (EtcdException e) {
            throw new CommandException(ExitCode.ERROR, RpcException.goMessage(e));
        } catch (RpcException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
    }

    private static Target destinationTarget(Session session) throws CommandException, IOException {
        var flags = session.flags();
        var certificate = file(flags, "dest-cert");
        var key = file(flags, "dest-key");
        var caFile = file(flags, "dest-cacert");
        boolean encrypted =
                certificate != null || key != null || caFile != null || !flags.isTrue("dest-insecure-transport");
        return session.target()
                .withLogin(GlobalFlags.login(flags.text("dest-user"), flags.text("dest-password"), session.passwords()))
                .withEndpoints(List.of(session.arg(0)))
                .withTls(new Target.TlsSettings(
                        caFile,
                        certificate,
                        key,
                        null,
                        encrypted ? Target.TlsMode.UNLESS_HTTP : Target.TlsMode.FOR_HTTPS,
                        Target.CertVerification.ALL,
                        null));
    }

    private static @Nullable Path file(Flags flags, String name) {
        var path = flags.text(name);
        return path.isEmpty() ? null : Path.of(path);
    }

    private void copy(Mirror mirror) {
        mirror.base(page -> {
            var puts = page.kvs().stream().map(this::put).iterator();
            destination.callInOrder(KVGrpc.getPutMethod(), puts, copiedKeys::incrementAndGet);
        });
    }

    private PutRequest put(KeyValue keyValue) {
        return PutRequest.newBuilder()
                .setKey(destinationKey(keyValue.key()))
                .setValue(ByteString.copyFrom(keyValue.value().buffer()))
                .build();
    }

    /// Reports the keys that only the destination has, such as those that the source deleted while no mirror ran. Each
    /// copied key has a name of its own there, so a count is enough. The mirror needs no permission to read, and so
    /// continues if the count fails.
    private void reportCopy(Session session, long revision) {
        var copied = "Copied " + copiedKeys.get() + " keys at revision " + revision + ". ";
        try {
            var prefix = ByteString.copyFrom(newPrefix.buffer());
            var request = RangeRequest.newBuilder()
                    .setKey(RangeEnds.prefixStart(prefix))
                    .setRangeEnd(RangeEnds.prefixEnd(prefix))
                    .setCountOnly(true)
                    .build();
            long count = destination
                    .call(KVGrpc.getRangeMethod(), request, RetryPolicy.ALWAYS, session.timeout())
                    .getCount();
            long surplus = Math.max(0, count - copiedKeys.get());
            session.warn(copied + "Keys that only the destination has: " + surplus + ".");
            if (surplus > 0) {
                session.warn("Warning: the mirror does not delete them. They are missed deletes, or keys of other"
                        + " writers" + (newPrefix.isEmpty() ? " anywhere in the destination." : " under its prefix."));
            }
        } catch (RpcException e) {
            session.warn(copied + "Cannot count the keys that only the destination has: " + e.getMessage());
        }
    }

    private void follow(Mirror mirror) {
        try (var changes = mirror.changes()) {
            while (changes.hasNext()) {
                replay(changes.next());
            }
        }
    }

    private void replay(WatchBatch batch) {
        var ops = new ArrayList<RequestOp>();
        long revision = 0;
        for (var event : batch.events()) {
            if (event.kv().modRevision() != revision || ops.size() == maxTxnOps) {
                commit(ops);
                revision = event.kv().modRevision();
            }
            var op = RequestOp.newBuilder();
            if (event.isPut()) {
                op.setRequestPut(put(event.kv()));
            } else {
                op.setRequestDeleteRange(DeleteRangeRequest.newBuilder()
                        .setKey(destinationKey(event.kv().key())));
            }
            ops.add(op.build());
        }
        commit(ops);
    }

    private void commit(List<RequestOp> ops) {
        if (!ops.isEmpty()) {
            var txn = TxnRequest.newBuilder().addAllSuccess(ops).build();
            var _ = destination.call(KVGrpc.getTxnMethod(), txn, RetryPolicy.IF_NOT_SENT, null);
            copiedKeys.addAndGet(ops.size());
            ops.clear();
        }
    }

    private ByteString destinationKey(Key key) {
        return ByteString.copyFrom(newPrefix.plus(key.without(prefixLength)).buffer());
    }

    private void reportProgress(Session session) {
        try {
            for (boolean isFirst = true; ; isFirst = false) {
                Thread.sleep(REPORT_INTERVAL);
                if (isFirst && copiedKeys.get() == 0) {
                    // The mirror waits for both clusters without a limit, so no error would name the cause.
                    session.diagnoseConnections().forEach(session::warn);
                }
                session.println(String.valueOf(copiedKeys.get()));
                session.terminal().out().flush();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
