import { z } from 'zod'
import { isLimited } from '../../access'
import { escapeRegExp } from '../../applications/keyPattern'
import { type LabelMatcher, labelMatcher } from '../../contract'
import { badRequest } from '../../core/errors'
import type { WriteScope } from '../../query/common/scope'
import type { ChannelRow } from '../../store'
import { compileMatchers } from '../rules/labelMatch'

/** Channels select a rule by its name, so they must follow a rename. Otherwise its alerts would silently stop arriving. */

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
