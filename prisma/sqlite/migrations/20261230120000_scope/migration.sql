-- The part of the cluster that an epoch records, as JSON. It is null for the whole cluster.
ALTER TABLE "epoch" ADD COLUMN "scope" TEXT;
-- After a change of scope, the revision at which the previous epoch ended.
ALTER TABLE "epoch" ADD COLUMN "resumes_after" BIGINT;
