-- The health of a workload. It is null in steps that an earlier version derived.
ALTER TABLE "workload_step" ADD COLUMN "health" BIGINT;
ALTER TABLE "workload_step" ADD COLUMN "health_since" BIGINT;
ALTER TABLE "workload_step" ADD COLUMN "health_reason_id" BIGINT;

-- An epoch is derived again when its health rules change. That is in progress while "through" is below "rebuild_through".
ALTER TABLE "derivation" ADD COLUMN "rules" TEXT COLLATE "C";
ALTER TABLE "derivation" ADD COLUMN "rebuild_through" BIGINT;
