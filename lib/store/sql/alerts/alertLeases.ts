import { createHash } from 'node:crypto'
import { isOwnerGone } from '@/lib/core/system/ownerName'
import type { AlertWriter } from '../../interfaces/alerts'
import type { OperatorParts } from '../access/operatorParts'
import { int, text } from '../engine/columns'

/** Rendezvous hashing. Every process computes the same winner, and few clusters move when a process joins or leaves. */
const scoreOf = (clusterId: number, owner: string) =>
  createHash('sha256').update(`${clusterId} ${owner}`).digest().readUIntBE(0, 6)

export function createShareAlerts(
  { statements, leaseMs }: OperatorParts,
  write: <T>(work: () => T) => Promise<T>,
): AlertWriter['shareAlerts'] {
  const run = (sql: string, ...values: unknown[]) => void statements.run(sql).run(...values)
  const offers = statements
    .select({ clusterId: int, owner: text, token: int.orNull, evaluatedMs: int.orNull, error: text.orNull })
    .from('alert_lease')

  return (owner, clusterIds, ttlMs, report) =>
    write(() => {
      const nowMs = leaseMs()
      run('DELETE FROM alert_lease WHERE expires_ms <= ? AND owner <> ?', nowMs, owner)
      const all = offers.all()
      const gone = new Set([...new Set(all.map((offer) => offer.owner))].filter((name) => isOwnerGone(name)))
      for (const name of gone) run('DELETE FROM alert_lease WHERE owner = ?', name)
      const others = all.filter((offer) => offer.owner !== owner && !gone.has(offer.owner))
      const own = new Map(all.filter((offer) => offer.owner === owner).map((offer) => [offer.clusterId, offer.token]))

      const leases = clusterIds.flatMap((clusterId) => {
        const rivals = others.filter((offer) => offer.clusterId === clusterId)
        const wins = rivals.every(
          (rival) => rival.token === null && scoreOf(clusterId, rival.owner) < scoreOf(clusterId, owner),
        )
        const before = own.get(clusterId)
        const token = wins ? (before ?? Math.round(nowMs)) : null
        own.delete(clusterId)
        if (token !== before) {
          run(
            `INSERT INTO alert_lease (cluster_id, owner, token, expires_ms) VALUES (?, ?, ?, 0)
             ON CONFLICT (cluster_id, owner) DO UPDATE SET token = excluded.token`,
            ...[clusterId, owner, token],
          )
        }
        return token === null ? [] : { clusterId, owner, token: BigInt(token) }
      })
      for (const clusterId of own.keys())
        run('DELETE FROM alert_lease WHERE cluster_id = ? AND owner = ?', clusterId, owner)
      const { evaluatedMs, error } = report
      const renew = 'UPDATE alert_lease SET expires_ms = ?, evaluated_ms = ?, error = ? WHERE owner = ?'
      run(renew, nowMs + ttlMs, evaluatedMs, error, owner)
      const configured = [...new Set([...clusterIds, ...others.map((offer) => offer.clusterId)])]
      return { leases, configured, others: others.filter((offer) => offer.token !== null) }
    })
}
