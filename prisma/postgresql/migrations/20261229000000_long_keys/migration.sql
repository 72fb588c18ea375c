-- A B-tree entry holds at most 2,704 bytes, but etcd accepts keys of 1.5 MB. The index now holds the first 2,048 bytes of
-- a key and, for a longer key, its SHA-256. lib/store/sql/engine/dialect.ts has the conditions that use the index.
CREATE FUNCTION "key_head"(BYTEA) RETURNS BYTEA LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS 'SELECT pg_catalog.substr($1, 1, 2048)';
CREATE FUNCTION "key_digest"(BYTEA) RETURNS BYTEA LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS 'SELECT CASE WHEN pg_catalog.octet_length($1) > 2048 THEN pg_catalog.sha256($1) ELSE ''''::BYTEA END';

-- The planner inlines these functions, so that a statement binds each key once and still uses the index. A plain second
-- comparison of the whole keys would be correct too, but the planner would count the selectivity of a range twice.
CREATE FUNCTION "key_equals"(BYTEA, BYTEA) RETURNS BOOLEAN LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS 'SELECT key_head($1) = key_head($2) AND key_digest($1) = key_digest($2)';
CREATE FUNCTION "key_at_least"(BYTEA, BYTEA) RETURNS BOOLEAN LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS 'SELECT key_head($1) >= key_head($2) AND (octet_length($1) < 2048 OR $1 >= $2)';
CREATE FUNCTION "key_below"(BYTEA, BYTEA) RETURNS BOOLEAN LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS 'SELECT key_head($1) <= key_head($2) AND $1 <> $2 AND (octet_length($1) < 2048 OR $1 < $2)';

DROP INDEX "key_cluster_id_key_key";
CREATE UNIQUE INDEX "key_cluster_id_key_key" ON "key"("cluster_id", key_head("key"), key_digest("key"));

-- Resources and namespaces are parts of keys. Labels are only compared for equality, and a hash index has no size limit.
DROP INDEX "label_text_key";
ALTER TABLE "label" ADD CONSTRAINT "label_text_key" EXCLUDE USING hash ("text" WITH =);
