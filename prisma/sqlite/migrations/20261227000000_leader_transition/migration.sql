-- How leadership changed hands: see lib/contract/leaderTransition.ts. NULL in rows written by earlier versions.
ALTER TABLE "leader_change" ADD COLUMN "transition" TEXT;
