import type { JsonObject } from '../../core/json/jsonObject'

/** etcd converts no value in its configuration file. It exits if one has the wrong type. */

const types = [
  {
    keys: /^(name|(data|wal)-dir|initial-cluster(-state|-token)?|auto-compaction-(mode|retention)|logger|log-level|metrics|listen-(client|peer|metrics)-urls|advertise-client-urls|initial-advertise-peer-urls)$/,
    expected: 'one text in quotes',
    accepts: (value: unknown) => typeof value === 'string',
  },
  {
    keys: /^(snapshot-count|heartbeat-interval|election-timeout|quota-backend-bytes|max-(snapshots|wals|txn-ops|request-bytes))$/,
    expected: 'a whole number without quotes or a unit',
    accepts: Number.isInteger,
  },
  {
    keys: /^(strict-reconfig-check|force-new-cluster|pre-vote|enable-pprof)$/,
    expected: 'true or false without quotes',
    accepts: (value: unknown) => typeof value === 'boolean',
  },
]

/** The values are left out, because they can be secrets. */
export const mistypedKeys = (content: JsonObject) =>
  Object.entries(content).flatMap(([key, value]) => {
    const type = types.find(({ keys }) => keys.test(key))
    return type === undefined || value === null || type.accepts(value) ? [] : { key, expected: type.expected }
  })
