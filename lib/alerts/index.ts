/**
 * Alerting consists of rules, their evaluation and a state machine. One evaluation cycle looks like this:
 *
 *     const prepared = rules.map(prepareRule)
 *     const feed = openClusterView(reader, cluster); feed.setDependencies(prepared.map((p) => p.dependencies))
 *     const view = await feed.at(nowMs)
 *     const { state, steps } = evaluateRule(prepared[0], view, previousState, { maxStepMs: maxStepOf(intervalMs) })
 */
export { openClusterView } from './evaluation/clusterView'
