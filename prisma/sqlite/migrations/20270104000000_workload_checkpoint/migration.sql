-- A cache that shortens a restart. See lib/workloads/checkpoint.ts. Any row can be deleted.
CREATE TABLE "workload_checkpoint" (
    "cluster_id" INTEGER NOT NULL,
    "page" INTEGER NOT NULL,
    "bytes" BLOB NOT NULL,
    PRIMARY KEY ("cluster_id", "page")
);
