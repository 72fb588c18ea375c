import { formatNumber } from '../../format/units'
import { type Check, passed, unknown, warning } from '../check'

export const flowControl: Check = {
  id: 'flow-control',
  topic: 'Storage',
  title: 'Rejected API requests',
  why: 'The API server rejects requests with HTTP 429 when too many wait. A slow etcd or expensive lists often cause that.',
  source: 'https://kubernetes.io/docs/concepts/cluster-administration/flow-control/',
  worksWithoutMembers: true,
  run({ origin, load }) {
    if (load === undefined) return origin === 'apiserver' ? unknown('It needs two scrapes of one API server.') : null
    if (load.rejected.length === 0) return passed('Flow control rejected no request.')
    return warning(
      load.rejected.map(
        ({ name, value }) =>
          `Flow control rejected ${formatNumber(value * 60)} requests a minute in the flow schema ${name}.`,
      ),
      'See which resources load etcd. The audit log names the clients that request them.',
    )
  },
}
