package dev.cetera.raft;

import java.util.Arrays;
import java.util.function.LongUnaryOperator;

/// Majority quorum calculations for one set of voters.
final class Quorum {
    private Quorum() {}

    enum VoteResult {
        WON,
        LOST,
        PENDING
    }

    /// The vote of one voter.
    enum Vote {
        YES,
        NO,
        NONE
    }

    @FunctionalInterface
    interface Votes {
        Vote of(long voter);
    }

    /// Returns the highest value that a majority has reached. An empty set yields `Long.MAX_VALUE`, so that it does
    /// not constrain the other half of a joint configuration.
    static long quorumValue(long[] voters, LongUnaryOperator valueOf) {
        if (voters.length == 0) {
            return Long.MAX_VALUE;
        }
        if (voters.length == 1) {
            return valueOf.applyAsLong(voters[0]);
        }
        var values = new long[voters.length];
        for (int i = 0; i < voters.length; i++) {
            values[i] = valueOf.applyAsLong(voters[i]);
        }
        Arrays.sort(values);
        return values[values.length - majority(voters.length)];
    }

    static VoteResult voteResult(long[] voters, Votes votes) {
        int yes = 0;
        int no = 0;
        for (long voter : voters) {
            switch (votes.of(voter)) {
                case YES -> yes++;
                case NO -> no++;
                case NONE -> {}
            }
        }
        if (voters.length == 0 || yes >= majority(voters.length)) {
            return VoteResult.WON;
        }
        return voters.length - no < majority(voters.length) ? VoteResult.LOST : VoteResult.PENDING;
    }

    private static int majority(int voters) {
        return voters / 2 + 1;
    }
}
