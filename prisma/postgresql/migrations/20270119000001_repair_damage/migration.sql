-- Its conversion in lib/store/sql/conversions has repaired what a full disk had damaged (ADR 0250).
DELETE FROM "upkeep" WHERE "name" LIKE 'damage check %';
