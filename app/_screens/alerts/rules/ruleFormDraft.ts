import type { Input } from '@/app/_client/api'
import type { AlertRuleInput } from '@/lib/contract'
import { bodyOf, type ChannelDraft } from '../channels/channelDraft'

/** Only what the user has clicked is sent, so a save never undoes what someone else has done to a channel. */
export interface ChannelChoices {
  readonly ticks: readonly { readonly id: string; readonly isSelected: boolean }[]
  readonly newChannel: ChannelDraft | null
}

export type RuleFormDraft = AlertRuleInput & ChannelChoices

export const withoutChoices = (rule: AlertRuleInput): RuleFormDraft => ({ ...rule, ticks: [], newChannel: null })

export const ruleIn = ({ ticks: _ticks, newChannel: _newChannel, ...rule }: RuleFormDraft): AlertRuleInput => rule

export function channelsBodyOf({ ticks, newChannel }: ChannelChoices): Input<'createAlertRule'>['body']['channels'] {
  if (ticks.length === 0 && newChannel === null) return undefined
  const ids = (isSelected: boolean) => ticks.filter((tick) => tick.isSelected === isSelected).map(({ id }) => id)
  return { add: ids(true), remove: ids(false), ...(newChannel && { create: bodyOf(newChannel) }) }
}
