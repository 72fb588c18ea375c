import type { AlertExpression, AlertStateName } from '../../contract'
import { aggregated, compared, divided, latest, minute, number, rate } from '../builtin/build'

const members = aggregated('count', latest('up'))
const withUp = (value: number) => aggregated('sum', compared(latest('up'), '==', number(value), true))
const sendFailures = aggregated('sum', rate('etcd_network_peer_sent_failures_total', 2 * minute), { by: ['to'] })
const majority = divided({ op: 'arithmetic', fn: 'add', left: members, right: number(1) }, number(2))

/**
 * Expressions that approximate etcdscope's computed rule inputs from etcd's metrics, as etcd's monitoring mixin does.
 * They are used where no member list exists: in exported Prometheus rules, and in backtests of imported or older data.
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
