-- A block describes the changes of the revisions in (after_revision, through] in columns (ADR 0280). It replaces the
-- tables that are dropped below. What most reads need comes first.
CREATE TABLE "change_block" (
    "epoch_id" INTEGER NOT NULL,
    "through" BIGINT NOT NULL,
    "after_revision" BIGINT NOT NULL,
    "stamp" BIGINT NOT NULL,
    "first_ms" BIGINT NOT NULL,
    "last_ms" BIGINT NOT NULL,
    "changes" INTEGER NOT NULL,
    "unindexed_kinds" BLOB,
    "kinds" BLOB NOT NULL,
    "line_grams" BLOB,
    "grams" BLOB NOT NULL,
    "kind_of_row" BLOB NOT NULL,
    "key_ids" BLOB NOT NULL,
    "key_of_row" BLOB NOT NULL,
    "offsets" BLOB NOT NULL,
    "ordinals" BLOB NOT NULL,
    "times" BLOB NOT NULL,
    "sizes" BLOB NOT NULL,
    "summary_of_row" BLOB NOT NULL,
    "line_words" BLOB,
    "words" BLOB NOT NULL,
    PRIMARY KEY ("epoch_id", "through")
);

-- How far the census has marked deleted keys.
ALTER TABLE "epoch" ADD COLUMN "census_through" BIGINT;
ALTER TABLE "epoch" ADD COLUMN "census_late_seq" INTEGER;
UPDATE "epoch" SET "census_through" = (SELECT min("through") FROM "census" WHERE "epoch_id" = "epoch"."id"),
    "census_late_seq" = (SELECT min("late_seq") FROM "census" WHERE "epoch_id" = "epoch"."id");

DROP TABLE "census";
DROP TABLE "change_count";
DROP TABLE "marked_change";
DROP TABLE "summary_filter";
ALTER TABLE "summary_page" DROP COLUMN "late";
-- These dimensions counted the kept changes by key, resource and namespace.
DELETE FROM "period_sum" WHERE "dimension" >= 5;
