import { isLimited } from '../../access'
import { type ChannelInput, needsAllClustersMessage, type RuleChannels } from '../../contract'
import { AppError } from '../../core/errors'
import type { WriteScope } from '../../query/common/writeScope'
import type { ChannelRow, SavedRule, SilenceRow } from '../../store'
import { newChannelRow } from './channels'
import { changedChannels, checkMatchers, selecting } from './ruleSelectors'

interface Names {
  readonly from: string
  readonly to: string
}

/** Each attempt that fails has let another request succeed. */
const maxAttempts = 50

/** Saves a rule with the channels that select it. If another request changes one of them first, it starts again. */
export async function saveWithChannels(
  scope: WriteScope,
  items: { readonly rule: SavedRule | null; readonly silences: readonly SilenceRow[] },
  names: Names,
  wanted: RuleChannels | undefined,
): Promise<void> {
  for (let attempt = 0; attempt < maxAttempts; attempt++)
    if (await scope.operator.saveTogether({ ...items, channels: await channelsOfRule(scope, names, wanted) })) return
  throw new AppError('TOO_MANY_REQUESTS', 'Other requests keep changing these channels. Nothing was saved.', {
    detail: { retryAfterS: 1 },
  })
}

async function channelsOfRule(scope: WriteScope, names: Names, wanted: RuleChannels | undefined) {
  if (wanted === undefined && names.from === names.to) return []
  if (wanted !== undefined && isLimited(scope.caller))
    throw new AppError('PERMISSION_DENIED', needsAllClustersMessage, { subject: 'channels' })
  const changed = await changedChannels(scope, names, wanted ?? { add: [], remove: [] })
  return wanted?.create === undefined ? changed : [...changed, await createdChannel(scope, names.to, wanted.create)]
}

async function createdChannel(scope: WriteScope, rule: string, input: ChannelInput): Promise<ChannelRow> {
  const matchers = selecting(input.matchers, rule, true)
  checkMatchers(input.name, matchers)
  try {
    return await newChannelRow(scope, { ...input, matchers })
  } catch (error) {
    if (!(error instanceof AppError) || error.subject === undefined) throw error
    // The rule has a name too, so the error must give the whole path of its field.
    const within = 'channels.create.'
    const message = error.message.startsWith(`${error.subject} `) ? within + error.message : error.message
    throw new AppError(error.code, message, { subject: within + error.subject })
  }
}
