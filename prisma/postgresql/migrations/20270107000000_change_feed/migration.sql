-- How far each rule that reports changes has followed a cluster. See lib/alerts/engine/eventFeeds.ts.
CREATE TABLE "alert_feed" (
    "cluster_id" BIGINT NOT NULL,
    "rule_id" TEXT NOT NULL,
    "document" TEXT NOT NULL,
    PRIMARY KEY ("cluster_id", "rule_id")
);

-- An earlier release has already reported the changes before this time.
ALTER TABLE "alert_engine" ADD COLUMN "feeds_from_ms" BIGINT NOT NULL DEFAULT 0;
UPDATE "alert_engine" SET "feeds_from_ms" = coalesce("evaluated_ms", CAST(extract(epoch FROM now()) * 1000 AS BIGINT))
WHERE EXISTS (SELECT 1 FROM "cluster");

-- The revisions up to this one were written before the recording of the epoch began.
ALTER TABLE "epoch" ADD COLUMN "first_read_through" BIGINT;

-- The weekly schedule of a repeating silence, as JSON.
ALTER TABLE "silence" ADD COLUMN "schedule" TEXT;

-- The times that have an audit log. See lib/store/sql/audit/periods.ts.
CREATE TABLE "audit_period" (
    "cluster_id" BIGINT NOT NULL,
    "connected" BOOLEAN NOT NULL,
    "from_ms" BIGINT NOT NULL,
    "to_ms" BIGINT NOT NULL,
    PRIMARY KEY ("cluster_id", "connected", "from_ms")
);

INSERT INTO "audit_period" ("cluster_id", "connected", "from_ms", "to_ms")
SELECT "cluster_id", false, min("from_ms"), max("to_ms") FROM (
    SELECT *, sum("starts") OVER (PARTITION BY "cluster_id" ORDER BY "from_ms", "to_ms") AS "period" FROM (
        SELECT *, CASE WHEN "from_ms" - max("to_ms") OVER (
            PARTITION BY "cluster_id" ORDER BY "from_ms", "to_ms" ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
        ) <= 300000 THEN 0 ELSE 1 END AS "starts" FROM (
            SELECT "cluster_id", min("first_ms") AS "from_ms", max("last_ms") AS "to_ms" FROM "audit_page"
            GROUP BY "cluster_id", "last_ms" / 300000
        ) AS "buckets"
    ) AS "marked"
) AS "numbered" GROUP BY "cluster_id", "period";

-- Earlier releases did not store where a page came from. An import fills its pages, but a connected log adds small ones.
INSERT INTO "audit_period" ("cluster_id", "connected", "from_ms", "to_ms")
SELECT "cluster_id", true, min("from_ms"), max("to_ms") FROM (
    SELECT *, sum("starts") OVER (PARTITION BY "cluster_id" ORDER BY "from_ms", "to_ms") AS "period" FROM (
        SELECT *, CASE WHEN "from_ms" - max("to_ms") OVER (
            PARTITION BY "cluster_id" ORDER BY "from_ms", "to_ms" ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
        ) <= 604800000 THEN 0 ELSE 1 END AS "starts" FROM (
            SELECT "cluster_id", min("first_ms") AS "from_ms", max("last_ms") AS "to_ms" FROM "audit_page"
            GROUP BY "cluster_id", "last_ms" / 300000 HAVING count(CASE WHEN "requests" < 1000 THEN 1 END) >= 3
        ) AS "buckets"
    ) AS "marked"
) AS "numbered" GROUP BY "cluster_id", "period";
