package dev.cetera.raft;

import static dev.cetera.raft.IsolatedMember.accepted;
import static dev.cetera.raft.IsolatedMember.append;
import static dev.cetera.raft.IsolatedMember.entry;
import static dev.cetera.raft.IsolatedMember.heartbeat;
import static dev.cetera.raft.IsolatedMember.voteRequest;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/// Tests the rules of Figures 2 and 13 of the Raft paper, and related claims of its text. Where etcd sends no response
/// instead of "false", so does Cetera. The logs begin after a snapshot at 1/1.
final class PaperTest {
    private static Message.VoteReply voteGranted(long to, long term) {
        return new Message.VoteReply(to, 1, term, Message.VoteKind.VOTE, true);
    }

    private static Message.VoteReply voteRejected(long to, long term) {
        return new Message.VoteReply(to, 1, term, Message.VoteKind.VOTE, false);
    }

    @Nested
    final class AppendEntriesRpc {
        @Test
        void replyFalseIfTermIsOlderThanCurrentTerm() {
            var member = IsolatedMember.withLog(5);
            var sent = member.receive(append(2, 4, 4, 2, 2, entry(4, 3)));
            assertThat(sent).containsExactly(new Message.AppendAccepted(2, 1, 5, 0));
            assertThat(member.terms()).containsExactly(5L);
        }

        @Test
        void replyFalseIfTheLogHasNoEntryAtPrevLogIndexWithPrevLogTerm() {
            var member = IsolatedMember.withLog(2, 2);
            assertThat(member.receive(append(2, 4, 3, 3, 1, entry(4, 4))))
                    .containsExactly(new Message.AppendRejected(2, 1, 4, 3, 3, 2));
            assertThat(member.receive(append(2, 4, 4, 9, 1, entry(4, 10))))
                    .containsExactly(new Message.AppendRejected(2, 1, 4, 9, 3, 2));
            assertThat(member.terms()).containsExactly(2L, 2L);
        }

        @Test
        void anExistingEntryThatConflictsIsDeletedWithAllThatFollowIt() {
            var member = IsolatedMember.withLog(2, 2, 2, 2);
            assertThat(member.receive(append(2, 4, 2, 2, 1, entry(2, 3), entry(4, 4))))
                    .containsExactly(new Message.AppendAccepted(2, 1, 4, 4));
            assertThat(member.terms()).containsExactly(2L, 2L, 4L);
        }

        @Test
        void anyNewEntriesNotAlreadyInTheLogAreAppended() {
            var member = IsolatedMember.withLog(2);
            member.receive(append(2, 2, 2, 2, 1, entry(2, 3), entry(2, 4)));
            assertThat(member.terms()).containsExactly(2L, 2L, 2L);
        }

        @Test
        void matchingEntriesAreNotTruncated() {
            var member = IsolatedMember.withLog(2, 2, 2);
            assertThat(member.receive(append(2, 2, 1, 1, 1, entry(2, 2))))
                    .containsExactly(new Message.AppendAccepted(2, 1, 2, 2));
            assertThat(member.terms()).containsExactly(2L, 2L, 2L);
        }

        @Test
        void commitIndexIsTheLesserOfLeaderCommitAndTheLastNewEntry() {
            var member = IsolatedMember.withLog(2, 2, 2);
            member.receive(append(2, 3, 2, 2, 4, entry(2, 3)));
            assertThat(member.commit()).isEqualTo(3);
            member.receive(append(2, 3, 2, 4, 4));
            assertThat(member.commit()).isEqualTo(4);
            member.receive(append(2, 3, 2, 4, 2));
            assertThat(member.commit()).isEqualTo(4);
        }
    }

    @Nested
    final class RequestVoteRpc {
        @Test
        void noVoteIfTermIsOlderThanCurrentTerm() {
            var member = IsolatedMember.withLog(5);
            assertThat(member.receive(voteRequest(2, 4, 3, 9))).isEmpty();
        }

        @Test
        void grantsVoteIfVotedForIsNullOrCandidateAndLogIsUpToDate() {
            var member = IsolatedMember.withLog(5);
            assertThat(member.receive(voteRequest(2, 6, 5, 2))).containsExactly(voteGranted(2, 6));
            assertThat(member.receive(voteRequest(2, 6, 5, 2))).containsExactly(voteGranted(2, 6));
            assertThat(member.receive(voteRequest(3, 6, 5, 9))).containsExactly(voteRejected(3, 6));
        }

        @Test
        void theLogWithTheLaterLastTermIsMoreUpToDate() {
            assertThat(IsolatedMember.withLog(3, 3, 3).receive(voteRequest(2, 6, 4, 1)))
                    .containsExactly(voteGranted(2, 6));
            assertThat(IsolatedMember.withLog(3).receive(voteRequest(2, 6, 2, 99)))
                    .containsExactly(voteRejected(2, 6));
        }

        @Test
        void ofTwoLogsThatEndWithTheSameTermTheLongerOneIsMoreUpToDate() {
            assertThat(IsolatedMember.withLog(3, 3).receive(voteRequest(2, 6, 3, 4)))
                    .containsExactly(voteGranted(2, 6));
            assertThat(IsolatedMember.withLog(3, 3).receive(voteRequest(2, 6, 3, 3)))
                    .containsExactly(voteGranted(2, 6));
            assertThat(IsolatedMember.withLog(3, 3).receive(voteRequest(2, 6, 3, 2)))
                    .containsExactly(voteRejected(2, 6));
        }

        @Test
        void termAndVoteAreOnStableStorageBeforeTheReply() {
            var raft = IsolatedMember.withLog(5).raft;
            raft.step(voteRequest(2, 6, 5, 2));
            var ready = raft.ready();
            assertThat(ready.messages()).isEmpty();
            var write = ready.write();
            assertThat(write).isNotNull();
            if (write != null) {
                assertThat(write.hardState()).isEqualTo(new HardState(6, 2, 1));
                assertThat(write.sync()).isTrue();
                assertThat(write.messagesAfterWrite()).containsExactly(voteGranted(2, 6));
            }
        }

        @Test
        void voteSurvivesRestart() {
            var before = IsolatedMember.withLog(5);
            before.receive(voteRequest(2, 6, 5, 2));
            var recovered = IsolatedMember.recovered(IsolatedMember.THREE_VOTERS, 0, 1, 5);
            var after = new IsolatedMember(
                    RaftConfig.defaults(1, 9),
                    new RecoveredState(before.persistedHardState, recovered.snapshot(), recovered.entries(), 1));
            assertThat(after.receive(voteRequest(3, 6, 5, 2))).containsExactly(voteRejected(3, 6));
            assertThat(after.receive(voteRequest(2, 6, 5, 2))).containsExactly(voteGranted(2, 6));
        }
    }

    @Nested
    final class RulesForAllServers {
        @Test
        void committedEntriesAreAppliedInOrder() {
            var member = IsolatedMember.withLog(2, 2, 2);
            member.receive(append(2, 2, 2, 4, 3));
            assertThat(member.applied).extracting(Entry::index).containsExactly(2L, 3L);
            member.receive(append(2, 2, 2, 4, 4));
            assertThat(member.applied).extracting(Entry::index).containsExactly(2L, 3L, 4L);
        }

        @Test
        void messageWithHigherTermConvertsToFollower() {
            var higherTermMessages = List.<Message>of(
                    append(2, 9, 1, 1, 1),
                    heartbeat(2, 9, 1),
                    voteRequest(2, 9, 1, 1),
                    accepted(2, 9, 0),
                    new Message.AppendRejected(1, 2, 9, 2, 1, 0),
                    new Message.VoteReply(1, 2, 9, Message.VoteKind.VOTE, false),
                    new Message.HeartbeatReply(1, 2, 9, Message.NO_CONTEXT),
                    new Message.InstallSnapshot(
                            1, 2, 9, new Snapshot(new SnapshotMeta(7, 2, IsolatedMember.THREE_VOTERS), new byte[0])));
            for (var message : higherTermMessages) {
                var candidate = IsolatedMember.withLog(2);
                candidate.tickUntilCandidate();
                candidate.receive(message);
                assertThat(candidate.role()).as("%s", message).isEqualTo(Role.FOLLOWER);
                assertThat(candidate.term()).as("%s", message).isEqualTo(9);
                if (!(message instanceof Message.VoteRequest)) {
                    var leader = IsolatedMember.withLog(2).becomeLeader();
                    leader.receive(message);
                    assertThat(leader.role()).as("%s", message).isEqualTo(Role.FOLLOWER);
                    assertThat(leader.term()).as("%s", message).isEqualTo(9);
                }
            }
        }
    }

    @Nested
    final class RulesForFollowers {
        @Test
        void followerBecomesCandidateAfterElectionTimeout() {
            var member = IsolatedMember.withLog(2);
            member.tickUntilCandidate();
            assertThat(member.role()).isEqualTo(Role.CANDIDATE);
        }

        @Test
        void messageFromLeaderResetsElectionTimer() {
            var member = IsolatedMember.withLog(2);
            for (int tick = 0; tick < 100; tick++) {
                member.raft.tick();
                member.receive(tick % 2 == 0 ? heartbeat(2, 2, 1) : append(2, 2, 2, 2, 1));
            }
            assertThat(member.role()).isEqualTo(Role.FOLLOWER);
        }

        @Test
        void grantingVoteResetsElectionTimerButRejectingDoesNot() {
            int minTimeoutTicks = 10;
            var grantingMember = IsolatedMember.withLog(2);
            var rejectingMember = IsolatedMember.withLog(2);
            for (int tick = 1; tick < minTimeoutTicks; tick++) {
                grantingMember.raft.tick();
                rejectingMember.raft.tick();
            }
            grantingMember.receive(voteRequest(2, 2, 1, 9));
            grantingMember.receive(voteRequest(2, 3, 2, 2));
            for (int tick = 1; tick < minTimeoutTicks; tick++) {
                grantingMember.raft.tick();
            }
            assertThat(grantingMember.role()).isEqualTo(Role.FOLLOWER);
            for (int tick = 0; tick < 10; tick++) {
                rejectingMember.raft.step(voteRequest(2, 2, 1, 9));
                rejectingMember.raft.tick();
            }
            assertThat(rejectingMember.role()).isEqualTo(Role.CANDIDATE);
        }
    }

    @Nested
    final class RulesForCandidates {
        @Test
        void candidateIncrementsTermVotesForItselfAndRequestsVotes() {
            var member = IsolatedMember.withLog(2);
            var sent = member.tickUntilCandidate();
            assertThat(member.persistedHardState).isEqualTo(new HardState(3, 1, 1));
            assertThat(sent)
                    .containsExactly(
                            new Message.VoteRequest(2, 1, 3, Message.Campaign.ELECTION, 2, 2),
                            new Message.VoteRequest(3, 1, 3, Message.Campaign.ELECTION, 2, 2));
        }

        @Test
        void votesOfAMajorityMakeALeader() {
            var candidate = IsolatedMember.withConf(ConfState.of(List.of(1L, 2L, 3L, 4L, 5L)), 2);
            candidate.tickUntilCandidate();
            candidate.receive(IsolatedMember.vote(2, 3));
            candidate.receive(IsolatedMember.vote(2, 3));
            assertThat(candidate.role()).isEqualTo(Role.CANDIDATE);
            candidate.receive(IsolatedMember.vote(9, 3));
            assertThat(candidate.role()).isEqualTo(Role.CANDIDATE);
            candidate.receive(IsolatedMember.vote(5, 3));
            assertThat(candidate.role()).isEqualTo(Role.LEADER);
        }

        @Test
        void candidatesOwnVoteCountsOnlyWhenDurable() {
            var raft = IsolatedMember.withLog(2).raft;
            raft.campaign();
            var write = raft.ready().write();
            raft.step(IsolatedMember.vote(2, 3));
            assertThat(raft.status().role()).isEqualTo(Role.CANDIDATE);
            assertThat(write).isNotNull();
            if (write != null) {
                raft.onPersisted(write.token());
            }
            assertThat(raft.status().role()).isEqualTo(Role.LEADER);
        }

        @Test
        void appendEntriesFromANewLeaderMakesAFollower() {
            var member = IsolatedMember.withLog(2);
            member.tickUntilCandidate();
            member.receive(append(3, 3, 2, 2, 1));
            assertThat(member.raft.status()).isEqualTo(new Status(1, 3, 3, Role.FOLLOWER, 1, 1, 2));
        }

        @Test
        void aTimeoutWithoutAWinnerStartsANewElection() {
            var member = IsolatedMember.withLog(2);
            member.tickUntilCandidate();
            for (int tick = 0; tick < 20; tick++) {
                member.raft.tick();
            }
            assertThat(member.term()).isGreaterThan(3);
            assertThat(member.role()).isEqualTo(Role.CANDIDATE);
        }
    }

    @Nested
    final class RulesForLeaders {
        @Test
        void newLeaderBroadcastsAppendAndThenHeartbeats() {
            var member = IsolatedMember.withLog(2);
            member.tickUntilCandidate();
            var firstEntry = new Entry(3, 3, EntryType.NORMAL, Entry.NO_DATA);
            assertThat(member.receive(IsolatedMember.vote(2, 3)))
                    .containsExactly(
                            new Message.Append(2, 1, 3, 2, 2, List.of(firstEntry), 1),
                            new Message.Append(3, 1, 3, 2, 2, List.of(firstEntry), 1));
            for (int tick = 0; tick < 5; tick++) {
                member.raft.tick();
                assertThat(member.settle())
                        .extracting(Message::to)
                        .as("tick %d", tick)
                        .containsExactly(2L, 3L);
            }
        }

        @Test
        void aCommandIsAppendedAndAppliedOnlyOnceAMajorityHasIt() {
            var leader = IsolatedMember.withLog(2).becomeLeader();
            leader.receive(accepted(2, 3, 3));
            assertThat(leader.raft.propose(IsolatedMember.DATA)).isEqualTo(new ProposalResult.Accepted(3, 4));
            leader.settle();
            assertThat(leader.applied).extracting(Entry::index).doesNotContain(4L);
            leader.receive(accepted(3, 3, 4));
            assertThat(leader.applied).extracting(Entry::index).contains(4L);
        }

        @Test
        void leaderSendsEntriesStartingAtNextIndex() {
            var leader = IsolatedMember.withLog(2).becomeLeader();
            leader.receive(accepted(2, 3, 3));
            leader.raft.propose(IsolatedMember.DATA);
            leader.raft.propose(IsolatedMember.DATA);
            var sent = leader.settle();
            assertThat(sent).containsExactly(new Message.Append(2, 1, 3, 3, 3, List.of(entry(3, 4), entry(3, 5)), 3));
        }

        @Test
        void leaderDecrementsNextIndexAndRetriesAfterRejection() {
            var leader = IsolatedMember.withLog(2, 2, 2).becomeLeader();
            var sent = leader.receive(new Message.AppendRejected(1, 2, 3, 4, 2, 0));
            var retry = IsolatedMember.singleOfType(Message.Append.class, sent);
            assertThat(retry.prevIndex()).isEqualTo(2);
            assertThat(retry.entries()).extracting(Entry::index).containsExactly(3L, 4L, 5L);
        }

        @Test
        void entryOfCurrentTermOnMajorityIsCommitted() {
            var leader = IsolatedMember.withConf(ConfState.of(List.of(1L, 2L, 3L, 4L, 5L)), 2)
                    .becomeLeader();
            leader.receive(accepted(2, 3, 3));
            assertThat(leader.commit()).isEqualTo(1);
            leader.receive(accepted(4, 3, 3));
            assertThat(leader.commit()).isEqualTo(3);
        }

        @Test
        void anEntryOfAnOlderTermOnAMajorityIsNotCommitted() {
            var leader = IsolatedMember.withLog(2, 2, 2).becomeLeader();
            leader.receive(accepted(2, 3, 4));
            leader.receive(accepted(3, 3, 4));
            assertThat(leader.commit()).isEqualTo(1);
            leader.receive(accepted(3, 3, 5));
            assertThat(leader.commit()).isEqualTo(5);
        }

        @Test
        void leadersOwnEntriesCountTowardCommitOnlyWhenDurable() {
            var leader = IsolatedMember.withLog(2).becomeLeader();
            leader.receive(accepted(2, 3, 3));
            leader.raft.propose(IsolatedMember.DATA);
            var write = leader.raft.ready().write();
            leader.raft.step(accepted(2, 3, 4));
            assertThat(leader.commit()).isEqualTo(3);
            assertThat(write).isNotNull();
            if (write != null) {
                leader.raft.onPersisted(write.token());
            }
            assertThat(leader.commit()).isEqualTo(4);
        }

        @Test
        void leaderNeverOverwritesOrDeletesItsEntries() {
            var leader = IsolatedMember.withLog(2, 2).becomeLeader();
            var before = leader.terms();
            assertThat(leader.raft.step(append(2, leader.term(), 1, 1, 1, entry(3, 2))))
                    .isNotNull();
            leader.receive(new Message.AppendRejected(1, 2, leader.term(), 3, 1, 1));
            leader.receive(voteRequest(3, leader.term(), 2, 99));
            assertThat(leader.terms()).isEqualTo(before);
            assertThat(leader.role()).isEqualTo(Role.LEADER);
        }
    }

    @Nested
    final class InstallSnapshotRpc {
        private static Message.InstallSnapshot install(long term, long snapshotTerm, long index) {
            return new Message.InstallSnapshot(
                    1,
                    2,
                    term,
                    new Snapshot(new SnapshotMeta(index, snapshotTerm, IsolatedMember.THREE_VOTERS), new byte[] {9}));
        }

        @Test
        void snapshotFromStaleTermIsIgnored() {
            var member = IsolatedMember.withLog(5);
            assertThat(member.receive(install(4, 4, 9))).isEmpty();
            assertThat(member.restoredSnapshots).isEmpty();
        }

        @Test
        void logIsRetainedIfItContainsSnapshotsLastEntry() {
            var member = IsolatedMember.withLog(2, 2, 2);
            assertThat(member.receive(install(3, 2, 3))).containsExactly(new Message.AppendAccepted(2, 1, 3, 3));
            assertThat(member.restoredSnapshots).isEmpty();
            assertThat(member.terms()).containsExactly(2L, 2L, 2L);
            assertThat(member.commit()).isEqualTo(3);
        }

        @Test
        void conflictingSnapshotReplacesLogAndState() {
            var member = IsolatedMember.withLog(2, 2, 2);
            assertThat(member.receive(install(4, 3, 3))).containsExactly(new Message.AppendAccepted(2, 1, 4, 3));
            assertThat(member.restoredSnapshots).hasSize(1);
            assertThat(member.terms()).isEmpty();
            assertThat(member.raft.status()).isEqualTo(new Status(1, 4, 2, Role.FOLLOWER, 3, 3, 3));
        }

        @Test
        void theSnapshotIsOnStableStorageBeforeTheReply() {
            var raft = IsolatedMember.withLog(2).raft;
            raft.step(install(4, 3, 9));
            var ready = raft.ready();
            assertThat(ready.messages()).isEmpty();
            var write = ready.write();
            assertThat(write).isNotNull();
            if (write != null) {
                assertThat(write.snapshot()).isEqualTo(install(4, 3, 9).snapshot());
                assertThat(write.messagesAfterWrite()).containsExactly(new Message.AppendAccepted(2, 1, 4, 9));
            }
        }

        @Test
        void snapshotBelowCommitIndexIsAcknowledgedButNotInstalled() {
            var member = IsolatedMember.withLog(2, 2, 2);
            member.receive(append(2, 3, 2, 4, 4));
            assertThat(member.receive(install(3, 2, 3))).containsExactly(new Message.AppendAccepted(2, 1, 3, 4));
            assertThat(member.restoredSnapshots).isEmpty();
            assertThat(member.terms()).containsExactly(2L, 2L, 2L);
        }

        @Test
        void duplicateSnapshotIsInstalledOnce() {
            var member = IsolatedMember.withLog(2);
            member.receive(install(4, 3, 9));
            assertThat(member.receive(install(4, 3, 9))).containsExactly(new Message.AppendAccepted(2, 1, 4, 9));
            assertThat(member.restoredSnapshots).hasSize(1);
        }
    }
}
