package dev.cetera.node.lease;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.node.Answer;
import dev.cetera.raft.Status;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/// Questions of clients that only the leader can answer, put to it again and again until it does or their time is
/// over. Where nobody is known to lead they wait. One that a leader has not answered when another leads is put to
/// that one as well, and the first answer counts: a member that stands still would keep it until its time is over.
///
/// Guarded by its own lock; answers are given, and others asked, outside of it.
public final class LeaderQuestions {
    /// Beyond it new ones are refused.
    private static final int MAX_OPEN = 65_536;

    private final long memberId;
    private final BooleanSupplier answersHere;
    private final Supplier<Status> status;
    private final Supplier<Membership> members;

    // ---- guarded by this ----
    private final Set<Question<?>> open = new LinkedHashSet<>();
    private boolean stopping;

    /// One question.
    ///
    /// @param <T>           of its answer
    /// @param there         asks another member
    /// @param here          takes the question over, where this member can answer it itself
    /// @param deadlineNanos by [dev.cetera.loop.Time#nanos]
    record Asked<T>(
            Function<Member, CompletableFuture<T>> there, Runnable here, Answer<T> answer, long deadlineNanos) {}

    private static final class Question<T> {
        final Asked<T> asked;
        /// The member that was asked last and has not answered; 0 for none. Guarded by the lock of
        /// [LeaderQuestions].
        long askedMember;

        Question(Asked<T> asked) {
            this.asked = asked;
        }
    }

    /// @param answersHere whether this member, leading, is ready to answer
    public LeaderQuestions(
            long memberId, BooleanSupplier answersHere, Supplier<Status> status, Supplier<Membership> members) {
        this.memberId = memberId;
        this.answersHere = answersHere;
        this.status = status;
        this.members = members;
    }

    <T> void ask(Asked<T> asked) {
        var question = new Question<>(asked);
        Refusal refusal;
        synchronized (this) {
            refusal = stopping ? Refusal.STOPPED : open.size() >= MAX_OPEN ? Refusal.TOO_MANY_REQUESTS : null;
            if (refusal == null) {
                open.add(question);
            }
        }
        if (refusal != null) {
            asked.answer().refused(refusal);
        } else {
            put(question);
        }
    }

    private <T> void put(Question<T> question) {
        long leader = status.get().leader();
        if (leader == memberId) {
            if (answersHere.getAsBoolean() && take(question)) {
                question.asked.here().run();
            }
            return;
        }
        var member = leader == 0 ? null : members.get().member(leader);
        if (member == null || !begin(question, leader)) {
            return;
        }
        var _ = question.asked.there().apply(member).whenComplete((value, failure) -> {
            if (failure != null) {
                again(question, leader);
            } else if (take(question)) {
                question.asked.answer().done(value);
            }
        });
    }

    private synchronized boolean begin(Question<?> question, long leader) {
        if (question.askedMember == leader || !open.contains(question)) {
            return false;
        }
        question.askedMember = leader;
        return true;
    }

    /// Not at once: whoever refuses would be asked without a pause.
    private synchronized void again(Question<?> question, long leader) {
        if (question.askedMember == leader) {
            question.askedMember = 0;
        }
    }

    private synchronized boolean take(Question<?> question) {
        return open.remove(question);
    }

    /// Every tick: asks again what found nobody, no answer, or somebody who leads no more.
    public void tick() {
        waitingFor(status.get().leader()).forEach(this::put);
    }

    private synchronized List<Question<?>> waitingFor(long leader) {
        var waiting = new ArrayList<Question<?>>();
        for (var question : open) {
            if (question.askedMember != leader) {
                waiting.add(question);
            }
        }
        return waiting;
    }

    /// Gives up on those whose time is over.
    public void expire(long nowNanos) {
        var late = new ArrayList<Question<?>>();
        synchronized (this) {
            open.removeIf(question -> nowNanos - question.asked.deadlineNanos() >= 0 && late.add(question));
        }
        var why = status.get().leader() == 0 ? Refusal.NO_LEADER : Refusal.TIMED_OUT;
        late.forEach(question -> question.asked.answer().refused(why));
    }

    /// Refuses all, and all that come later.
    public void close() {
        List<Question<?>> rest;
        synchronized (this) {
            stopping = true;
            rest = List.copyOf(open);
            open.clear();
        }
        rest.forEach(question -> question.asked.answer().refused(Refusal.STOPPED));
    }
}
