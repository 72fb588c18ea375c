import { shortUser } from '../../format/author'
import type { AuditRequest } from '../../store/interfaces/audit'
import { denialWindowMs } from '../../store/interfaces/problems'
import { explainDenial } from '../explain/explainAt'
import type { CandidateSource, ProblemCandidate } from './candidate'

/**
 * Finds clients that lost a permission. Some clients are always denied, so a denial counts as a problem only if a
 * recorded change caused it. Users who may not see that change are not shown the problem.
 */

const minDenials = 3
const maxRequests = 2_000
const rbacResources = ['roles', 'rolebindings', 'clusterroles', 'clusterrolebindings']

export const clientCandidates: CandidateSource = async ({ scope, cluster, point }) => {
  const range = { fromMs: point.atMs - denialWindowMs, toMs: point.atMs + 1, limit: maxRequests, before: null }
  const byClient = new Map<string, AuditRequest[]>()
  for (const { request } of await scope.reader.notableRequests(cluster, { kind: 'refused', ...range })) {
    if (request.denial !== 'Authorization') continue
    const id = JSON.stringify([request.actingAs || request.user, request.verb, request.resource, request.namespace])
    const requests = byClient.get(id) ?? []
    byClient.set(id, requests)
    requests.push(request)
  }
  if (![...byClient.values()].some(({ length }) => length >= minDenials)) return []
  const filter = { epoch: point.epoch, resources: rbacResources, toRevision: point.revision }
  const [lastEdit] = await scope.reader.changes(cluster, filter, { order: 'desc', limit: 1, after: null })
  return [...byClient].flatMap(([id, requests]): ProblemCandidate[] => {
    const [newest] = requests
    if (newest === undefined || requests.length < minDenials) return []
    const examine = async () => {
      const { causes, evidence } = await explainDenial(scope, cluster, point, newest)
      const [root] = causes
      if (root === undefined) return null
      const { verb, resource, namespace, detail } = newest
      const name = newest.actingAs || newest.user
      const summary = `${shortUser(name)} can no longer ${verb} ${resource || detail}${namespace && ` in ${namespace}`}`
      const subject = { key: null, kind: 'User', namespace: namespace || null, name }
      // The first denial may be older than `denialWindowMs`, so the problem is dated from the last change that caused it.
      const { at: since, revision } = causes.at(-1) ?? root
      const found = { reason: 'RequestsDenied', revision: BigInt(revision), point: { ...point, atMs: newest.atMs } }
      return {
        symptom: { type: 'client', ...subject, summary, since } as const,
        ...found,
        causes,
        evidence,
        suspects: [],
      }
    }
    return [{ id, marker: String(lastEdit?.revision), examine }]
  })
}
