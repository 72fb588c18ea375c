-- Kinds are stored as data (ADR 0084). Existing rows keep NULL, so no change is rewritten and every hash stays valid.
ALTER TABLE "epoch" ADD COLUMN "kind" TEXT;
ALTER TABLE "epoch" ADD COLUMN "fell_to" BIGINT;
ALTER TABLE "gap" ADD COLUMN "kind" TEXT;
ALTER TABLE "change" ADD COLUMN "marks" INTEGER;
ALTER TABLE "change" ADD COLUMN "holders" TEXT;

-- This table serves as a partial index of "change". Building a real one would read the whole history.
CREATE TABLE "marked_change" (
    "epoch_id" INTEGER NOT NULL,
    "revision" BIGINT NOT NULL,
    "ordinal" INTEGER NOT NULL,
    "marks" INTEGER NOT NULL,
    PRIMARY KEY ("epoch_id", "revision", "ordinal")
) WITHOUT ROWID;

-- Only the changes up to this revision can lack marks.
ALTER TABLE "epoch" ADD COLUMN "unmarked_through" BIGINT;
UPDATE "epoch" SET "unmarked_through" = (
    SELECT "revision" FROM "change" WHERE "epoch_id" = "epoch"."id" ORDER BY "revision" DESC LIMIT 1
);

-- Several gaps can start at the same revision.
ALTER TABLE "gap" ADD COLUMN "ordinal" INTEGER NOT NULL DEFAULT 0;
DROP INDEX "gap_epoch_id_from_revision_key";
CREATE UNIQUE INDEX "gap_epoch_id_from_revision_ordinal_key" ON "gap"("epoch_id", "from_revision", "ordinal");

-- A resource that had not been listed was stored under the name RESOURCE@MILLISECONDS.
ALTER TABLE "resource_cursor" ADD COLUMN "missing_since_ms" BIGINT;
ALTER TABLE "resource_cursor" ADD COLUMN "is_custom" BOOLEAN NOT NULL DEFAULT false;
INSERT INTO "resource_cursor" ("epoch_id", "resource", "revision", "missing_since_ms")
SELECT "epoch_id", substr("resource", 1, instr("resource", '@') - 1), "revision",
    CAST(CAST(substr("resource", instr("resource", '@') + 1) AS NUMERIC) AS BIGINT)
FROM "resource_cursor" WHERE "resource" LIKE '%@%' ON CONFLICT DO NOTHING;
DELETE FROM "resource_cursor" WHERE "resource" LIKE '%@%';
