-- `document` is the diagnosis as JSON. `metrics` is the compressed comparison and charts.
CREATE TABLE "incident" (
    "cluster_id" INTEGER NOT NULL,
    "id" TEXT NOT NULL,
    "from_ms" BIGINT NOT NULL,
    "to_ms" BIGINT NOT NULL,
    "state" TEXT NOT NULL,
    "document" TEXT NOT NULL,
    "metrics" BLOB,
    PRIMARY KEY ("cluster_id", "id")
);
CREATE INDEX "incident_time" ON "incident"("cluster_id", "state", "to_ms");

-- The operations of the ten minutes from `at_ms`, or the causes of the leader change at `at_ms`, as JSON.
CREATE TABLE "analysis_result" (
    "cluster_id" INTEGER NOT NULL,
    "kind" TEXT NOT NULL,
    "at_ms" BIGINT NOT NULL,
    "document" TEXT NOT NULL,
    PRIMARY KEY ("cluster_id", "kind", "at_ms")
) WITHOUT ROWID;

-- Times before `through_ms` are analyzed or queued. `version` increases with every write of results.
CREATE TABLE "analysis_progress" (
    "cluster_id" INTEGER NOT NULL PRIMARY KEY,
    "through_ms" BIGINT NOT NULL,
    "version" BIGINT NOT NULL
);

-- The ten minutes from `from_ms` have data that is not analyzed yet.
CREATE TABLE "analysis_queue" (
    "cluster_id" INTEGER NOT NULL,
    "from_ms" BIGINT NOT NULL,
    "queued_ms" BIGINT NOT NULL,
    PRIMARY KEY ("cluster_id", "from_ms")
) WITHOUT ROWID;

CREATE TABLE "incident_note" (
    "cluster_id" INTEGER NOT NULL,
    "incident_id" TEXT NOT NULL,
    "seq" INTEGER NOT NULL,
    "at_ms" BIGINT NOT NULL,
    "author" TEXT,
    "text" TEXT NOT NULL,
    "verdict" TEXT,
    "cause" TEXT,
    PRIMARY KEY ("cluster_id", "incident_id", "seq")
);

-- The end of the latest incident that keeps this line.
ALTER TABLE "log_line" ADD COLUMN "incident_ms" BIGINT;

-- Existing installations keep the leader rules that new ones have disabled. See effectiveRules.ts.
INSERT INTO "alert_rule" ("id", "name", "source", "document", "updated_ms")
    SELECT 'all-leader-rules', 'all-leader-rules', 'builtin', '{}', 0 WHERE EXISTS (SELECT 1 FROM "cluster");
