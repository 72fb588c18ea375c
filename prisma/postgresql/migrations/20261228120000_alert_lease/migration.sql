-- One row for each alert process that is configured for a cluster. The row with a token evaluates the cluster's rules.
CREATE TABLE "alert_lease" (
    "cluster_id" BIGINT NOT NULL,
    "owner" TEXT COLLATE "C" NOT NULL,
    "token" BIGINT,
    "expires_ms" BIGINT NOT NULL,
    "evaluated_ms" BIGINT,
    "error" TEXT COLLATE "C",
    PRIMARY KEY ("cluster_id", "owner")
);
