'use client'

import { useDenialReason } from '@/app/_client/session'
import { Button, IconButton } from '@/app/_ui/Button'
import { type Channel, selects, splitMatchers } from '@/lib/contract/plain'
import { channelLimits, type RoutedRule } from '../channels/channelLimits'
import { Tick } from '../channels/Tick'
import { useMatching } from '../useMatching'
import type { ChannelChoices } from './ruleFormDraft'

interface NotifyLineProps {
  readonly channels: readonly Channel[]
  readonly rule: RoutedRule
  /** Channels have this name until the rule is saved. */
  readonly savedName: string | undefined
  readonly choices: ChannelChoices
  readonly change: (part: Partial<ChannelChoices>) => void
  readonly onOpen: (id: string) => void
  readonly onAdd: () => void
}

/** Lists all channels, and ticks those that will receive the rule once it is saved. */
export function NotifyLine({ channels, rule, savedName = rule.name, choices, change, onOpen, onAdd }: NotifyLineProps) {
  const mayEdit = useDenialReason('changeChannel') === null
  const matching = useMatching()
  const { ticks, newChannel } = choices
  return (
    <fieldset className="rule-line">
      <legend className="visually-hidden">Channels</legend>
      and notify
      {channels.length === 0 && newChannel === null && <b>no channel</b>}
      {matching &&
        channels.map(({ id, name, enabled, readOnly, health, minSeverity, matchers }) => {
          const { rules, others } = splitMatchers(
            matchers.map((one) => matching.renamedMatcher(one, savedName, rule.name)),
          )
          const notes = [!enabled ? 'disabled' : health.state === 'failing' && 'failing', readOnly && 'config file']
          const choose = (isSelected: boolean) =>
            change({ ticks: [...ticks.filter((tick) => tick.id !== id), { id, isSelected }] })
          return (
            <span key={id} className="rule-channel">
              <Tick
                label={name}
                note={notes.filter(Boolean).join(', ')}
                isSelected={ticks.find((tick) => tick.id === id)?.isSelected ?? selects(rules, rule.name)}
                limits={channelLimits({ minSeverity, matchers: others }, rule, matching)}
                onChange={mayEdit && !readOnly ? choose : undefined}
              />
              <IconButton icon="settings" label={`Open the channel ${name}`} onClick={() => onOpen(id)} />
            </span>
          )
        })}
      {newChannel !== null && (
        <Tick label={newChannel.name || 'New channel'} note="not saved yet" isSelected limits={undefined} />
      )}
      {mayEdit && (
        <Button icon="plus" onClick={onAdd}>
          Add a channel
        </Button>
      )}
    </fieldset>
  )
}
