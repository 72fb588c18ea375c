-- A seal restores the credentials that were guessed in a change's value. `seal_key` says which key it needs (ADR 0101).
ALTER TABLE "change" ADD COLUMN "seal" BYTEA;
ALTER TABLE "change" ADD COLUMN "seal_key" BIGINT;
CREATE INDEX "change_seal" ON "change"("epoch_id", "seal_key", "revision") WHERE "seal_key" IS NOT NULL;
