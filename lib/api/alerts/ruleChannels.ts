import { isLimited } from '../../access'
import { type ChannelInput, needsAllClustersMessage, type RuleChannels } from '../../contract'
import { AppError } from '../../core/errors'
import type { WriteScope } from '../../query/common/writeScope'
import type { ChannelRow } from '../../store'
import { newChannelRow } from './channels'
import { changedChannels, checkMatchers, selecting } from './ruleSelectors'

/** Returns the new and changed channels of a request that saves a rule. It writes nothing. */
export async function channelsOfRule(
  scope: WriteScope,
  names: { readonly from: string; readonly to: string },
  wanted: RuleChannels | undefined,
): Promise<ChannelRow[]> {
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
