-- The changes of etcd's own users and roles, and their last known state (ADR 0230).
CREATE TABLE "auth_change" (
    "id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
    "cluster_id" INTEGER NOT NULL,
    "from_ms" BIGINT NOT NULL,
    "to_ms" BIGINT NOT NULL,
    "widens" BOOLEAN NOT NULL,
    "document" TEXT NOT NULL
);
CREATE INDEX "auth_change_at" ON "auth_change"("cluster_id", "to_ms");

CREATE TABLE "auth_state" (
    "cluster_id" INTEGER NOT NULL PRIMARY KEY,
    "since_ms" BIGINT NOT NULL,
    "document" TEXT NOT NULL
);
