'use client'

import { useDenialReason } from '@/app/_client/session'
import { useApiItems } from '@/app/_client/useApi'
import { Button } from '@/app/_ui/Button'
import type { AlertRuleInput } from '@/lib/contract'
import { matchingChannels } from './matchingChannels'

interface NotifyLineProps {
  readonly cluster: string
  readonly draft: AlertRuleInput
  /** Opens the form of the channel with this ID, or an empty form for `new`. */
  readonly onOpenChannel: (id: string) => void
}

/** Shows the channels whose filters match the rule's alerts. A rule does not name its channels. */
export function NotifyLine({ cluster, draft, onOpenChannel }: NotifyLineProps) {
  const mayAdd = useDenialReason('createChannel') === null
  const { data: channels } = useApiItems('channels', {}, { enabled: useDenialReason('channels') === null })
  if (channels === undefined) return null
  const matching = matchingChannels(draft, channels, cluster)
  return (
    <div className="rule-line">
      and notify
      {matching.length === 0 && <b>no channel</b>}
      {matching.map(({ id, name, health }) => (
        <Button
          key={id}
          className="max-w-full"
          tone={health.state === 'failing' ? 'danger' : 'plain'}
          onClick={() => onOpenChannel(id)}
        >
          <bdi className="truncate" title={name}>
            {name}
          </bdi>
          {health.state === 'failing' && ' (failing)'}
        </Button>
      ))}
      {mayAdd && (
        <Button icon="plus" onClick={() => onOpenChannel('new')}>
          Add a channel
        </Button>
      )}
    </div>
  )
}
