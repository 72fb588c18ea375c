-- Set for a gap that a repair has recorded. A key that was written in it can be outdated up to this revision (ADR 0250).
ALTER TABLE "gap" ADD COLUMN "stale_through" BIGINT;
