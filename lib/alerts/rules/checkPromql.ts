import type { AlertRuleInput } from '../../contract'
import { etcdLabels, otherMemberLabels, scrapedMetrics } from '../../promql/exposedMetrics'
import { matcherText } from '../../promql/rewrite'
import { PositionedError } from '../../promql/syntax'
import { translatePromql } from '../../promql/translate'
import { clusterMatchers, type LabelledCluster, memberLabelNames, TargetLabels } from '../evaluation/scrapeTarget'

/** Throws a `PositionedError` if the expression is invalid, or if no cluster matches all of its selectors. */
export function checkPromql(expr: string, clusters: readonly LabelledCluster[]): void {
  let targets = (clusters.length === 0 ? [{ name: 'etcd' }] : clusters).map((cluster) => new TargetLabels(cluster))
  for (const selector of translatePromql(expr).selectors) {
    for (const matcher of clusterMatchers(selector)) {
      targets = targets.filter((target) => target.matches(matcher, selector.metric, {}))
      if (targets.length > 0) continue
      const { name } = matcher
      const jobs = name === 'job' ? "The job is the cluster's name, etcd or kube-etcd. " : ''
      throw new PositionedError(
        matcher,
        `no cluster matches ${matcherText(matcher)} and the matchers before it. ` +
          `${jobs}Change or map the matcher, or set labels.${name} on the cluster`,
      )
    }
  }
}

/** Returns the matchers of a rule that select no cluster or no member. A cluster with unknown members may match. */
export function unmatchedMatchers({ measure }: AlertRuleInput, clusters: readonly LabelledCluster[]): string[] {
  if (measure.kind !== 'promql' || clusters.length === 0) return []
  return translatePromql(measure.expr).selectors.flatMap((selector) => {
    const { metric, where } = selector
    const ofClusters = clusterMatchers(selector)
    // `up` has none of etcd's own labels, so all of its matchers can be tested.
    const tested = where.filter(
      (one) =>
        metric === 'up' ||
        ofClusters.includes(one) ||
        (scrapedMetrics.test(metric) && memberLabelNames.includes(one.name)),
    )
    const unmatched = tested.filter((one) =>
      clusters.every(({ members = [], ...cluster }) => {
        const target = new TargetLabels(cluster, members)
        if (ofClusters.includes(one)) return !target.matches(one, metric, {})
        return (
          members.length > 0 &&
          !members.some(({ id, name }) => target.matches(one, metric, { member: name, member_id: id }))
        )
      }),
    )
    return unmatched.map(matcherText)
  })
}

/** Returns the labels in a rule's templates that neither its series nor any cluster can have. */
export function unknownTemplateLabels(rule: AlertRuleInput, clusters: readonly LabelledCluster[]): string[] {
  if (rule.measure.kind !== 'promql') return []
  const { expr } = rule.measure
  if (!translatePromql(expr).selectors.every(({ metric }) => metric === 'up' || scrapedMetrics.test(metric))) return []
  const known = new Set([
    'job',
    'cluster',
    'instance',
    ...etcdLabels,
    ...clusters.flatMap(({ labels = {} }) => Object.keys(labels)),
  ])
  return [...JSON.stringify([rule.labels, rule.annotations]).matchAll(/[lL]abels\.(\w+)/g)]
    .map(([, name = '']) => name)
    .filter((name) => !known.has(name) && !otherMemberLabels.test(name) && !expr.includes(`"${name}"`))
}
