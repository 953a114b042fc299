package dev.cetera.lab.check;

import static dev.cetera.lab.check.HistoryBuilder.get;
import static dev.cetera.lab.check.HistoryBuilder.progress;
import static dev.cetera.lab.check.HistoryBuilder.put;
import static dev.cetera.lab.check.HistoryBuilder.watchAll;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Watch;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class RevisionAlgebraTest {
    /// Key a with versions 1 and 2, then a read of it.
    private final HistoryBuilder historyBuilder = new HistoryBuilder()
            .apply(put("a", "1").build())
            .apply(put("a", "2").build())
            .apply(get("a"));

    private static void assertViolation(History history) {
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(history, RandomHistory.TOLERANCE))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("RevisionAlgebra"));
    }

    /// Returns the history with a modified key-value in the read's response.
    private History withReadResult(UnaryOperator<KeyValue.Builder> change) {
        var kv = historyBuilder.event(3).getKv().toBuilder();
        var response = RangeResponse.newBuilder()
                .setHeader(RandomHistory.header(3))
                .setCount(1)
                .addKvs(change.apply(kv));
        var history = historyBuilder.history();
        return CorruptedHistory.withResponse(history, history.operations().getLast(), response.build());
    }

    private History withPutHeader(int operationIndex, UnaryOperator<ResponseHeader.Builder> change) {
        var history = historyBuilder.history();
        var header = change.apply(RandomHistory.header(2 + operationIndex).toBuilder());
        return CorruptedHistory.withResponse(
                history,
                history.operations().get(operationIndex),
                PutResponse.newBuilder().setHeader(header).build());
    }

    @Test
    void validHistoryPasses() {
        assertThatCode(() -> RevisionAlgebra.check(historyBuilder.history())).doesNotThrowAnyException();
    }

    @Test
    void twoWritesWithOneRevisionAreAViolation() {
        assertViolation(withPutHeader(1, header -> header.setRevision(2)));
    }

    @Test
    void writeAtRevisionOneIsAViolation() {
        assertViolation(withPutHeader(0, header -> header.setRevision(1)));
    }

    @Test
    void headerWithoutRevisionIsAViolation() {
        assertViolation(withPutHeader(0, ResponseHeader.Builder::clearRevision));
    }

    @Test
    void changedClusterIdIsAViolation() {
        assertViolation(withPutHeader(1, header -> header.setClusterId(78)));
    }

    @Test
    void changedMemberIdIsAViolation() {
        var firstMemberId = withPutHeader(0, header -> header.setMemberId(5));
        var twoMemberIds = CorruptedHistory.withResponse(
                firstMemberId,
                firstMemberId.operations().get(1),
                PutResponse.newBuilder()
                        .setHeader(RandomHistory.header(3).toBuilder().setMemberId(6))
                        .build());
        assertViolation(twoMemberIds);
    }

    @Test
    void impossibleVersionOrCreateRevisionIsAViolation() {
        assertViolation(withReadResult(kv -> kv.setVersion(0)));
        assertViolation(withReadResult(kv -> kv.setVersion(1)));
        assertViolation(withReadResult(kv -> kv.setVersion(3)));
        assertViolation(withReadResult(kv -> kv.setCreateRevision(3)));
        assertViolation(withReadResult(kv -> kv.setCreateRevision(1)));
        assertViolation(withReadResult(kv -> kv.setCreateRevision(4)));
    }

    @Test
    void modRevisionAboveTheHeaderRevisionIsAViolation() {
        assertViolation(withReadResult(kv -> kv.setModRevision(4)));
    }

    @Test
    void twoValuesForOneRevisionAreAViolation() {
        historyBuilder.apply(get("a"));
        assertViolation(withReadResult(kv -> kv.setValue(bytes("9"))));
    }

    @Test
    void revisionRegressionWithoutARestartIsAViolation() {
        var read = get("a").toBuilder().setSerializable(true).build();
        var staleState = new HistoryBuilder().apply(put("a", "1").build()).state();
        historyBuilder.apply(read).respondAsOf(staleState, read);
        // The member may have restarted in between.
        assertThatCode(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.TOLERANCE))
                .doesNotThrowAnyException();
        historyBuilder.watch(watchAll(4), historyBuilder.created(), progress(3));
        assertViolation(withUnbrokenStream(historyBuilder.history()));
    }

    @Test
    void termRegressionWithoutARestartIsAViolation() {
        historyBuilder.watch(watchAll(4), historyBuilder.created(), progress(3));
        assertViolation(withUnbrokenStream(withPutHeader(0, header -> header.setRaftTerm(3))));
    }

    @Test
    void termRegressionOnAWatchStreamIsAViolation() {
        var olderTerm =
                progress(3).setHeader(RandomHistory.header(3).toBuilder().setRaftTerm(1));
        historyBuilder.watch(watchAll(4), historyBuilder.created(), olderTerm);
        assertViolation(historyBuilder.history());
    }

    /// Extends the watch stream over the whole history, which rules out a restart.
    private static History withUnbrokenStream(History history) {
        return CorruptedHistory.withWatchResponses(
                history,
                0,
                0,
                responses ->
                        List.of(new Watch.TimedResponse(-1, responses.getFirst().response()), responses.getLast()));
    }
}
