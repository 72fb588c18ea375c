-- The other requests that can have made the change, as JSON: [[page_id, place], ...]. NULL if there are none.
ALTER TABLE "audit_match" ADD COLUMN "alternatives" TEXT;

-- Earlier versions could mark a no-op request as the exact author. The collector evaluates the reopened pages again.
UPDATE "audit_match" SET "certainty" = 1 WHERE "certainty" = 0;
DROP INDEX "audit_page_open";
UPDATE "audit_page" SET "joined" = false WHERE "packed" IS NOT NULL;
CREATE INDEX "audit_page_open" ON "audit_page"("cluster_id", "last_ms", "id") WHERE "joined" = false;
