-- The counts of each closed hour and day (ADR 0103). The hourly census covers existing rows in the background.
CREATE TABLE "period_sum" (
    "cluster_id" BIGINT NOT NULL,
    "width_ms" BIGINT NOT NULL,
    "dimension" BIGINT NOT NULL,
    "end_ms" BIGINT NOT NULL,
    "counts" BYTEA NOT NULL,
    PRIMARY KEY ("cluster_id", "width_ms", "dimension", "end_ms")
);
