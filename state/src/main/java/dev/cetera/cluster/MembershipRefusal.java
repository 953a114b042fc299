package dev.cetera.cluster;

/// The reason why a conf change is rejected at apply time. All members reject the same changes.
public enum MembershipRefusal {
    ID_REMOVED,
    ID_EXISTS,
    ID_NOT_FOUND,
    PEER_URL_EXISTS,
    NOT_A_LEARNER,
    TOO_MANY_LEARNERS
}
