-- A message now stays queued for as long as it is owed (ADR 0010). Earlier releases gave up on it instead. Only the last
-- one of a group is queued again, because an older one could undo what a later one has said.
UPDATE "notification" SET state = 'rejected', ended_ms = NULL
WHERE state = 'failed' AND id IN (SELECT max(id) FROM notification GROUP BY channel_id, group_key);

-- Sent messages are now the record of what a channel has heard. Earlier releases deleted them after a week, also if
-- their alerts still fired. A group knows which of its alerts it has announced.
INSERT INTO "notification" (channel_id, group_key, key, state, attempts, created_ms, ended_ms, document)
SELECT channel_id, group_key, 'heard-' || row_number() OVER (ORDER BY channel_id, group_key), 'sent', 1, last_ms, last_ms,
    '{"reason":"firing","alerts":[]}'
FROM (SELECT g.channel_id, g.group_key, coalesce(json_extract(g.document, '$.lastMs'), 0) AS last_ms FROM notify_group AS g
    WHERE EXISTS (SELECT 1 FROM json_each(g.document, '$.members') AS m WHERE json_extract(m.value, '$.told') IS NOT NULL AND NOT EXISTS (
        SELECT 1 FROM notification_alert AS about JOIN notification AS own ON own.id = about.notification_id
        WHERE about.alert_id = json_extract(m.value, '$.alert.id') AND own.channel_id = g.channel_id))) AS groups_of_old_alerts;

INSERT INTO "notification_alert" (alert_id, notification_id)
SELECT DISTINCT json_extract(m.value, '$.alert.id'), n.id
FROM notification AS n JOIN notify_group AS g ON g.channel_id = n.channel_id AND g.group_key = n.group_key,
    json_each(g.document, '$.members') AS m
WHERE n.key LIKE 'heard-%' AND json_extract(m.value, '$.told') IS NOT NULL AND NOT EXISTS (
        SELECT 1 FROM notification_alert AS about JOIN notification AS own ON own.id = about.notification_id
        WHERE about.alert_id = json_extract(m.value, '$.alert.id') AND own.channel_id = g.channel_id);
