-- A hash of the cluster names in the configuration that last listed this cluster.
ALTER TABLE "cluster" ADD COLUMN "list_id" TEXT;
-- When the cluster was removed from the configuration, or archived by an admin.
ALTER TABLE "cluster" ADD COLUMN "archived_ms" BIGINT;
-- After a rename, the name that the configuration still uses.
ALTER TABLE "cluster" ADD COLUMN "renamed_from" TEXT;
-- The cluster is hidden, and a collector is erasing its rows.
ALTER TABLE "cluster" ADD COLUMN "deleted" BOOLEAN NOT NULL DEFAULT false;
