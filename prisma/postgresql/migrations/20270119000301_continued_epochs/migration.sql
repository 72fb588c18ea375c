-- The epoch that has the history up to "resumes_after". So far, only a change of scope continued an epoch (ADR 0011).
ALTER TABLE "epoch" ADD COLUMN "continues" BIGINT;
UPDATE "epoch" SET "continues" = "epoch" - 1 WHERE "resumes_after" IS NOT NULL;
