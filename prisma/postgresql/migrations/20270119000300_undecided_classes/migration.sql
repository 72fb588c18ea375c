-- A class that the configuration file omits was kept forever, and now gets its default period (ADR 0005). For an existing
-- cluster, that waits for a decision. Only a policy from Settings that was in effect is known to name every class.
ALTER TABLE "cluster" ADD COLUMN "undecided_classes" TEXT;
UPDATE "cluster" SET "undecided_classes" = '["heartbeats","events","status"]'
WHERE "id" NOT IN (SELECT "cluster_id" FROM "retention_policy")
   OR "id" IN (SELECT "cluster_id" FROM "snapshot" WHERE "document" LIKE '%"hasFileRetention":true%');
