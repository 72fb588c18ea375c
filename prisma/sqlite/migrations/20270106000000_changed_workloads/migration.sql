-- These columns tell a reader which of its kept list rows are outdated. See lib/store/sql/workloads/keptRows.ts.
ALTER TABLE "derivation" ADD COLUMN "rewinds" INTEGER NOT NULL DEFAULT 0;
ALTER TABLE "workload" ADD COLUMN "changed_revision" BIGINT NOT NULL DEFAULT 0;
UPDATE "workload" SET "changed_revision" = coalesce((SELECT "through" FROM "derivation" WHERE "epoch_id" = "workload"."epoch_id"), 0);
