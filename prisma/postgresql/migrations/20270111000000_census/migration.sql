-- The hourly census marks deleted keys and counts changes (ADR 0099). It covers existing rows in the background.
ALTER TABLE "key" ADD COLUMN "ended_epoch_id" BIGINT;
ALTER TABLE "key" ADD COLUMN "ended_revision" BIGINT;
ALTER TABLE "key" ADD COLUMN "began_revision" BIGINT;
CREATE INDEX "key_live" ON "key"("cluster_id", key_head("key")) WHERE "ended_epoch_id" IS NULL;
CREATE INDEX "key_ended" ON "key"("ended_epoch_id", "ended_revision", "began_revision") WHERE "ended_epoch_id" IS NOT NULL;

CREATE TABLE "census" (
    "epoch_id" BIGINT NOT NULL,
    "class" BIGINT NOT NULL,
    "changes" BIGINT NOT NULL,
    "first_revision" BIGINT,
    "through" BIGINT NOT NULL,
    "late_seq" BIGINT NOT NULL,
    PRIMARY KEY ("epoch_id", "class")
);

-- Every row meets these two conditions. They keep a planner from choosing the indexes for a lookup by key.
CREATE INDEX "workload_ended" ON "workload"("epoch_id", "role", "ended_revision") WHERE "key_id" + 0 > 0;
CREATE INDEX "removed_first" ON "removed"("epoch_id", "first_revision") WHERE "key_id" + 0 > 0;
-- It leaves out scaling, baselines and the runs of CronJobs.
CREATE INDEX "rollout_release" ON "rollout"("key_id", "epoch_id", "from_revision") WHERE "cause" NOT IN (5, 2, 6);

-- Retention has removed the ten-second counts before this time (ADR 0100).
ALTER TABLE "epoch" ADD COLUMN "fine_from_ms" BIGINT;

-- Rules that count changes get feeds of their own, which must not report again what is older (ADR 0098).
UPDATE "alert_engine" SET "feeds_from_ms" = "evaluated_ms" WHERE "evaluated_ms" IS NOT NULL;
