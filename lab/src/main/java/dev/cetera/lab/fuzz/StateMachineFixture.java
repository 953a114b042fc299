package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.apply.StateMachine;
import dev.cetera.auth.Bcrypt;
import dev.cetera.auth.CredentialProviders;
import dev.cetera.auth.TokenListener;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.disk.FakeDisk;
import dev.cetera.mvcc.Outcome;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.schema.Backend;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Version;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;

/// A state machine on a fake disk, initialized as a single-member cluster. Confined to one thread.
final class StateMachineFixture implements Closeable {
    static final Path DIRECTORY = Path.of("/member/snap");
    static final Path DATABASE = DIRECTORY.resolve("db");
    static final Version RELEASE = new Version(3, 3, 27);
    static final Member FIRST_MEMBER = new Member(1, List.of("http://h1:2380"), "m1", List.of("http://h1:2379"), false);

    private static final long MIN_TTL_SECONDS = 2;
    private static final long QUOTA = 1 << 20;
    private static final CredentialProviders CREDENTIALS =
            new CredentialProviders(new Bcrypt(4, new SecureRandom()), TokenListener.NONE);

    private final FakeDisk disk;
    private final Backend backend;
    private final V2Store v2Store;
    private StateMachine machine;
    private long index;

    private StateMachineFixture(FakeDisk disk, V2Store v2Store) throws IOException {
        this.disk = disk;
        this.v2Store = v2Store;
        this.backend = Backend.open(disk, DATABASE);
        this.machine = open();
        this.index = backend.consistentIndex();
    }

    private StateMachine open() throws IOException {
        boolean succeeded = false;
        try {
            var members = new Members(v2Store);
            members.load();
            var opened =
                    StateMachine.open(backend, v2Store, members, MIN_TTL_SECONDS, QUOTA, RELEASE, CREDENTIALS, _ -> {});
            opened.machine().setAwaitedPredicate(_ -> true);
            succeeded = true;
            return opened.machine();
        } finally {
            if (!succeeded) {
                backend.close();
            }
        }
    }

    /// Returns a fixture on a new, empty disk.
    static StateMachineFixture fresh() throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(DIRECTORY);
        var stateMachineFixture = new StateMachineFixture(disk, new V2Store());
        stateMachineFixture.apply(EntryType.CONF_CHANGE, RaftCodec.encode(Members.add(1, FIRST_MEMBER)));
        return stateMachineFixture;
    }

    /// Returns a fixture that opens the existing backend on `disk`.
    static StateMachineFixture openExisting(FakeDisk disk) throws IOException {
        return new StateMachineFixture(disk, new V2Store());
    }

    StateMachine machine() {
        return machine;
    }

    FakeDisk disk() {
        return disk;
    }

    Backend backend() {
        return backend;
    }

    long index() {
        return index;
    }

    dev.cetera.apply.ApplyResult apply(EntryType type, byte[] data) throws IOException {
        index++;
        var applied = machine.apply(new Entry(1, index, type, data), index * 1_000_000, index * 1_000_000);
        if (applied instanceof dev.cetera.apply.ApplyResult.Compacting compacting) {
            while (compacting.compaction().step()) {
                backend.commit();
            }
        }
        return applied;
    }

    /// Applies a normal entry at the index after `newIndex`, as after a snapshot installation.
    dev.cetera.apply.ApplyResult applyAfter(long newIndex, byte[] data) throws IOException {
        index = Math.clamp(newIndex, 0, Long.MAX_VALUE - 1_000);
        return apply(EntryType.NORMAL, data);
    }

    /// Checks that a restart would restore the current state.
    ///
    /// @throws AssertionError if the restored state differs
    void requireRestorable() throws IOException {
        backend.commit();
        long revision = machine.store().view().revision();
        var hash = hash(machine);
        byte[] v2Json = machine.saveV2Store();
        var restoredV2Store = new V2Store();
        restoredV2Store.recover(v2Json);
        // As in etcd, saving replaces each invalid UTF-8 byte with an escaped U+FFFD.
        if (new String(v2Json, UTF_8).contains("\\ufffd")) {
            v2Json = restoredV2Store.save();
            restoredV2Store.recover(v2Json);
        }
        if (!Arrays.equals(restoredV2Store.save(), v2Json)) {
            throw new AssertionError("the v2 store changes when it is saved and recovered");
        }
        var restoredMembers = new Members(restoredV2Store);
        restoredMembers.load();
        if (!persistentMembership(restoredMembers).equals(persistentMembership(machine.members()))) {
            throw new AssertionError(machine.members().current() + " is restored as " + restoredMembers.current());
        }
        var restored = StateMachine.open(
                        backend,
                        restoredV2Store,
                        restoredMembers,
                        MIN_TTL_SECONDS,
                        QUOTA,
                        RELEASE,
                        CREDENTIALS,
                        _ -> {})
                .machine();
        if (restored.store().view().revision() != revision || !hash(restored).equals(hash)) {
            throw new AssertionError("revision " + revision + " " + hash + " is restored as "
                    + restored.store().view().revision() + " " + hash(restored));
        }
        if (!restored.lessor().list().equals(machine.lessor().list())) {
            throw new AssertionError("leases " + machine.lessor().list() + " are restored as "
                    + restored.lessor().list());
        }
    }

    /// Describes the persistent part of the membership. Names are excluded: as in etcd, a name in a conf change
    /// lasts only until the next restart.
    private static String persistentMembership(Members members) {
        var membership = members.current();
        return membership.members().stream()
                        .map(member -> member.id() + " " + member.peerUrls() + member.learner())
                        .toList()
                + " " + new TreeSet<>(membership.removed()) + " " + membership.version();
    }

    private static String hash(StateMachine machine) throws IOException {
        return switch (machine.store().hashKv(0)) {
            case Outcome.Success<dev.cetera.mvcc.KvHash>(var hash) -> hash.toString();
            case Outcome.Refused<dev.cetera.mvcc.KvHash>(var reason) -> reason.toString();
        };
    }

    @Override
    public void close() throws IOException {
        backend.close();
    }
}
