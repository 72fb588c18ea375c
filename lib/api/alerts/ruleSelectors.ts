import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { isLimited } from '../../access'
import { builtInRules } from '../../alerts/builtin'
import { directRules } from '../../alerts/notify/directAlerts'
import { effectiveRules } from '../../alerts/rules/effectiveRules'
import {
  type ChannelInput,
  channelInput,
  type LabelMatcher,
  type RuleChannels,
  settingsChannelId,
  settingsChannelName,
} from '../../contract'
import { compileMatchers } from '../../contract/alerts/labelMatch'
import { renamedMatcher } from '../../contract/alerts/renamedMatcher'
import { joinMatchers, selects, splitMatchers, withRule } from '../../contract/plain'
import { badRequest } from '../../core/errors'
import { escapeRegExp } from '../../core/text/escapeRegExp'
import type { WriteScope } from '../../query/common/writeScope'
import type { ChangedChannel, SilenceRow } from '../../store'

/** Channels and silences select a rule by its name. Unless they follow a rename, alerts silently stop or start arriving. */

const withMatchers = z.looseObject({ matchers: channelInput.shape.matchers })

/** Returns the channels that must be saved with a rule. Rejects a rename or a choice that one of them cannot follow. */
export async function changedChannels(
  scope: WriteScope,
  { from, to }: { readonly from: string; readonly to: string },
  { add, remove }: Pick<RuleChannels, 'add' | 'remove'>,
): Promise<ChangedChannel[]> {
  const stored = await scope.reader.channels()
  const configured = scope.notify.settings.channels
  for (const id of [...add, ...remove]) {
    if (configured.some(({ name }) => settingsChannelId(name) === id))
      throw badRequest(
        'channels',
        `The channel ${settingsChannelName(id)} is defined in the configuration file. Change it there.`,
      )
    if (!stored.some((row) => row.id === id)) throw badRequest('channels', 'One of the channels no longer exists.')
  }
  const isRenamed = (matcher: LabelMatcher) => renamedMatcher(matcher, from, to) !== matcher
  const rows = stored.flatMap((row) => {
    const { data } = withMatchers.safeParse(row.document)
    if (data === undefined) return []
    const renamed = data.matchers.map((matcher) => renamedMatcher(matcher, from, to))
    const isChosen = add.includes(row.id) || remove.includes(row.id)
    const matchers = isChosen ? selecting(renamed, to, add.includes(row.id)) : renamed
    if (isDeepStrictEqual(matchers, data.matchers)) return []
    return { ...row, document: { ...data, matchers }, updatedMs: scope.nowMs, replaces: row }
  })
  const fixed = configured.find(({ matchers }) => matchers.some(isRenamed))
  if (isLimited(scope.caller) && (fixed !== undefined || rows.length > 0))
    throw badRequest('name', 'A channel selects this rule by name. Ask an editor of all clusters to rename it.')
  if (fixed !== undefined)
    throw badRequest(
      'name',
      `The channel ${fixed.name} in the configuration file selects this rule by name. Let it match both names first.`,
    )
  for (const { name, document } of rows) checkMatchers(name, document.matchers)
  return rows
}

/** Adds a rule to the matchers of a channel, or removes it. They accept the same alerts of all other rules. */
export function selecting(matchers: LabelMatcher[], name: string, isSelected: boolean): LabelMatcher[] {
  const { rules, others } = splitMatchers(matchers)
  return selects(rules, name) === isSelected ? matchers : joinMatchers(withRule(rules, name, isSelected), others)
}

/** A channel whose stored matchers exceed the limits could not be read again. */
export function checkMatchers(channel: string, matchers: readonly LabelMatcher[]): void {
  if (!withMatchers.safeParse({ matchers }).success)
    throw badRequest('channels', `The channel ${channel} has too many rules or labels. Remove some of them first.`)
}

/**
 * Returns the silences that must be saved with the renamed rule. They match both names, because queued messages and the
 * alerts of earlier changes keep the old one.
 */
export async function renamedSilences(scope: WriteScope, from: string, to: string): Promise<SilenceRow[]> {
  const rows = (await scope.reader.silences(scope.nowMs)).flatMap((row) => {
    const matchers = row.matchers.map((matcher) => widened(matcher, from, to))
    return matchers.some((one, at) => one !== row.matchers[at]) ? { ...row, matchers, updatedMs: scope.nowMs } : []
  })
  if (isLimited(scope.caller) && rows.length > 0)
    throw badRequest('name', 'A silence selects this rule by name. Ask an editor of all clusters to rename it.')
  return rows
}

/** Returns a function that says why a channel can receive nothing, as after a rule was renamed in the configuration file. */
export async function missingRuleCheck({ reader, caller }: WriteScope) {
  const rules = effectiveRules(builtInRules, await reader.alertRules())
  const names = [...rules.map(({ rule }) => rule.name), ...directRules]
  return ({ matchers }: Pick<ChannelInput, 'matchers'>): string | null => {
    const own = matchers.filter(({ name }) => name === 'alertname')
    const matches = compileMatchers(own)
    // An empty list of rules was chosen on purpose.
    if (own.some(({ op, value }) => op === '=' && value === '')) return null
    // A limited caller does not see every rule.
    if (isLimited(caller) || names.some((alertname) => matches({ alertname }))) return null
    const selector = own.map(({ name, op, value }) => `${name}${op}${JSON.stringify(value)}`).join(', ')
    return `No rule matches ${selector}, so this channel receives nothing. The rule may have been renamed or deleted.`
  }
}

function widened(matcher: LabelMatcher, from: string, to: string): LabelMatcher {
  const { name, op, value } = matcher
  const isLiteral = op === '=' || op === '!='
  const pattern = isLiteral ? escapeRegExp(value) : value
  const matches = compileMatchers([{ name, op: '=~', value: pattern }])
  if (name !== 'alertname' || !matches({ alertname: from }) || matches({ alertname: to })) return matcher
  return { name, op: op === '=' || op === '=~' ? '=~' : '!~', value: `${pattern}|${escapeRegExp(to)}` }
}
