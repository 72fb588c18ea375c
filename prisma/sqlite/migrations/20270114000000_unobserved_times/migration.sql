-- The revisions whose writes nobody observed, with the nearest known times around them (ADR 0012).
-- `is_receipt` is 1 if the stored times of their changes are those of their receipt, at the end of the interval.
CREATE TABLE "unobserved" (
    "epoch_id" INTEGER NOT NULL,
    "from_revision" BIGINT NOT NULL,
    "to_revision" BIGINT NOT NULL,
    "from_ms" BIGINT NOT NULL,
    "to_ms" BIGINT NOT NULL,
    "is_receipt" INTEGER NOT NULL,
    PRIMARY KEY ("epoch_id", "from_revision")
) WITHOUT ROWID;
CREATE INDEX "unobserved_end" ON "unobserved"("epoch_id", "to_ms");

-- An estimated time is that of the receipt for a plain key. For an object, it is the latest timestamp so far, which is
-- the object's own if it was created, names its writer or advances the time. A first read shows no writes.
INSERT INTO "unobserved" ("epoch_id", "from_revision", "to_revision", "from_ms", "to_ms", "is_receipt")
WITH estimated AS (
    SELECT c.epoch_id, c.revision, c.at_ms, c.op, c.origin, c.manager_id,
        (k.name IS NOT NULL OR k.name_tail IS NOT NULL) AND coalesce(l.text, '') NOT LIKE '_%/%' AS is_object,
        (SELECT p.revision FROM change AS p WHERE p.epoch_id = c.epoch_id AND p.revision < c.revision
            ORDER BY p.revision DESC LIMIT 1) AS before_revision,
        coalesce((SELECT p.at_ms FROM change AS p WHERE p.epoch_id = c.epoch_id AND p.revision < c.revision
            ORDER BY p.revision DESC LIMIT 1), c.at_ms) AS before_ms
    FROM change AS c
    JOIN epoch AS e ON e.id = c.epoch_id
    JOIN key AS k ON k.id = c.key_id
    LEFT JOIN label AS l ON l.id = k.resource_id
    WHERE c.at_source = 1 AND c.ordinal = 0 AND c.revision <= e.cursor_revision
        AND (c.origin = 0 OR c.revision > coalesce(e.first_read_through,
            (SELECT max(g.to_revision) FROM gap AS g WHERE g.epoch_id = e.id AND g.from_revision <= 1), 0))
), undated AS (
    SELECT epoch_id, revision, at_ms,
        CASE WHEN origin = 0 AND NOT is_object THEN before_ms ELSE at_ms END AS from_ms,
        CASE WHEN origin = 0 AND NOT is_object AND (at_ms > before_ms OR before_revision IS NULL) THEN 1 ELSE 0 END AS is_receipt,
        -- Receipts that are minutes apart belong to two restarts.
        CASE WHEN before_revision = lag(revision) OVER (PARTITION BY epoch_id ORDER BY revision)
            AND at_ms - before_ms < 300000 THEN 0 ELSE 1 END AS begins
    FROM estimated
    WHERE NOT (origin = 0 AND is_object AND op <> 2 AND (op = 0 OR manager_id IS NOT NULL OR at_ms > before_ms))
), numbered AS (
    SELECT *, sum(begins) OVER (PARTITION BY epoch_id ORDER BY revision) AS run FROM undated
), runs AS (
    SELECT epoch_id, min(revision) AS from_revision, max(revision) AS to_revision, min(from_ms) AS from_ms,
        max(at_ms) AS last_ms, max(is_receipt) AS is_receipt
    FROM numbered GROUP BY epoch_id, run
)
SELECT epoch_id, from_revision, to_revision, from_ms,
    CASE WHEN is_receipt = 1 THEN last_ms ELSE coalesce(
        (SELECT g.at_ms FROM gap AS g WHERE g.epoch_id = runs.epoch_id AND g.key_prefixes IS NULL AND g.at_ms >= last_ms
            AND g.from_revision <= runs.to_revision AND g.to_revision >= runs.to_revision ORDER BY g.at_ms LIMIT 1),
        -- A timestamp has whole seconds.
        (SELECT n.at_ms + 1000 * n.at_source FROM change AS n WHERE n.epoch_id = runs.epoch_id AND n.revision > runs.to_revision
            AND n.revision <= (SELECT cursor_revision FROM epoch WHERE id = runs.epoch_id) ORDER BY n.revision LIMIT 1),
        max(last_ms, CAST(strftime('%s', 'now') AS INTEGER) * 1000)) END,
    is_receipt
FROM runs;
