import { minuteMs } from '../../../core/time/lengths'
import type { AcknowledgeableAlert } from '../../../store'
import { incidentRule } from '../../builtin/memberRules'
import { labelsKey } from '../../evaluation/measured'
import { labelsOf, type NotifiedAlert } from '../notification'
import type { ChannelRoute } from '../routes'

/** An incident that begins this close to the end of another is taken to continue it. */
const handoverMs = 2 * minuteMs

type Firing = Pick<NotifiedAlert, 'id' | 'labels' | 'fingerprint'>

export interface Successors {
  /** The alerts that the end would close too, because the receiver cannot tell them apart. */
  readonly twinIds: readonly string[]
  /** The alerts that report the same problem to the channel under other labels. */
  readonly replacementIds: readonly string[]
}

/** Finds the firing alerts that continue an ended one. They can be in any group, and need not be queued yet. */
export function successorsAmong(
  stored: readonly AcknowledgeableAlert[],
  inMessage: readonly NotifiedAlert[],
  { channel, accepts }: ChannelRoute,
): (ended: NotifiedAlert) => Successors {
  const { kind } = channel.target
  // Alertmanager and the receivers of webhooks keep one alert per label set or fingerprint, and the last state wins.
  const namesOf = ({ labels, fingerprint }: Firing) =>
    kind === 'webhook' ? [labelsKey(labels), fingerprint] : kind === 'alertmanager' ? [labelsKey(labels)] : []
  const seriesOf = ({ severity, ...labels }: Firing['labels']) => labelsKey(labels)
  const firing = stored.map((alert) => ({ ...alert, labels: labelsOf(alert) }))
  const twins = indexBy([...firing, ...inMessage], namesOf)
  const routed = firing.filter((one) => one.supersededBy === null && !one.change && accepts(one.severity, one.labels))
  const series = indexBy(routed, ({ labels }) => [seriesOf(labels)])
  const incidents = routed.filter(({ rule }) => rule === incidentRule)

  return (ended) => {
    const takesOver = ({ cluster, activeMs }: (typeof firing)[number]) =>
      ended.rule === incidentRule &&
      cluster.name === ended.cluster &&
      Math.abs(activeMs - (ended.endsMs ?? activeMs)) <= handoverMs
    const replacements = [
      ...(series.get(seriesOf(ended.labels)) ?? []),
      ...incidents.filter(takesOver).map(({ id }) => id),
    ]
    return {
      twinIds: namesOf(ended).flatMap((name) => twins.get(name) ?? []),
      replacementIds: ended.change ? [] : replacements,
    }
  }
}

function indexBy(alerts: readonly Firing[], keysOf: (alert: Firing) => string[]): Map<string, string[]> {
  const ids = new Map<string, string[]>()
  for (const alert of alerts) for (const key of keysOf(alert)) ids.set(key, [...(ids.get(key) ?? []), alert.id])
  return ids
}
