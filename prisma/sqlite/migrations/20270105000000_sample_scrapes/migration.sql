-- The newest samples, as one row per scrape. lib/store/samples/scrape.ts has the format.
CREATE TABLE "sample_scrape" (
    "id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
    "cluster_id" INTEGER NOT NULL,
    "t_ms" BIGINT NOT NULL,
    "samples" BLOB NOT NULL
);
CREATE INDEX "sample_scrape_time" ON "sample_scrape"("cluster_id", "t_ms");

-- The later samples of the same ten minutes, in the format of a page. Existing rows have none.
ALTER TABLE "sample" ADD COLUMN "later" BLOB;
ALTER TABLE "sample_rollup" ADD COLUMN "later" BLOB;
