import { Status } from '@/app/_ui/StatusMark'
import { WithCode } from '@/app/_ui/WithCode'
import type { Cluster } from '@/lib/contract'
import { isLostPermission, v2InUseMessage } from '@/lib/contract/plain'
import { acceptRoleAdvice, unreadableWarnings } from '@/lib/format/unreadable'

/** Names the problems of a cluster that keep keys from being recorded, and what to do about them. */
export function RecordingNotes({ cluster }: { cluster: Cluster | undefined }) {
  if (cluster === undefined) return null
  const { restrictions, storedRevision, state, unreadable = [] } = cluster
  const notes = [
    ...unreadableWarnings(unreadable).map((text) => ({ tone: 'warn' as const, text })),
    cluster.freshness?.resources?.some(isLostPermission) && {
      tone: 'warn' as const,
      text: `etcdscope has lost permissions. ${acceptRoleAdvice(cluster.name)}`,
    },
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
