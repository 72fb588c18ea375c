import { z } from 'zod'
import { isLimited } from '../../access'
import { builtInRules } from '../../alerts/builtin'
import { directRules } from '../../alerts/notify/directAlerts'
import { effectiveRules } from '../../alerts/rules/effectiveRules'
import { compileMatchers } from '../../contract/alerts/labelMatch'
import { escapeRegExp } from '../../core/text/escapeRegExp'
import { type ChannelInput, type LabelMatcher, labelMatcher } from '../../contract'
import { badRequest } from '../../core/errors'
import type { WriteScope } from '../../query/common/writeScope'
import type { ChannelRow, SilenceRow } from '../../store'

/** Channels and silences select a rule by its name. Unless they follow a rename, alerts silently stop or start arriving. */

const withMatchers = z.looseObject({ matchers: z.array(labelMatcher) })

/** Returns the channels that must be saved with the renamed rule. Rejects the rename if one cannot follow it. */
export async function renamedChannels(scope: WriteScope, from: string, to: string): Promise<ChannelRow[]> {
  const isAffected = (matcher: LabelMatcher) => renamed(matcher, from, to) !== matcher
  const rows = (await scope.reader.channels()).flatMap((row) => {
    const { data } = withMatchers.safeParse(row.document)
    if (!data?.matchers.some(isAffected)) return []
    const document = { ...data, matchers: data.matchers.map((matcher) => renamed(matcher, from, to)) }
    return { ...row, document, updatedMs: scope.nowMs }
  })
  const configured = scope.notify.settings.channels.find(({ matchers }) => matchers.some(isAffected))
  if (isLimited(scope.caller) && (configured !== undefined || rows.length > 0))
    throw badRequest('name', 'A channel selects this rule by name. Ask an editor of all clusters to rename it.')
  const stuck = configured ?? rows.find(({ document }) => !withMatchers.safeParse(document).success)
  if (stuck === undefined) return rows
  const place = stuck === configured ? ' in the configuration file' : ''
  throw badRequest(
    'name',
    `The channel ${stuck.name}${place} selects this rule by name. Let it match both names first.`,
  )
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

/** Replaces the name where it is the value, or one of a pattern's alternatives. A wider pattern names no single rule. */
function renamed(matcher: LabelMatcher, from: string, to: string): LabelMatcher {
  const { name, op, value } = matcher
  if (name !== 'alertname') return matcher
  if (op === '=' || op === '!=') return value === from ? { ...matcher, value: to } : matcher
  const matches = compileMatchers([{ name, op: '=~', value }])
  if (!matches({ alertname: from }) || matches({ alertname: to })) return matcher
  const spellings = [escapeRegExp(from), from].map(escapeRegExp).join('|')
  const next = value.replace(new RegExp(`(?<=^|[|(^]|\\(\\?:)(?:${spellings})(?=$|[|)$])`), () => escapeRegExp(to))
  return next === value ? matcher : { ...matcher, value: next }
}
