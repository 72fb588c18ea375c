import { PositionedError } from '../../promql/syntax'
import { translatePromql } from '../../promql/translate'
import { clusterMatchers, type LabelledCluster, TargetLabels } from '../evaluation/scrapeTarget'

/** Throws a `PositionedError` if the expression is invalid, or if no cluster matches all of its selectors. */
export function checkPromql(expr: string, clusters: readonly LabelledCluster[]): void {
  let targets = (clusters.length === 0 ? [{ name: 'etcd' }] : clusters).map((cluster) => new TargetLabels(cluster))
  for (const selector of translatePromql(expr).selectors) {
    for (const matcher of clusterMatchers(selector)) {
      targets = targets.filter((target) => target.matches(matcher, selector.metric, {}))
      if (targets.length > 0) continue
      const { name, op, value } = matcher
      const jobs = name === 'job' ? "The job is the cluster's name, etcd or kube-etcd. " : ''
      throw new PositionedError(
        matcher,
        `no cluster matches ${name}${op}${JSON.stringify(value)} and the matchers before it. ` +
          `${jobs}Change the matcher, or set labels.${name} on the cluster`,
      )
    }
  }
}
