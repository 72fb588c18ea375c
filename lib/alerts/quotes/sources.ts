import type { ApplicationCheck, QuoteSource } from '../../contract'
import { bytesOfText } from '../../core/text/keyBytes'
import { diagnose } from '../../explain/diagnose'
import { shortSummary } from '../../format/shortSummary'
import { summarySuffix } from '../../format/summarySuffix'
import { checksAt } from '../../history/applications/checks'
import { profilesOf } from '../../history/applications/profilesOf'
import { changesWithIds } from '../../history/changes/changeWithId'
import { contestedFieldsWithin } from '../../history/changes/contestedFields'
import { messageSummaryOf } from '../../history/changes/messageSummaryOf'
import { historyFor } from '../../history/common/historyFor'
import { mapInBatches } from '../../history/common/mapInBatches'
import { subjectOf, symptomOf } from '../../history/explain/explainAt'
import { withNamespace } from '../../history/problems/candidate'
import { isHarmless } from '../../kubernetes/describe/withheldValues'
import { isRiskyName } from '../../kubernetes/redact/credentials'
import { forMessage } from '../../kubernetes/redact/forMessage'
import { fieldForMessage } from '../evaluation/fieldForMessage'
import { gainsOf } from '../evaluation/rbacChanges'
import { readApplicationHistories } from '../evaluation/states/applicationStates'
import { unmetOf } from '../evaluation/states/checkResults'
import { oneByOne, type QuoteContext, type ReadSources } from './quoteContext'
import { workloadErrors } from './workloadErrors'

/** Reads each type of source. Without `withValues`, a text has only what `forMessage` keeps (ADR 0092). */
export const sourceReaders: { readonly [Type in QuoteSource['type']]: ReadSources<Type> } = {
  workload: workloadErrors,

  async change(context, sources) {
    const { reader, cluster, withValues, isSent } = context
    return mapInBatches(await changesOf(context, sources), async (row) => {
      if (row === undefined) return null
      const stored = isSent ? forMessage('summary', row.summary ?? '') : (row.summary ?? '')
      const whole = withValues || summarySuffix(stored) === '' ? stored : await messageSummaryOf(reader, cluster, row)
      // Only what the message may contain is shortened, because a part of a token no longer looks like one.
      const text = shortSummary(whole)
      return { text, suffix: summarySuffix(text), name: row.name ?? '' }
    })
  },

  async gains(context, sources) {
    const rows = await changesOf(context, sources)
    const texts = []
    // The roles and bindings move from one revision to the next, so neighbours are read in turn.
    for (const row of rows) {
      const text = row && (await gainsOf(context.reader, context.cluster, row).catch(context.onError))
      texts.push(text ? { text } : row ? undefined : null)
    }
    return texts
  },

  symptom: oneByOne(async ({ reader, cluster, nowMs, withValues }, { epoch, revision, atMs, key }) => {
    const point = { epoch, revision: BigInt(revision), atMs }
    const history = historyFor({ reader, nowMs, version: '' }, cluster, point, key)
    const finding = (await history.rowAt(key, point.revision)) && (await diagnose(history, key))
    if (finding?.state !== 'problem') return null
    const { namespace, name } = await subjectOf(history, key, point.revision)
    const summary = withNamespace((await symptomOf(history, finding)).summary, namespace)
    const text = withValues ? summary : forMessage('symptom', summary, name)
    // The namespace at the end of a summary is removed together with the error, so it is added again.
    const hasLostError = text !== summary && summary.includes(': ')
    return { text: hasLostError && namespace !== null ? `${text} (namespace ${namespace})` : text }
  }),

  conflict: oneByOne(async ({ reader, cluster }, { key, fromMs, toMs }) => {
    const [found] = (await contestedFieldsWithin(reader, cluster, { key: bytesOfText(key), fromMs, toMs })).fields
    return found ? { text: fieldForMessage(found.field) } : null
  }),

  checks: oneByOne(async ({ reader, cluster, withValues }, { epoch, revision, root, profile: name }) => {
    const profile = profilesOf(cluster).find((one) => one.name === name)
    const checks = profile ? await checksAt({ reader, cluster, epoch }, { root, profile }, BigInt(revision)) : []
    const texts = unmetOf(checks).map((check) => {
      const text = `${check.title}: ${check.actual} (desired: ${check.desired})`
      // A built-in profile words its results. The checks of a user's profile return stored values.
      const isSafe = profile?.assess !== undefined || hasHarmlessSides(check)
      return withValues ? text : forMessage('words', isSafe ? text : `${check.title} differs from its desired value`)
    })
    return texts.length === 0 ? null : { text: texts.join('; ') }
  }),

  handover: oneByOne(async ({ reader, cluster, nowMs }, { epoch, revision, root, windowMs }) => {
    const atMs = await reader.timeOf(cluster, epoch, BigInt(revision))
    if (atMs === null) return null
    const range = { fromMs: atMs - 1, toMs: atMs, windowMs }
    const histories = await readApplicationHistories(reader, cluster, range, { withChecks: false, nowMs })
    const { changes = [] } = histories.find(({ labels }) => labels.root === root) ?? {}
    const change = changes.find((one) => one.epoch === epoch && one.revision === revision)
    return change ? { from: change.from ?? 'unknown', to: change.to } : null
  }),

  async earlier({ reader, cluster, withValues }, sources) {
    const ids = sources.map(({ id }) => id)
    const texts = new Map((await reader.earlierTexts(cluster, { ids })).map(({ id, text }) => [id, { text }]))
    return sources.map(({ id, isWithheld }) => ((withValues || isWithheld) && texts.get(id)) || null)
  },
}

async function changesOf({ reader, cluster }: QuoteContext, sources: readonly { readonly id: string }[]) {
  const ids = sources.map(({ id }) => id)
  const rows = await changesWithIds(reader, cluster, ids)
  return ids.map((id) => rows.get(id))
}

const hasHarmlessSides = ({ title, desired, actual }: ApplicationCheck) =>
  [desired, actual].every((side) => isHarmless(side) && !isRiskyName(title))
