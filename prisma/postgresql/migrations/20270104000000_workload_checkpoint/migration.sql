-- A cache that shortens a restart. See lib/workloads/checkpoint.ts. Any row can be deleted.
CREATE TABLE "workload_checkpoint" (
    "cluster_id" BIGINT NOT NULL,
    "page" BIGINT NOT NULL,
    "bytes" BYTEA NOT NULL,
    PRIMARY KEY ("cluster_id", "page")
);
