-- A transition says whether its workload is a run, and of which series (ADR 0095). Existing rows keep NULL.
ALTER TABLE "workload_step" ADD COLUMN "run" SMALLINT;
ALTER TABLE "workload_step" ADD COLUMN "series" TEXT;
