import { Status } from '@/app/_ui/StatusMark'
import { WithCode } from '@/app/_ui/WithCode'
import type { Cluster } from '@/lib/contract'
import { isClusterProblem, isLostPermission, v2InUseMessage } from '@/lib/contract/plain'
import { scopeText } from '@/lib/core/cluster/recordingScope'
import { acceptRoleAdvice, unreadableSentences, unreadableSummary } from '@/lib/format/unreadable'

/** Explains why some or all keys of a cluster are missing from its history. */
export function RecordingNotes({ cluster }: { cluster: Cluster | undefined }) {
  if (cluster === undefined) return null
  const { scope, restrictions, storedRevision, state, unreadable = [] } = cluster
  const limits = unreadableSummary(unreadable.filter((one) => !isClusterProblem(one)))
  const notes = [
    ...unreadableSentences(unreadable.filter(isClusterProblem)).map((text) => ({ tone: 'warn' as const, text })),
    limits !== null && { tone: 'info' as const, text: `${limits}.` },
    cluster.freshness?.resources?.some(isLostPermission) && {
      tone: 'warn' as const,
      text: `etcdscope has lost permissions. ${acceptRoleAdvice(cluster.name)}`,
    },
    scope && { tone: 'info' as const, text: `Only part of this cluster is recorded: ${scopeText(scope)}.` },
    restrictions.some(({ what }) => what === v2InUseMessage) && { tone: 'warn' as const, text: `${v2InUseMessage}.` },
    state === 'live' &&
      storedRevision === '1' && { tone: 'info' as const, text: 'Connected. This etcd has no keys yet.' },
  ].filter((note) => note !== undefined && note !== false)
  return notes.map(({ tone, text }) => (
    <p key={text} className="recording-note">
      <Status tone={tone}>
        <span>
          <WithCode text={text} />
        </span>
      </Status>
    </p>
  ))
}
