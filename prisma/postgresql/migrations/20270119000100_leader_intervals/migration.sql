-- Set if nobody observed a leader change. It then happened between this time and `at_ms` (ADR 0012).
ALTER TABLE "leader_change" ADD COLUMN "earliest_ms" BIGINT;

-- A polled change follows the last time at which any member was seen in an earlier term.
UPDATE "leader_change" SET "earliest_ms" = (
    SELECT max(s.to_ms) FROM member_state AS s
    WHERE s.cluster_id = leader_change.cluster_id AND s.term < leader_change.term AND s.from_ms < leader_change.at_ms
        AND s.state IN ('leader', 'follower'))
WHERE "transition" = 'unobserved';
UPDATE "leader_change" SET "earliest_ms" = NULL WHERE "at_ms" - "earliest_ms" <= 3000;

-- A scraped change has the time since the scrape before it in `leaderless_ms`.
UPDATE "leader_change" SET "earliest_ms" = "at_ms" - "leaderless_ms"
WHERE "transition" IN ('metrics', 'prometheus') AND "leaderless_ms" > 20000;
