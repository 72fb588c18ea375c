import type { AlertExpression, AlertStateName } from '../../contract'
import { aggregated, compared, divided, latest, minute, number, rate } from '../builtin/build'

const members = aggregated('count', latest('up'))
const withUp = (value: number) => aggregated('sum', compared(latest('up'), '==', number(value), true))
const sendFailures = aggregated('sum', rate('etcd_network_peer_sent_failures_total', 2 * minute), { by: ['to'] })
const majority = divided({ op: 'arithmetic', fn: 'add', left: members, right: number(1) }, number(2))

/**
 * Approximates the rule inputs that etcdscope computes, using only etcd's metrics, as etcd's monitoring mixin does.
 * Exported Prometheus rules and backtests over imported or older data use these, because they have no member list.
 */
export const metricEquivalents: Readonly<Partial<Record<AlertStateName, AlertExpression>>> = {
  'recent-leader-changes': aggregated('max', {
    op: 'window',
    fn: 'increase',
    metric: 'etcd_server_leader_changes_seen_total',
    where: [],
    windowMs: 15 * minute,
  }),
  'voting-members': members,
  'members-down': {
    op: 'or',
    left: compared(withUp(0), '>', number(0)),
    right: aggregated('count', compared(sendFailures, '>', number(0.01))),
  },
  'quorum-lost': compared(withUp(1), '<', majority, true),
}
