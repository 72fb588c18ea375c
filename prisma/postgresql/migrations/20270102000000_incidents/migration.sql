-- `document` is the diagnosis as JSON. `metrics` is the compressed comparison and charts.
CREATE TABLE "incident" (
    "cluster_id" BIGINT NOT NULL,
    "id" TEXT COLLATE "C" NOT NULL,
    "from_ms" BIGINT NOT NULL,
    "to_ms" BIGINT NOT NULL,
    "state" TEXT COLLATE "C" NOT NULL,
    "document" TEXT COLLATE "C" NOT NULL,
    "metrics" BYTEA,
    PRIMARY KEY ("cluster_id", "id")
);
CREATE INDEX "incident_time" ON "incident"("cluster_id", "state", "to_ms");

-- The operations of the ten minutes from `at_ms`, or the causes of the leader change at `at_ms`, as JSON.
CREATE TABLE "analysis_result" (
    "cluster_id" BIGINT NOT NULL,
    "kind" TEXT COLLATE "C" NOT NULL,
    "at_ms" BIGINT NOT NULL,
    "document" TEXT COLLATE "C" NOT NULL,
    PRIMARY KEY ("cluster_id", "kind", "at_ms")
);

-- Times before `through_ms` are analyzed or queued. `version` increases with every write of results.
CREATE TABLE "analysis_progress" (
    "cluster_id" BIGINT NOT NULL PRIMARY KEY,
    "through_ms" BIGINT NOT NULL,
    "version" BIGINT NOT NULL
);

-- The ten minutes from `from_ms` have data that is not analyzed yet.
CREATE TABLE "analysis_queue" (
    "cluster_id" BIGINT NOT NULL,
    "from_ms" BIGINT NOT NULL,
    "queued_ms" BIGINT NOT NULL,
    PRIMARY KEY ("cluster_id", "from_ms")
);

CREATE TABLE "incident_note" (
    "cluster_id" BIGINT NOT NULL,
    "incident_id" TEXT COLLATE "C" NOT NULL,
    "seq" BIGINT NOT NULL,
    "at_ms" BIGINT NOT NULL,
    "author" TEXT COLLATE "C",
    "text" TEXT COLLATE "C" NOT NULL,
    "verdict" TEXT COLLATE "C",
    "cause" TEXT COLLATE "C",
    PRIMARY KEY ("cluster_id", "incident_id", "seq")
);

-- The end of the latest incident that keeps this line.
ALTER TABLE "log_line" ADD COLUMN "incident_ms" BIGINT;

-- Existing installations keep the leader rules that new ones have disabled. See effectiveRules.ts.
INSERT INTO "alert_rule" ("id", "name", "source", "document", "updated_ms")
    SELECT 'all-leader-rules', 'all-leader-rules', 'builtin', '{}', 0 WHERE EXISTS (SELECT 1 FROM "cluster");
