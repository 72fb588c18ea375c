-- The incidents of Kubernetes objects. `document` has their symptoms and causes as references to the history.
CREATE TABLE "problem" (
    "cluster_id" INTEGER NOT NULL,
    "id" TEXT NOT NULL,
    "from_ms" BIGINT NOT NULL,
    "to_ms" BIGINT NOT NULL,
    "state" TEXT NOT NULL,
    "document" TEXT NOT NULL,
    PRIMARY KEY ("cluster_id", "id")
);
CREATE INDEX "problem_time" ON "problem"("cluster_id", "state", "to_ms");

-- `document` says which times were searched for problems. `version` increases with every write of results.
CREATE TABLE "problem_progress" (
    "cluster_id" INTEGER NOT NULL PRIMARY KEY,
    "version" BIGINT NOT NULL,
    "document" TEXT NOT NULL
);
