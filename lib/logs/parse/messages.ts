import type { LogKind } from '../../contract/clusters/logKinds'

/**
 * The known messages of etcd 3.4 to 3.7. The first match decides the kind. A named group becomes the field of that
 * name, which is how the text formats get the fields that zap logs separately.
 */

/** What `<name>` matches in a pattern. `<id>` and `<any>` are not captured. */
const placeholders: Readonly<Record<string, string>> = {
  id: '[0-9a-f]{1,16}',
  any: '.{0,300}?',
  peer: '[0-9a-f]{1,16}',
  memberId: '[0-9a-f]{1,16}',
  term: String.raw`\d{1,15}`,
  revision: String.raw`\d{1,19}`,
  voters: '[0-9a-f ]{0,400}',
  learners: '[0-9a-f ]{0,400}',
  error: '.*',
  remote: '[^"]{0,100}',
}

function groupOf(_: string, name: string): string {
  const pattern = placeholders[name] ?? String.raw`[^\s,()\]]{1,100}`
  return name === 'id' || name === 'any' ? pattern : `(?<${name}>${pattern})`
}

const rule = (kind: LogKind, ...patterns: string[]) => ({
  kind,
  patterns: patterns.map((pattern) => new RegExp(`^${pattern.replace(/<(\w+)>/g, groupOf)}`)),
})

const r = String.raw

export const messageRules = [
  rule('slow-apply', 'apply request took too long'),
  rule('slow-trace', r`trace(\[\d+\] |$)`),
  rule('slow-call', 'request stats'),
  rule('apply-failed', 'failed to apply request'),
  rule('slow-fsync', 'slow fdatasync', 'sync duration of <tookMs>,'),
  rule(
    'late-heartbeat',
    r`failed to send out heartbeat on time \(exceeded the \S+ timeout for <tookMs>(, to <peer>)?`,
    'leader failed to send out heartbeat on time',
  ),
  rule(
    'slow-read-index',
    'waiting for ReadIndex response took too long',
    'timed out (waiting for|sending) read (index|state)',
  ),
  rule('tick-missed', '(<id> )?A tick missed to fire'),
  rule(
    'clock-drift',
    'prober found high clock drift',
    r`the clock difference against peer <peer> is too high \[<driftMs>`,
  ),
  rule(
    'peer-unhealthy',
    'prober detected unhealthy status',
    'health check for peer <peer> could not connect: <error>',
    'failed to reach the peer URL',
    r`failed to reach the peerURL<any> of member <peer> \(<error>\)$`,
  ),
  rule('peer-inactive', 'peer (<peer> )?became inactive', r`failed to (dial|read|write) <peer> on <any> \(<error>\)$`),
  rule('peer-active', 'peer (<peer> )?became active'),
  rule('peer-stream-lost', 'lost (the )?TCP streaming connection with (remote peer|peer <peer>)'),
  rule('peer-buffer-full', 'dropped internal [Rr]aft message (to <peer> )?since'),
  rule('cluster-mismatch', '<any>cluster ID mismatch'),
  rule(
    'connection-rejected',
    r`rejected connection from "<remote>" \(error "<error>", ServerName`,
    'rejected connection( on <endpoint> endpoint)?',
  ),
  rule('backup', '(sending|successfully sent) database snapshot to client'),
  rule('snapshot-sending', 'sending database snapshot', r`start to send database snapshot \[<any>to <peer>`),
  rule('snapshot-sent', 'sent database snapshot$', r`database snapshot \[<any>to: <peer>\] sent out`),
  rule(
    'snapshot-failed',
    'failed to (send|save incoming) database snapshot',
    r`database snapshot \[<any>to: <peer>\] failed to be sent out \(<error>\)`,
  ),
  rule('snapshot-received', '(receiving|received and saved) database snapshot', 'applying snapshot'),
  rule('compaction', r`finished scheduled compaction( at <revision> \(took <tookMs>\))?`),
  rule('defrag-started', 'defragmenting$', 'starting to defragment'),
  rule('defrag-finished', 'finished defragmenting'),
  rule('quota-exceeded', '(message exceeded backend quota|applying raft message exceeded backend quota)'),
  rule('alarm', 'alarm (<alarm> )?raised( by peer <peer>)?', 'serving /health false due to an alarm'),
  rule(
    'corruption',
    '(found|detected) (different|same) (hash|revision then different hash|compact revision)',
    'found hash mismatch',
    'failed compaction hash check',
    '[Dd]etected compaction hash mismatch',
    '(compact )?revision from follower must be less than',
    'same compact revision then hashes must match',
    '<any>(data inconsistency|data corruption|mismatched hashes)',
  ),
  rule('lease-revoke-failed', 'failed to revoke (lease|<id>)'),
  rule('auth-enabled', 'enabled authentication$', 'Authentication enabled$'),
  rule('auth-failed', 'invalid authentication (was requested|request to user <user>)'),
  rule('invalid-token', 'invalid auth token', 'failed to parse (a JWT|jwt) token', 'invalid (JWT|jwt) token'),
  rule('starting', 'starting an etcd server', 'etcd Version: <version>'),
  rule('ready', 'ready to serve client requests'),
  rule('publish-failed', 'failed to publish local member', 'publish error: <error>'),
  rule('database-locked', 'db file is flocked by another process', 'another etcd process is using'),
  rule('signal', 'received signal; shutting down', 'received <signal> signal, shutting down'),
  rule('stopped', 'closed etcd server'),
  rule(
    'member-removed',
    '<any>member has been permanently removed',
    '(the )?data-dir used by this member must be removed',
  ),
  rule('election-started', '<memberId> is starting a new election at term <term>'),
  rule('role-changed', '<memberId> became <role> at term <term>'),
  rule('leader-elected', r`raft\.node: <memberId> (elected leader|changed leader from <id> to) <peer> at term <term>`),
  rule('leader-lost', r`raft\.node: <memberId> lost leader <peer> at term <term>`),
  rule('quorum-inactive', '<memberId> stepped down to follower since quorum is not active'),
  rule('higher-term', r`<memberId> \[term: \d+\] received a \w+ message with higher term from <peer> \[term: <term>\]`),
  rule('vote-ignored', r`<memberId> \[<any>\] ignored Msg(Pre)?Vote from <peer> `),
  rule(
    'leader-transfer',
    r`<memberId> \[term <term>\] (starts to transfer leadership to|received MsgTimeoutNow from) <peer>`,
  ),
  rule('configuration', r`<id> switched to configuration voters=\(<voters>\)( learners=\(<learners>\))?$`),
  rule('member-added', r`added member( <peer> \[|$)`),
  rule('peer-removed', 'removed member( <peer> from cluster|$)'),
  rule('other', 'name = <name>$', '(re)?starting member <memberId> in cluster'),
]

/** The kinds that etcd 3.4 logs as warnings or errors. The text of syslog and journalctl omits the level. */
const warningKind =
  /^(slow-(apply|fsync|read-index)|(apply|snapshot|lease-revoke)-failed|peer-(unhealthy|stream-lost|buffer-full)|late-heartbeat|tick-missed|clock-drift|quota-exceeded|alarm|invalid-token|quorum-inactive)$/
const errorKind = /^((publish|auth)-failed|cluster-mismatch|disk-full|too-many-files)$/
export const usualLevel = (kind: LogKind) => (errorKind.test(kind) ? 'error' : warningKind.test(kind) ? 'warn' : 'info')

/** Errors of the operating system, which can appear in any message. */
export const errorRules: readonly (readonly [LogKind, RegExp])[] = [
  ['disk-full', /no space left on device|disk quota exceeded/],
  ['too-many-files', /too many open files/],
]
