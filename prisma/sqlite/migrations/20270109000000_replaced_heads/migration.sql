-- Any link's hash can have been saved as a head, so retention keeps a short digest of each that it replaces (ADR 0090).
CREATE TABLE "replaced_heads" (
    "cluster_id" INTEGER NOT NULL,
    "seq" INTEGER NOT NULL,
    "digests" BLOB NOT NULL,
    PRIMARY KEY ("cluster_id", "seq")
);

-- The size limit has removed the chart counts and workload states before this time.
ALTER TABLE "epoch" ADD COLUMN "derived_from_ms" BIGINT;
